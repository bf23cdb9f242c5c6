// Polls the node that served the page until the client can return to it. Only that node sets and gets the cookie.

import { backoffMs } from "./raftchat-request.js";

const AGAIN_MIN_MS = 1_000;
const AGAIN_MAX_MS = 30_000;
const RETURN_MAX_MS = 600_000;

export class WayHome {
  #io;
  #ask;
  #seeking = false;
  #asking = false;
  #failures = 0;
  #failedReturns = 0; // returns since a stream last opened there
  #timer = 0;

  // ask(): a promise; rejected with a Problem that is `passing` if the node has not answered yet.
  constructor(io, ask) {
    this.#io = io;
    this.#ask = ask;
  }

  // Asks until any answer comes. Backs off if requests work but no stream opens (a proxy without WebSockets), or the
  // page would switch nodes all the time.
  // delay: how long not to ask.
  seek(delay = 0) {
    if (this.#seeking) return;
    this.#seeking = true;
    this.#failures = 0;
    if (delay > 0) this.#timer = this.#io.setTimeout(() => this.wake(), delay);
    else if (this.#failedReturns) this.#wait(this.#failedReturns, RETURN_MAX_MS);
    else this.wake();
  }

  // The stream is open there.
  arrived() {
    this.#failedReturns = 0;
  }

  stop() {
    this.#seeking = false;
    this.#io.clearTimeout(this.#timer);
  }

  // Asks now.
  async wake() {
    if (!this.#seeking || this.#asking) return;
    this.#io.clearTimeout(this.#timer);
    this.#asking = true;
    const problem = await this.#ask().then(
      () => null,
      (thrown) => thrown,
    );
    this.#asking = false;
    if (!this.#seeking) return;
    if (problem?.passing) return this.#wait(this.#failures++, AGAIN_MAX_MS);
    this.#failedReturns += 1;
    this.stop();
  }

  #wait(failures, max) {
    this.#timer = this.#io.setTimeout(() => this.wake(), backoffMs(failures, this.#io.random, AGAIN_MIN_MS, max));
  }
}
