// Decides when the person is asked to renew a sign-on that the server cannot renew. Does not know the document.

export class Renewal {
  /** When the login ends, while the offer is shown; otherwise 0. */
  endsAt = 0;
  #askAt = 0;
  #ask;
  #now;

  /** @param {() => Promise<import("../protocol.js").OwnSignOn | null>} ask Null: there is no login. */
  constructor(ask, now = () => Date.now()) {
    this.#ask = ask;
    this.#now = now;
  }

  /** Call it often: it asks the node only when the time has come. */
  async tick() {
    if (this.#now() < this.#askAt) return;
    const login = await this.#ask().catch(() => undefined);
    if (login === undefined || this.#now() < this.#askAt) return;
    this.#askAt = this.#now() + (login?.RenewIn ?? Infinity) * 1000;
    this.endsAt = login?.RenewIn === 0 ? this.#now() + login.ExpiresIn * 1000 : 0;
  }

  /** Hides the offer for half of the time that is left. */
  postpone() {
    this.#askAt = (this.#now() + this.endsAt) / 2;
    this.endsAt = 0;
  }
}
