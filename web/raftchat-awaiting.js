// `await chat.send(…)` before `start`: nothing else would post the message, so awaiting it does.

import { Problem } from "./raftchat-request.js";

/** @typedef {import("./client.js").OutboxEntry} Entry */

const PATIENCE_MS = 60_000; // as in the Python client

export class AwaitedSends {
  #chat;
  #io;
  #queue;
  #awaited = 0;

  /**
   * @param {import("./client.js").Chat} chat
   * @param {{ setTimeout: Function, clearTimeout: Function }} io
   * @param {{ start(): void, stop(): void, isStarted(): boolean }} queue `isStarted`: by the client's `start`.
   */
  constructor(chat, io, queue) {
    this.#chat = chat;
    this.#io = io;
    this.#queue = queue;
  }

  /** Gives the entry a `then` that is not stored with it, and is gone once there is nothing to wait for. @param {Entry} entry */
  awaitable(entry) {
    /** @type {Promise<Entry> | undefined} */
    let posted;
    /** @type {Promise<Entry>["then"]} */
    const then = (resolve, reject) => (posted ??= this.#post(entry)).then(resolve, reject);
    const get = () => (this.#queue.isStarted() || entry.waiting || entry.state === "sent" ? undefined : then);
    return Object.defineProperty(entry, "then", { get });
  }

  /** A message that fails leaves the outbox: its sender is told, and must not find it posted later. @param {Entry} entry */
  async #post(entry) {
    const chat = this.#chat;
    let check = () => {};
    let giveUp = () => {};
    const ended = new Promise((resolve) => {
      giveUp = () => resolve(null);
      check = () => void (entry.state === "sending" && chat.entries.includes(entry) ? null : giveUp());
    });
    const timer = this.#io.setTimeout(giveUp, PATIENCE_MS);
    const listening = [chat.on("outbox", check), chat.on("state", ({ name }) => name === "stopped" && giveUp())];
    this.#awaited += 1;
    this.#queue.start();
    check();
    await ended;
    this.#io.clearTimeout(timer);
    for (const stop of listening) stop();
    if (!--this.#awaited && !this.#queue.isStarted()) this.#queue.stop();
    if (entry.state === "sent") return entry;
    chat.discard(entry.key);
    const problem = entry.problem ?? new Problem("No node has confirmed the message.", { code: "outcome_unknown" });
    throw Object.assign(problem, { key: entry.key });
  }
}
