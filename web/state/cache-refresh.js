// Reads the cache's outdated rooms again, and fetches the rooms that the person is about to open. Does not know the document.

import { backoffMs } from "../raftchat-request.js";
import { coalesced } from "./coalesce.js";
import { roomPage } from "./room-pages.js";
import { TAIL_MAX } from "./room-cache.js";
import { reaches } from "./stand-in.js";

const MEANT_MAX = 10;
const SPREAD_MS = 1000; // a mention of everybody reaches all pages together
const RETRY_MS = 2000;
const RETRY_MAX_MS = 60_000;
const WITHOUT_STREAM_MS = 5 * 60_000;
const QUERY_MAX = 3000; // bytes; proxies limit the length of a URL
const GONE = new Set([400, 403, 404, 422]);

/** @typedef {{ status: number, headers: Record<string, string>, body: import("./room-cache.js").Message[] }} Part */

export class CacheRefresh {
  #store;
  #chat;
  #session;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #failures = 0;
  #allReadAt = Date.now();
  /** @type {Map<string, number>} The read mark at which each room was fetched ahead. */
  #fetchedAt = new Map();

  /** @param {import("./store.js").Store} store @param {import("../app.js").Chat} chat @param {import("./session.js").Session} session */
  constructor(store, chat, session) {
    this.#store = store;
    this.#chat = chat;
    this.#session = session;
    for (const topic of ["rooms", "cached"]) store.on(topic, () => this.#after(Math.random() * SPREAD_MS));
    store.on("owner", () => this.#fetchedAt.clear());
    chat.on("hello", () => {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      this.#after(0);
    });
  }

  /** @param {number} delayMs */
  #after(delayMs) {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#refresh();
    }, delayMs);
  }

  #refresh = coalesced(async () => {
    const [store, { cache, isListCurrent }] = [this.#store, this.#session];
    if (!isListCurrent || store.barred) return;
    // Behind a proxy without WebSockets, nothing else tells of edits and deletions.
    if (!this.#chat.epoch && Date.now() - this.#allReadAt > WITHOUT_STREAM_MS) {
      this.#allReadAt = Date.now();
      cache.missed(cache.names, Infinity);
    }
    const meant = this.#meant();
    for (const room of meant) if (!cache.get(room)) cache.touch(room);
    try {
      await this.#readTails();
      for (const room of meant) await this.#readFirstUnread(room);
      this.#failures = 0;
    } catch {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      this.#after(backoffMs(this.#failures++, Math.random, RETRY_MS, RETRY_MAX_MS));
    }
  });

  /** The rooms with the latest unread mentions and direct messages. */
  #meant() {
    const { rooms, room: open } = this.#store;
    return [...rooms]
      .filter(([name, { mentions, direct, unread }]) => name !== open && (mentions || (direct && unread)))
      .sort(([, a], [, b]) => b.lastID - a.lastID)
      .slice(0, MEANT_MAX)
      .map(([name]) => name);
  }

  /** Reads as many outdated tails as one request can ask for. Their arrival leads to the next. */
  async #readTails() {
    const { cache } = this.#session;
    const asked = new Map(cache.names.map((room) => [room, cache.get(room)]));
    const query = new URLSearchParams();
    for (const [room, cached] of asked) {
      if (cached?.index || String(query).length > QUERY_MAX) continue;
      query.append("room", room);
      if (cached?.fingerprint) query.append("known", cached.fingerprint);
    }
    if (!query.has("room")) return;
    const response = await this.#chat.request(`me/pages?${query}`);
    const parts = /** @type {Record<string, Part>} */ (await response.json());
    let hasFailed = false;
    for (const [room, { status, headers, body }] of Object.entries(parts)) {
      const cached = cache.get(room);
      // The login or the epoch has changed meanwhile.
      if (!cached || cached !== asked.get(room)) continue;
      const page = { messages: body, hasOlder: "link" in headers, hasNewer: false, index: Number(headers["x-raft-index"]) };
      if (status === 200) cache.setTail(room, page, headers.etag);
      else if (status === 304) cached.index = page.index;
      else if (GONE.has(status)) cache.forget(room);
      else hasFailed = true;
    }
    if (hasFailed) throw new Error(/* untranslated */ "some rooms could not be read");
    this.#after(0);
  }

  /** Fetches the page at which the room will open, unless its tail has that. @param {string} room */
  async #readFirstUnread(room) {
    const { cache } = this.#session;
    const [cached, readID] = [cache.get(room), this.#store.rooms.get(room)?.readID];
    if (!cached?.index || cache.places.of(room) || readID === undefined || cached.windows.some((window) => reaches(window, readID))) return;
    if (cached.stretch && this.#fetchedAt.get(room) === readID) return;
    const stretch = cache.newStretch(room);
    const read = (/** @type {object} */ cursor, /** @type {number} */ limit) => this.#chat.messages(room, { ...cursor, placeholders: true }, limit);
    const page = await roomPage(read, { around: readID + 1 }, TAIL_MAX);
    stretch.replace(page.messages, page);
    this.#fetchedAt.set(room, readID);
  }
}
