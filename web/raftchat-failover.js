// Leaves a node that has fallen silent, but only for one that proves to answer. On a slow link, or while there is no
// leader, none does so in time, and the client stays.

import { backoffMs } from "./raftchat-request.js";

export const DOUBT_MS = 2000;
const GRACE_MIN_MS = 500;
const GUEST_GRACE_MS = 8000;
const PROBE_PAUSE_MIN_MS = 300;
const PROBE_PAUSE_MAX_MS = 5000;

/**
 * @typedef {object} Client
 * @property {() => URL} current
 * @property {(node: URL) => URL[]} others The nodes that could stand in for this one.
 * @property {(node: URL) => boolean} isAlive Its stream shows that. Then a slow request is merely slow.
 * @property {(node: URL) => Promise<unknown>} probe Is rejected unless the node is ready.
 * @property {(node: URL) => void} moveTo
 */
/** @typedef {import("./client.js").Problem} Problem */
/** @typedef {{ setTimeout: Function, clearTimeout: Function, now(): number, random(): number }} Io */

/** Node.js tells that no connection came about; a browser does not. @param {any} problem */
function wasNotSent(problem) {
  const error = problem.cause?.cause;
  const { syscall, code } = error?.errors?.[0] ?? error ?? {};
  return syscall === "connect" || syscall === "getaddrinfo" || code === "UND_ERR_CONNECT_TIMEOUT";
}

const hadNoEffect = (/** @type {Problem} */ problem) =>
  wasNotSent(problem) || (problem.status > 0 && problem.retryable && problem.code !== "outcome_unknown");

/** Another node may do better. A rate limit concerns the sender. */
export const isNodesFault = (/** @type {Problem} */ problem) => problem.passing && !problem.busy && problem.status !== 429;

export class Failover {
  #io;
  #client;
  /** @type {Map<URL, Promise<number | null>>} */
  #probes = new Map();
  /** @type {Set<(node: URL) => void>} For each request that waits, the function that repeats it at another node. */
  #waiting = new Set();

  /** @param {Io} io @param {Client} client */
  constructor(io, client) {
    this.#io = io;
    this.#client = client;
  }

  /**
   * The stream is silent.
   * @param {() => boolean} isSilent Whether it still is. @param {number} roundTrips Until its next frame.
   */
  async escape(isSilent, roundTrips) {
    while (isSilent()) {
      const found = await this.#find(this.#client.current(), isSilent);
      if (!found) return;
      // Whatever delayed the probe delays the stream too.
      await this.#pause(Math.max(GRACE_MIN_MS, roundTrips * found.tookMs));
      if (isSilent() && found.node !== this.#client.current()) return this.#client.moveTo(found.node);
    }
  }

  /** Moves to a node that is ready, unless the current one is. Only a client without a stream needs this: a stream fails over by itself. */
  async ensureReady() {
    const own = this.#client.current();
    const ifReady = async (/** @type {URL} */ node) => ((await this.#probe(node)) === null ? Promise.reject(new Error("not ready")) : node);
    const asked = ifReady(own);
    if (await Promise.race([asked.catch(() => null), this.#pause(DOUBT_MS)])) return;
    const found = await Promise.any([asked, ...this.#client.others(own).map(ifReady)]).catch(() => own);
    if (found !== own && this.#client.current() === own) this.#client.moveTo(found);
  }

  /** The stream is open at this node, so requests that wait elsewhere are repeated here. @param {URL} node */
  arrived(node) {
    for (const repeat of [...this.#waiting]) repeat(node);
  }

  /**
   * A hedged request: if it takes long, another node gets it too, and the first answer counts.
   * @template T @param {URL} node @param {(node: URL) => Promise<T>} attempt It must be safe to repeat.
   * @returns {Promise<T>}
   */
  hedged(node, attempt) {
    const original = attempt(node);
    if (!this.#client.others(node).length) return original;
    return new Promise((resolve) => {
      let isOpen = true;
      const settle = (/** @type {Promise<T>} */ answer) => {
        isOpen = false;
        this.#io.clearTimeout(timer);
        this.#waiting.delete(repeat);
        resolve(answer);
      };
      const repeat = async (/** @type {URL} */ other) => {
        if (other === node || !this.#waiting.delete(repeat)) return;
        const copy = attempt(other);
        const problem = await copy.then(() => null, (thrown) => thrown);
        // That node may only lack the cookie, and the first may be slow.
        if (problem?.status === 401) await this.#pause(GUEST_GRACE_MS);
        if (!isOpen || problem?.passing) return;
        if (this.#client.current() === node) this.#client.moveTo(other);
        settle(copy);
      };
      const timer = this.#io.setTimeout(async () => {
        const found = await this.#find(node, () => this.#waiting.has(repeat) && !this.#client.isAlive(node));
        if (found) repeat(found.node);
      }, DOUBT_MS);
      this.#waiting.add(repeat);
      original.catch(() => {}).then(() => settle(original));
    });
  }

  /**
   * For a request that must not be repeated: if it takes long, `check` can at least move the client.
   * @template T @param {URL} node @param {Promise<T>} answer @param {() => void} check
   */
  watched(node, answer, check) {
    if (!this.#client.others(node).length) return answer;
    const timer = this.#io.setTimeout(check, DOUBT_MS);
    return answer.finally(() => this.#io.clearTimeout(timer));
  }

  /**
   * After a failure at one node, tries each of the others once, as long as that cannot do anything twice.
   * @template T @param {URL} node @param {Problem} problem @param {boolean} isRepeatable
   * @param {(node: URL) => Promise<T>} attempt @param {(failed: URL) => void} leave
   */
  async elsewhere(node, problem, isRepeatable, attempt, leave) {
    for (const other of this.#client.others(node)) {
      if (!isRepeatable && !hadNoEffect(problem)) break;
      try {
        return await attempt(other);
      } catch (/** @type {any} */ next) {
        if (!isNodesFault(next)) throw next;
        leave(other);
        // The caller must learn of an attempt that may have had an effect.
        if (hadNoEffect(problem) && !wasNotSent(next)) problem = next;
      }
    }
    throw problem;
  }

  /** The first other node that is ready; null once none is wanted. @param {URL} own @param {() => boolean} isWanted */
  #find(own, isWanted) {
    let isFound = false;
    const poll = async (/** @type {URL} */ node) => {
      for (let failures = 0; !isFound && isWanted(); failures += 1) {
        const tookMs = await this.#probe(node);
        isFound ||= tookMs !== null;
        if (tookMs !== null) return { node, tookMs };
        await this.#pause(backoffMs(failures, this.#io.random, PROBE_PAUSE_MIN_MS, PROBE_PAUSE_MAX_MS));
      }
      throw new Error("no longer wanted");
    };
    return Promise.any(this.#client.others(own).map(poll)).catch(() => null);
  }

  /** How long the answer took; null: the node is not ready. All who ask meanwhile share it. @param {URL} node */
  #probe(node) {
    const began = this.#io.now();
    const ask = () => this.#client.probe(node).then(() => this.#io.now() - began, () => null);
    const probe = this.#probes.get(node) ?? ask().finally(() => this.#probes.delete(node));
    this.#probes.set(node, probe);
    return probe;
  }

  /** @param {number} ms */
  #pause(ms) {
    return new Promise((resolve) => this.#io.setTimeout(resolve, ms));
  }
}
