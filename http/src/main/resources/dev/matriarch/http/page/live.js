// Follows the events of one agent, and goes over to another when that one falls silent.
import { agentOf, isAtMember, root } from './agents.js';

const SILENCE_MS = 3000;
const PAUSE_MS = 300;

/** The other agents need up to this long to notice a loss that this page has seen. */
const NOTICED_MS = 3000;

/** Listens to a second agent, only to learn whether it responds. */
class Pulse {
  #source;
  #timer;
  #responds = false;

  /**
   * @param {string} base the agent's API
   * @param {(responds: boolean) => void} onChange not called before its first response
   */
  constructor(base, onChange) {
    this.base = base;
    this.onChange = onChange;
    this.#connect();
  }

  close() {
    clearTimeout(this.#timer);
    this.#source.close();
  }

  #connect() {
    this.#source = new EventSource(`${this.base}events`);
    this.#source.addEventListener('cluster', () => this.#set(true));
    this.#source.addEventListener('beat', () => this.#set(true));
    this.#set(false);
  }

  /** @param {boolean} responds */
  #set(responds) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#source.close();
      this.#connect();
    }, SILENCE_MS);
    if (responds !== this.#responds) {
      this.#responds = responds;
      this.onChange(responds);
    }
  }
}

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
  #newest;
  #pulse;

  /**
   * @param onCluster gets each new picture
   * @param onLost gets how many agents in a row did not answer, how many this page can ask, and the name of a
   *   silent agent that the others have not missed yet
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
    const isDoubted = left > 0 && name !== picture.seen_by && ['well', 'note'].includes(picture.wellbeing.members[name]?.weight);
    this.#newest = picture;
    this.#listenTo(picture, isDoubted ? name : picture.lease.holder);
    if (isDoubted) {
      this.#heldBack = setTimeout(() => this.#take(picture), left);
      if (this.isCurrent) {
        this.isCurrent = false;
        this.onLost(0, this.#known.length, name);
      }
      return;
    }
    this.picture = picture;
    this.isCurrent = true;
    this.onCluster(picture);
  }

  /** With etcd, the others notice a silent agent only when its key expires. */
  #listenTo(picture, name) {
    const isNeeded = name !== picture.seen_by && picture.etcd_agents?.includes(name) && isAtMember(picture);
    const base = isNeeded ? agentOf(picture, name) : undefined;
    if (base === this.#pulse?.base) {
      return;
    }
    this.#pulse?.close();
    this.#pulse = base && new Pulse(base, (responds) => {
      if (!responds) {
        this.#lose(name);
      } else if (this.#lost?.name === name) {
        this.#lost = undefined;
      }
      if (this.#newest) {
        this.#take(this.#newest);
      }
    });
  }

  #lose(name) {
    const expiry = this.picture?.etcd_agents ? this.picture.lease.ttl_ms : 0;
    this.#lost = { name, until: performance.now() + expiry + NOTICED_MS };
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
      this.#lose(this.picture.seen_by);
    }
    this.#newest = undefined;
    this.isCurrent = false;
    this.failed++;
    this.onLost(this.failed, this.#known.length);
    this.#base = this.#known[(this.#known.indexOf(this.#base) + 1) % this.#known.length];
    setTimeout(() => this.#follow(), PAUSE_MS);
  }
}
