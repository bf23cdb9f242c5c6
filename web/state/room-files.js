// The open room's messages with files, newest first, kept up to date while a view shows them. No DOM.

import { errorText } from "../text/words.js";

const PAGE = 30;

/** @typedef {import("../protocol.js").Message} Message */

export class RoomFiles {
  #read;
  #changed;
  #cleanups;
  /** @type {number | null} */
  #next = null;
  /** @type {Map<number, Message | null>} What the stream has told since the last request began. */
  #told = new Map();
  #generation = 0;
  /** @type {Message[]} */
  messages = [];
  hasMore = true;
  loading = false;
  problem = "";

  /** @param {any} store @param {import("../app.js").Chat} chat @param {() => void} changed */
  constructor(store, chat, changed) {
    const { room } = store;
    this.#read = () => chat.roomFiles(room, { limit: PAGE, before: this.#next });
    this.#changed = changed;
    /** @param {{ room: string, id?: number, message: Message | null }} change */
    const tell = ({ room: where, message, id = message?.ID ?? 0 }) => {
      if (where !== room || (message && !message.Files)) return;
      this.#told.set(id, message);
      this.#merge([]);
    };
    this.#cleanups = [
      store.on("arrived", tell),
      store.on("amended", tell),
      store.on("lost", (/** @type {string} */ lost) => lost === room && this.#restart()),
      chat.on("reset", () => this.#restart()),
      chat.on("hello", () => this.problem && this.more()),
    ];
  }

  close() {
    this.#generation += 1;
    for (const cleanup of this.#cleanups) cleanup();
  }

  // Reads the next page.
  async more() {
    if (this.loading || !this.hasMore) return;
    const generation = this.#generation;
    this.loading = true;
    this.#told.clear();
    this.#changed();
    /** @type {{ results?: Message[], next?: number | null, problem?: any }} */
    const { results = [], next = null, problem } = await this.#read().catch((problem) => ({ problem }));
    if (generation !== this.#generation) return;
    this.loading = false;
    this.problem = problem ? errorText(problem) : "";
    if (!problem) [this.#next, this.hasMore] = [next, next !== null];
    this.#merge(results);
  }

  /** @param {Message[]} page */
  #merge(page) {
    const all = new Map([...page, ...this.messages].map((message) => [message.ID, message]));
    for (const [id, message] of this.#told) {
      if (!message) all.delete(id);
      else if (id >= (this.#next ?? 0)) all.set(id, message);
    }
    this.messages = [...all.values()].sort((a, b) => b.ID - a.ID);
    this.#changed();
  }

  #restart() {
    this.#generation += 1;
    this.#next = null;
    Object.assign(this, { messages: [], hasMore: true, loading: false });
    this.more();
  }
}
