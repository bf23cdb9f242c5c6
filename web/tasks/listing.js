// One list of tasks, newest first, kept up to date while a view shows it. Does not know the document.

import { coalesced } from "../state/coalesce.js";
import { errorText } from "../text/words.js";

const PAGE = 50;
const PAUSE_MS = 300; // between two readings, however fast tasks change
const RETRY_MS = 2000;

/** @typedef {import("../protocol.js").Message} Message */
/** @typedef {{ RoomName: string, Post: Message }} Row */
/** @typedef {(query: { limit: number, before: number | null }) => Promise<{ results: Row[], next: number | null }>} Read */

export class Listing {
  /** @type {Row[] | null} Null until they are read. */
  rows = null;
  hasMore = false;
  problem = "";
  #fetch;
  #changed;
  #cleanups;
  #pages = 1;
  #isClosed = false;
  /** @type {((rows: Row[]) => Row[])[] | null} What the stream has told since the reading began. */
  #meanwhile = null;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;
  refresh = coalesced(async () => {
    await this.#read();
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  });

  /**
   * @param {Pick<import("../app.js").App, "store" | "chat">} app
   * @param {string | undefined} room Undefined for one of the account's lists.
   * @param {Read} fetch @param {() => void} changed
   */
  constructor({ store, chat }, room, fetch, changed) {
    this.#fetch = fetch;
    this.#changed = changed;
    const dropRoom = (/** @type {string} */ lost) => this.#apply((rows) => rows.filter(({ RoomName }) => RoomName !== lost));
    this.#cleanups = [
      store.on("tasks", (/** @type {string | undefined} */ where) => where === room && this.refresh()),
      store.on("amended", (/** @type {{ id: number, message: Message | null }} */ { id, message }) => {
        if (!this.#meanwhile && !this.rows?.some(({ Post }) => Post.ID === id)) return;
        this.#apply((rows) => rows.flatMap((row) => (row.Post.ID !== id ? row : message?.Task ? { RoomName: row.RoomName, Post: message } : [])));
      }),
      store.on("lost", dropRoom),
      store.on("unlisted", dropRoom),
      // A resumed stream does not repeat everything, such as the loss of a room.
      chat.on("hello", this.refresh),
      chat.on("reset", this.refresh),
      // The stream brings a room that the user has not joined only from when it is shown.
      chat.on("frame", (/** @type {Partial<import("../protocol.js").MissedFrame>} */ { Missed }) => {
        if (Missed && this.rows?.some(({ RoomName }) => Missed.Rooms.includes(RoomName))) this.refresh();
      }),
    ];
    /** Resolves after the first reading. */
    this.loaded = this.refresh();
  }

  close() {
    this.#isClosed = true;
    clearTimeout(this.#retry);
    for (const cleanup of this.#cleanups) cleanup();
  }

  /** Shows one more page. Resolves when it is read. */
  more() {
    this.#pages += 1;
    return this.refresh();
  }

  /** @param {(rows: Row[]) => Row[]} change */
  #apply(change) {
    this.#meanwhile?.push(change);
    this.rows &&= change(this.rows);
    this.#changed();
  }

  // All pages are read again, because a task may have entered or left any of them.
  async #read() {
    clearTimeout(this.#retry);
    if (this.#isClosed) return;
    const meanwhile = (this.#meanwhile = /** @type {((rows: Row[]) => Row[])[]} */ ([]));
    try {
      /** @type {Row[]} */
      const rows = [];
      /** @type {number | null} */
      let before = null;
      for (let page = 0; page === 0 || (before && page < this.#pages && !this.#isClosed); page++) {
        const { results, next } = await this.#fetch({ limit: PAGE, before });
        rows.push(...results);
        before = next;
      }
      [this.rows, this.hasMore, this.problem] = [meanwhile.reduce((all, change) => change(all), rows), Boolean(before), ""];
    } catch (/** @type {any} */ problem) {
      this.problem = errorText(problem);
      if (!problem.passing) [this.rows, this.hasMore] = [[], false];
      else if (!this.#isClosed) this.#retry = setTimeout(this.refresh, RETRY_MS);
    }
    this.#meanwhile = null;
    if (!this.#isClosed) this.#changed();
  }
}
