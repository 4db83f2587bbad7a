// Follows the events of one agent, and goes over to another when that one falls silent.
import { isAtMember, root } from './agents.js';

const SILENCE_MS = 3000;
const PAUSE_MS = 300;

/** The other agents need up to this long to notice a loss that this page has seen. */
const NOTICED_MS = 3000;

export class Live {
  /** The newest picture. Its `base` is the API of the agent that sent it. */
  picture;

  /** Whether that agent still responds. */
  isCurrent = false;

  #base = new URL('..', document.baseURI).href;
  #known = [this.#base];
  #source;
  #silence;
  #lost;
  #heldBack;

  /**
   * @param onCluster gets each new picture
   * @param onLost gets how many agents in a row did not answer, and how many this page can ask
   */
  constructor(onCluster, onLost) {
    this.onCluster = onCluster;
    this.onLost = onLost;
    this.failed = 0;
    this.#follow();
  }

  #follow() {
    this.#source = new EventSource(`${this.#base}events`);
    this.#source.addEventListener('cluster', (event) => {
      const picture = { ...JSON.parse(event.data), base: this.#base };
      this.#learn(picture);
      this.#heard();
      this.#take(picture);
    });
    this.#source.addEventListener('beat', () => this.#heard());
    this.#source.addEventListener('error', () => this.#goOn());
    this.#wait();
  }

  #take(picture) {
    clearTimeout(this.#heldBack);
    const { name, until = 0 } = this.#lost ?? {};
    const left = until - performance.now();
    if (left > 0 && name !== picture.seen_by && picture.wellbeing.members[name]?.weight === 'well') {
      this.#heldBack = setTimeout(() => this.#take(picture), left);
      return;
    }
    this.picture = picture;
    this.isCurrent = true;
    this.onCluster(picture);
  }

  #learn(picture) {
    if (isAtMember(picture)) {
      this.#known = [...new Set([...this.#known, ...picture.cluster.members.map(root).filter(Boolean)])];
    }
  }

  #heard() {
    this.failed = 0;
    this.#wait();
  }

  #wait() {
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => this.#goOn(), SILENCE_MS);
  }

  #goOn() {
    clearTimeout(this.#silence);
    clearTimeout(this.#heldBack);
    this.#source.close();
    if (this.isCurrent) {
      this.#lost = { name: this.picture.seen_by, until: performance.now() + NOTICED_MS };
    }
    this.isCurrent = false;
    this.failed++;
    this.onLost(this.failed, this.#known.length);
    this.#base = this.#known[(this.#known.indexOf(this.#base) + 1) % this.#known.length];
    setTimeout(() => this.#follow(), PAUSE_MS);
  }
}
