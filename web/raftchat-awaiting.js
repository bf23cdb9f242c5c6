// `await chat.send(…)` before `start`: the program may never call `start`, so awaiting posts the message.
// It may also log in and start later. So a failure throws nothing, and `start` tries the message again.

/** @typedef {import("./client.js").OutboxEntry} Entry */

const PATIENCE_MS = 60_000; // as in the Python client

/** @type {Set<AwaitedSends>} Those with messages that only `start` would still post. */
const withUnposted = new Set();

// On Node.js, a program that ends without having posted them has failed.
const program = /** @type {any} */ (globalThis).process;
program?.on?.("exit", () => {
  if ([...withUnposted].some((sends) => sends.hasUnposted)) program.exitCode ||= 1;
});

export class AwaitedSends {
  #chat;
  #io;
  #queue;
  #awaited = 0;
  /** @type {Set<Entry>} */
  #unposted = new Set();
  /** @type {Set<() => void>} */
  #onChange = new Set();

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

  get hasUnposted() {
    return this.#chat.entries.some((entry) => this.#unposted.has(entry));
  }

  /** Gives the entry a `then` that is not stored with it, and is gone once there is nothing to wait for. @param {Entry} entry */
  awaitable(entry) {
    /** @type {Promise<Entry> | undefined} */
    let posted;
    let isOver = false;
    /** @type {Promise<Entry>["then"]} */
    const then = (resolve, reject) => (posted ??= this.#post(entry).then(() => ((isOver = true), entry))).then(resolve, reject);
    const get = () => (isOver || this.#queue.isStarted() || entry.waiting || entry.state !== "sending" ? undefined : then);
    return Object.defineProperty(entry, "then", { get });
  }

  /** Notes that an entry has changed. Returns whether listeners are told: a refusal before `start` is not final. @param {Entry} entry */
  noteChange(entry) {
    const isEarly = entry.state === "failed" && !this.#queue.isStarted() && (this.#awaited > 0 || this.#unposted.has(entry));
    if (isEarly) this.#leaveForStart(entry);
    for (const check of this.#onChange) check();
    return !isEarly;
  }

  /** Queues again what was refused before `start`. */
  retryRefused() {
    for (const { key } of this.#unposted) this.#chat.retry(key);
    this.#unposted.clear();
    withUnposted.delete(this);
  }

  /** Runs the queue until the entry is posted, refused or discarded, for a minute at most. @param {Entry} entry */
  async #post(entry) {
    const chat = this.#chat;
    const isPending = () => entry.state === "sending" && chat.entries.includes(entry);
    let end = () => {};
    const ended = new Promise((resolve) => (end = () => resolve(null)));
    const check = () => void (isPending() || end());
    const timer = this.#io.setTimeout(end, PATIENCE_MS);
    const stopListening = chat.on("state", ({ name }) => name === "stopped" && end());
    this.#onChange.add(check);
    this.#awaited += 1;
    this.#queue.start();
    check();
    await ended;
    this.#io.clearTimeout(timer);
    stopListening();
    this.#onChange.delete(check);
    this.#awaited -= 1;
    if (this.#queue.isStarted()) return;
    if (!this.#awaited) this.#queue.stop();
    if (isPending()) this.#leaveForStart(entry);
  }

  /** @param {Entry} entry */
  #leaveForStart(entry) {
    const { message = "No node has confirmed it.", code = "" } = entry.problem ?? {};
    this.#unposted.add(entry);
    withUnposted.add(this);
    console.warn(`raft-chat-client: A message to ${entry.room} stays in the outbox until start(). ${message}${code && ` (${code})`}`);
  }
}
