// The nodes' own names under --domain, and the browser's login at each of them.
//
// A cookie for the whole domain would also go to hosts below it that are not ours. So each name gets a copy of its
// own, by a redirect that no script can read. A page that was loaded without its host gets its token with that copy.

import { ask, nodeURL } from "./raftchat-request.js";

const SHARE_AGAIN_MS = 3_600_000;
const SHARE_RETRY_MS = 120_000;
const TIMEOUT_MS = 15_000;
const OTHERS_TIMEOUT_MS = 2000;

export class NodeNames {
  /** @type {URL[]} */
  urls = [];
  #io;
  /** @type {Map<string, number>} By login and name: when the cookie was copied. */
  #shared = new Map();
  /** @type {Map<string, Promise<string | null>>} By name. Requests that wait for a token share one. */
  #asking = new Map();

  /** @param {{ fetch: typeof fetch, now(): number, setTimeout: Function }} io */
  constructor(io) {
    this.#io = io;
  }

  /** @param {string[]} urls */
  set(urls) {
    this.urls = urls.map(nodeURL);
  }

  /** @param {URL} url */
  has(url) {
    return this.urls.some(({ origin }) => origin === url.origin);
  }

  /**
   * Copies the home node's cookie to the names that may lack it.
   * @param {URL} home @param {string} login Its ID. @param {() => void} retry Is called a while after a failure.
   */
  share(home, login, retry) {
    for (const node of this.urls) {
      const key = `${login} ${node.origin}`;
      const isShared = this.#io.now() - (this.#shared.get(key) ?? -Infinity) < SHARE_AGAIN_MS;
      if (isShared || node.origin === home.origin) continue;
      this.#shared.set(key, this.#io.now());
      const url = new URL(`login/share?to=${node.hostname}`, home);
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      // By the page's own policy, the browser would send neither Origin nor Referer.
      this.#io
        .fetch(url, { method: "POST", mode: "no-cors", credentials: "include", referrerPolicy: "origin", signal })
        .then(() => this.#tokenAt(node, TIMEOUT_MS)) // That answer is opaque, so only this shows success.
        .catch(() => this.#io.setTimeout(() => this.#shared.delete(key) && retry(), SHARE_RETRY_MS));
    }
  }

  /**
   * A page token, by the cookie of this name or else of another. null: there is no login. Throws Problem.
   * @param {URL} node
   */
  pageToken(node) {
    const asked = this.#asking.get(node.origin) ?? this.#tokenOfAny(node).finally(() => this.#asking.delete(node.origin));
    this.#asking.set(node.origin, asked);
    return asked;
  }

  /** @param {URL} node */
  async #tokenOfAny(node) {
    const own = await this.#tokenAt(node, TIMEOUT_MS).catch((problem) => (problem.passing ? Promise.reject(problem) : null));
    const others = this.urls.filter(({ origin }) => origin !== node.origin);
    return own ?? Promise.any(others.map((other) => this.#tokenAt(other, OTHERS_TIMEOUT_MS))).catch(({ errors }) => {
      // A node without a leader cannot tell.
      const undecided = errors.find((/** @type {{ status: number }} */ { status }) => status === 503);
      return undecided ? Promise.reject(undecided) : null;
    });
  }

  /** @param {URL} node @param {number} timeout @returns {Promise<string>} */
  async #tokenAt(node, timeout) {
    const options = { method: "POST", credentials: "include" };
    return (await (await ask(this.#io.fetch, new URL("me/page-token", node), null, timeout, options)).json()).Token;
  }
}
