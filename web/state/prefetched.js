// Answers the page's first requests from what loading/prefetch.js has fetched. All others go to the network.

const FIRST_READ = /^(me$|me\/rooms\?|rooms\?|rooms\/[^/]+\?)/;
const USABLE_MS = 30_000;

/**
 * @typedef {object} Prefetch
 * @property {Promise<Record<string, ResponseInit & { body: unknown }> | null>} answers By address; null after a failure.
 * @property {number} sentAt
 * @property {boolean} isVoid True after a login or logout: the answers may be another account's, and are not used.
 */

export class Prefetched {
  #base;
  #prefetch;
  #release = () => {};
  /** @type {Promise<null>} */
  #closed = new Promise((resolve) => (this.#release = () => resolve(null)));

  /** @param {URL} base The page's own node. @param {{ raftchatPrefetch?: Prefetch }} page */
  constructor(base, page) {
    const age = page.raftchatPrefetch ? Math.abs(Date.now() - page.raftchatPrefetch.sentAt) : Infinity;
    this.#base = base.href;
    this.#prefetch = age < USABLE_MS ? page.raftchatPrefetch : undefined;
  }

  /** Like the browser's `fetch`. Each answer is used once. @param {URL | string} url @param {RequestInit} options */
  fetch = async (url, options = {}) => {
    const prefetch = this.#prefetch;
    const address = String(url).startsWith(this.#base) ? String(url).slice(this.#base.length) : "";
    if (prefetch && /^log(in|out)/.test(address)) prefetch.isVoid = true;
    if (!prefetch || (options.method ?? "GET") !== "GET" || !FIRST_READ.test(address)) return fetch(url, options);
    const answers = await Promise.race([prefetch.answers, this.#closed]);
    const answer = answers?.[address];
    if (!answer || prefetch.isVoid) return fetch(url, options);
    delete answers[address];
    return new Response(JSON.stringify(answer.body), answer);
  };

  /** Sends waiting and later requests to the network: once the stream has started, a read must not be older than the stream's cursor. */
  close() {
    // Unused answers must not outlast a logout in the tab's memory.
    if (this.#prefetch) this.#prefetch.answers = Promise.resolve(null);
    this.#prefetch = undefined;
    this.#release();
  }
}
