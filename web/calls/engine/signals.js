// An ordered, reliable stream of items between two connections, over signals that may be lost, repeated or late.

import { now } from "./clock.js";

const BATCH_MS = 20;
const REPEAT_MS = 1000;
const REPEAT_MAX_MS = 4000;
const BATCH_LENGTH_MAX = 30_000; // a node takes 32,768 bytes, and descriptions are ASCII

/** @typedef {{ first: number, items: unknown[], ack: number }} Batch `first`: the number of `items[0]`. `ack`: how many have arrived. */

/** The object in a peer's JSON, or an empty one. @param {unknown} text @returns {Record<string, any>} */
export function parseObject(text) {
  try {
    const value = typeof text === "string" && JSON.parse(text);
    return value && typeof value === "object" ? value : {};
  } catch {
    return {};
  }
}

/** @param {unknown} value @returns {value is number} */
export const isCount = (value) => Number.isSafeInteger(value) && Number(value) >= 0;

export class SignalStream {
  #send;
  #deliver;
  /** @type {unknown[]} */
  #unacknowledged = [];
  #acknowledged = 0;
  #sent = 0;
  #received = 0;
  #timer = 0;
  #repeatAt = 0;
  #repeatMs = REPEAT_MS;
  #isClosed = false;

  /** @param {(batch: Batch) => void} send @param {(item: any) => void} deliver Gets each of the other side's items once. */
  constructor(send, deliver) {
    this.#send = send;
    this.#deliver = deliver;
  }

  get hasHeard() {
    return this.#received > 0;
  }

  /** @param {object} item */
  push(item) {
    if (!this.#unacknowledged.length) this.#repeatAt = now() + this.#repeatMs;
    this.#unacknowledged.push(item);
    this.#flushSoon();
  }

  /** @param {Record<string, unknown>} batch Untrusted. */
  receive({ first, items, ack }) {
    if (!isCount(first) || !isCount(ack) || !Array.isArray(items)) return;
    if (ack > this.#acknowledged && ack <= this.#acknowledged + this.#unacknowledged.length) {
      this.#unacknowledged.splice(0, ack - this.#acknowledged);
      this.#acknowledged = ack;
      this.#sent = Math.max(this.#sent, ack);
      this.#repeatMs = REPEAT_MS;
    }
    if (!items.length || first > this.#received) return;
    const news = items.slice(this.#received - first);
    this.#received += news.length;
    news.forEach((item) => this.#deliver(item));
    this.#flushSoon();
  }

  /** Repeats what is unacknowledged, if that is due. */
  tick() {
    if (!this.#unacknowledged.length || now() < this.#repeatAt) return;
    this.#repeatMs = Math.min(2 * this.#repeatMs, REPEAT_MAX_MS);
    this.#repeatAt = now() + this.#repeatMs;
    this.#sent = this.#acknowledged;
    this.#flushSoon();
  }

  close() {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #flushSoon() {
    if (!this.#isClosed) this.#timer ||= setTimeout(() => this.#flush(), BATCH_MS);
  }

  #flush() {
    this.#timer = 0;
    const [first, waiting] = [this.#sent, this.#unacknowledged.slice(this.#sent - this.#acknowledged)];
    let length = 0;
    const items = waiting.filter((item, index) => (length += JSON.stringify(item).length + 1) <= BATCH_LENGTH_MAX || !index);
    this.#sent += items.length;
    this.#send({ first, items, ack: this.#received });
    if (items.length < waiting.length) this.#flushSoon();
  }
}
