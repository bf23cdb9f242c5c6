// The token for nodes other than the page's own, which never get the cookie. It is renewed early, because that is
// impossible once the page's node is down.

const AGAIN_MS = 30 * 60_000;
const RETRY_MS = 60_000;

export class PageToken {
  #io;
  #ask;
  #timer = 0;
  #wanted = 0; // numbers the requests, to ignore stale answers

  // ask(): a promise of a token; rejected with a Problem.
  constructor(io, ask) {
    this.#io = io;
    this.#ask = ask;
    this.value = null; // also stays null if the node issues none
  }

  // Fetches a token and renews it until `drop`.
  async want() {
    const wanted = ++this.#wanted;
    this.#io.clearTimeout(this.#timer);
    const { value, problem } = await this.#ask().then(
      (value) => ({ value }),
      (problem) => ({ problem }),
    );
    if (wanted !== this.#wanted) return;
    this.value = value ?? this.value;
    this.#timer = this.#io.setTimeout(() => this.want(), problem?.passing ? RETRY_MS : AGAIN_MS);
  }

  // A token that was fetched otherwise.
  adopt(value) {
    this.drop();
    this.value = value;
    this.#timer = this.#io.setTimeout(() => this.want(), AGAIN_MS);
  }

  drop() {
    this.#wanted += 1;
    this.#io.clearTimeout(this.#timer);
    this.value = null;
  }
}
