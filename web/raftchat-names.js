// The nodes' own names under --domain, and the browser's login at each of them.
//
// A cookie for the whole domain would also go to hosts below it that are not ours. So each name gets a copy of its
// own, by a redirect that no script can read. A page that was loaded without its host gets its token with that copy.

import { ask, nodeURL } from "./raftchat-request.js";

const SHARE_AGAIN_MS = 3_600_000;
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

  /** @param {{ fetch: typeof fetch, now(): number }} io */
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

  /** Copies the home node's cookie to the names that may lack it. @param {URL} home @param {string} login Its ID. */
  share(home, login) {
    for (const { origin, hostname } of this.urls) {
      const key = `${login} ${origin}`;
      if (origin === home.origin || this.#io.now() - (this.#shared.get(key) ?? -Infinity) < SHARE_AGAIN_MS) continue;
      this.#shared.set(key, this.#io.now());
      const url = new URL(`login/share?to=${hostname}`, home);
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      // By the page's own policy, the browser would send neither Origin nor Referer.
      this.#io
        .fetch(url, { method: "POST", mode: "no-cors", credentials: "include", referrerPolicy: "origin", signal })
        .catch(() => this.#shared.delete(key));
    }
  }

  /**
   * A page token, by the cookie of this name or else of another. null: there is no login. Throws Problem.
   * @param {URL} node
   */
  pageToken(node) {
    const askAt = async (/** @type {URL} */ at, /** @type {number} */ timeout) => {
      const options = { method: "POST", credentials: "include" };
      return (await (await ask(this.#io.fetch, new URL("me/page-token", at), null, timeout, options)).json()).Token;
    };
    const others = this.urls.filter(({ origin }) => origin !== node.origin);
    const asked = this.#asking.get(node.origin) ?? askAt(node, TIMEOUT_MS)
      .catch((problem) => {
        if (problem.passing) throw problem;
        return Promise.any(others.map((other) => askAt(other, OTHERS_TIMEOUT_MS))).catch(() => null);
      })
      .finally(() => this.#asking.delete(node.origin));
    this.#asking.set(node.origin, asked);
    return asked;
  }
}
