// Follows the events of one agent, and goes over to another when that one falls silent.

const SILENCE_MS = 3000;
const PAUSE_MS = 300;

/** The REST API that a member names, without its path. */
export function root(member) {
  const url = location.protocol === 'https:' ? member.api_url?.replace(/^http:/, 'https:') : member.api_url;
  return url ? new URL('/', url).href : undefined;
}

export class Live {
  /** The API of the agent that answers. */
  base = new URL('..', document.baseURI).href;

  #known = [this.base];
  #source;
  #silence;

  /**
   * @param onCluster gets each new picture
   * @param onLost gets how many agents in a row did not answer
   */
  constructor(onCluster, onLost) {
    this.onCluster = onCluster;
    this.onLost = onLost;
    this.failed = 0;
    this.#follow();
  }

  #follow() {
    this.#source = new EventSource(`${this.base}events`);
    this.#source.addEventListener('cluster', (event) => {
      const picture = JSON.parse(event.data);
      this.#learn(picture.cluster.members);
      this.#heard();
      this.onCluster(picture);
    });
    this.#source.addEventListener('beat', () => this.#heard());
    this.#source.addEventListener('error', () => this.#goOn());
    this.#wait();
  }

  #learn(members) {
    const others = members.map(root).filter((it) => it && !this.#known.includes(it));
    this.#known.push(...others);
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
    this.#source.close();
    this.failed++;
    this.onLost(this.failed, this.#known.length);
    this.base = this.#known[(this.#known.indexOf(this.base) + 1) % this.#known.length];
    setTimeout(() => this.#follow(), PAUSE_MS);
  }
}
