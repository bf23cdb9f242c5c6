// Keeps the messages of recent rooms and the reader's place in them, so that a room can be drawn before a node answers.
// The stream keeps them current. They end with the login or the right to the room. Knows neither network nor document.
//
// The store's topic "cached" tells that a room's newest messages have changed.

import { Places } from "./places.js";
import { MessageWindow } from "./window.js";

export const ROOMS_MAX = 40;
export const TAIL_MAX = 60;
const STRETCH_MAX = 100;
const ABOVE_PLACE = 30;

/**
 * @typedef {import("../protocol.js").Message} Message
 * @typedef {{ messages: Message[], hasOlder: boolean, hasNewer: boolean, index: number }} Page
 * @typedef {{ room: string, messages: Message[], hasOlder: boolean, fingerprint: string, wasOpened?: boolean }} StoredRoom
 */

class CachedRoom {
  /** The newest messages. It notes changes before it is loaded, since they may be newer than the page that is on its way. */
  tail = new MessageWindow(TAIL_MAX);
  hasTail = false;
  /** The log index at which the tail was read. 0: it may have missed something, and must be read again. */
  index = 0;
  /** What the node called the tail's content when it was read. */
  fingerprint = "";
  /** @type {MessageWindow | null} The messages around the place, or around the first unread one. */
  stretch = null;
  /** How many messages have arrived below the place. */
  below = 0;
  /** False for a room that was only fetched ahead. */
  wasOpened = false;

  get windows() {
    return this.stretch ? [this.tail, this.stretch] : [this.tail];
  }
}

/** Returns a part of a window as a page. @param {MessageWindow} window @param {number} from @param {number} count */
function pageOf({ messages, hasOlder, hasNewer }, from, count) {
  const start = Math.max(0, from);
  const part = messages.slice(start, start + count).filter((/** @type {any} */ { isProvisional }) => !isProvisional);
  return { messages: part, hasOlder: hasOlder || start > 0, hasNewer: hasNewer || start + count < messages.length, index: 0 };
}

export class RoomCache {
  #store;
  /** @type {Map<string, CachedRoom>} The room that was opened last comes last. */
  #rooms = new Map();
  places = new Places();

  /** @param {import("./store.js").Store} store */
  constructor(store) {
    this.#store = store;
    let reader = store.account?.ID;
    store.on("account", () => {
      if (store.barred || reader !== store.account?.ID) this.#rooms.clear();
      reader = store.account?.ID;
    });
    store.on("logout", () => this.#rooms.clear());
    store.on("owner", () => (this.places.all = []));
    store.on("lost", (/** @type {string} */ room) => {
      this.forget(room);
      this.places.forget(room);
    });
    store.on("rooms", () => this.#prune());
    store.on("expired", (/** @type {string} */ room) => this.#dropExpired(room));
  }

  /** The rooms' names, the most recent first. */
  get names() {
    return [...this.#rooms.keys()].reverse();
  }

  /** @param {string} room */
  get(room) {
    return this.#rooms.get(room);
  }

  /** Makes this the most recent room, which may displace the least recent one. @param {string} room */
  touch(room) {
    const cached = this.#rooms.get(room) ?? new CachedRoom();
    this.#rooms.delete(room);
    this.#rooms.set(room, cached);
    if (this.#rooms.size > ROOMS_MAX) this.forget(/** @type {string} */ (this.names.at(-1)));
    return cached;
  }

  /** Adds a room as the least recent one, unless the cache is full. @param {string} room */
  reserve(room) {
    if (!this.#rooms.has(room) && this.#rooms.size < ROOMS_MAX) this.#rooms = new Map([[room, new CachedRoom()], ...this.#rooms]);
    return this.#rooms.get(room);
  }

  /** Adds the joined rooms with the latest messages, in place of other unopened ones, up to `count` rooms in all. @param {number} count */
  fill(count) {
    const { rooms } = this.#store;
    const opened = new Set(this.names.filter((room) => this.get(room)?.wasOpened));
    const latest = [...rooms]
      .filter(([name, { joined, firstID }]) => joined && firstID && !opened.has(name))
      .sort(([, a], [, b]) => b.lastID - a.lastID)
      .slice(0, Math.max(0, count - opened.size))
      .map(([name]) => name);
    for (const room of this.names) {
      const { mentions, direct, unread } = rooms.get(room) ?? {};
      if (!opened.has(room) && !latest.includes(room) && !mentions && !(direct && unread)) this.forget(room);
    }
    for (const room of latest) this.reserve(room);
    this.#store.changed("cached");
  }

  /** @param {string} room */
  forget(room) {
    if (this.#rooms.delete(room)) this.#store.changed("cached");
  }

  // ---- the open room

  /** Takes the tail from a window that was just loaded. @param {string} room @param {MessageWindow} window @param {number} index */
  loaded(room, window, index) {
    const cached = this.touch(room);
    cached.wasOpened = true;
    if (window.hasNewer || cached.index) return;
    this.setTail(room, { ...pageOf(window, window.messages.length - TAIL_MAX, TAIL_MAX), index });
  }

  /**
   * Notes the reader's place in a timeline whose room is about to be left.
   * @param {import("./timeline.js").Timeline} timeline
   * @param {boolean} isCurrent Whether its messages have missed no change. Nothing would read them again.
   */
  leave(timeline, isCurrent) {
    const { room, window, following, place, below } = timeline;
    const cached = this.#rooms.get(room);
    this.places.note(timeline);
    if (!cached || !window.messages.length) return;
    cached.below = below;
    if (following) cached.stretch = null;
    if (following || !place || !isCurrent) return;
    const at = window.messages.findIndex((/** @type {Message} */ { ID }) => ID >= place.id);
    const page = pageOf(window, at - ABOVE_PLACE, STRETCH_MAX);
    this.newStretch(room).replace(page.messages, page);
  }

  // ---- pages

  /** @param {string} room @param {Page} page */
  setTail(room, page, fingerprint = "") {
    const cached = this.#rooms.get(room);
    if (!cached) return;
    cached.tail.replace(page.messages, page);
    Object.assign(cached, { hasTail: true, index: page.index, fingerprint });
    this.#store.changed("cached");
  }

  /** Returns the room's new, empty stretch. @param {string} room */
  newStretch(room) {
    const stretch = new MessageWindow(STRETCH_MAX);
    Object.assign(this.#rooms.get(room) ?? {}, { stretch });
    return stretch;
  }

  /** The stream brings these rooms only after that log index, so what was read earlier may be outdated. @param {string[]} rooms @param {number} index */
  missed(rooms, index) {
    for (const cached of rooms.flatMap((room) => this.#rooms.get(room) ?? [])) {
      if (cached.index < index) Object.assign(cached, { index: 0, stretch: null });
    }
    this.#store.changed("cached");
  }

  /** Drops all messages and places after a gap in the stream. The rooms keep their order, and are read again. */
  empty() {
    this.places.all = [];
    for (const [room, { wasOpened }] of this.#rooms) this.#rooms.set(room, Object.assign(new CachedRoom(), { wasOpened }));
    this.#store.changed("cached");
  }

  // ---- the device

  /** @returns {StoredRoom[]} The most recent first. */
  toStored() {
    const loaded = [...this.#rooms].reverse().filter(([room, { hasTail }]) => hasTail && this.#store.rooms.has(room));
    return loaded.map(([room, { tail, fingerprint, wasOpened }]) => ({ room, messages: tail.messages, hasOlder: tail.hasOlder, fingerprint, wasOpened }));
  }

  /** Adds the rooms that this tab has not loaded itself. They count as outdated. @param {StoredRoom[]} stored */
  restore(stored) {
    for (const { room, messages, hasOlder, fingerprint, wasOpened = false } of stored) {
      const cached = this.reserve(room);
      if (cached) cached.wasOpened ||= wasOpened;
      if (cached?.hasTail === false) this.setTail(room, { messages, hasOlder, hasNewer: false, index: 0 }, fingerprint);
    }
    this.#prune();
  }

  // ---- the stream

  /** @param {string} room @param {Message} message @param {boolean} isOwn */
  arrive(room, message, isOwn) {
    const cached = this.#rooms.get(room);
    if (!cached) return;
    cached.stretch?.arrive(message, false);
    if (message.Thread) for (const window of cached.windows) window.countReply(message.Thread, message.ID);
    if (cached.tail.arrive(message, true) === "known") return;
    if (!isOwn && !message.ThreadOnly) cached.below += 1;
    this.#changed(cached);
  }

  /** Applies a change to each window of the room. @param {string} room @param {(window: MessageWindow) => boolean} change Returns whether it had an effect. */
  amend(room, change) {
    const cached = this.#rooms.get(room);
    if (cached?.windows.map(change)[0]) this.#changed(cached);
  }

  /** @param {CachedRoom} cached */
  #changed(cached) {
    cached.fingerprint = "";
    this.#store.changed("cached");
  }

  // A room that was lost while the stream was down is missing from the next list.
  #prune() {
    for (const room of this.names) {
      if (this.#store.rooms.has(room)) this.#dropExpired(room);
      else if (room !== this.#store.room || this.#store.timeline.refused) this.forget(room);
    }
  }

  /** @param {string} room */
  #dropExpired(room) {
    const { expiredID = 0 } = this.#store.rooms.get(room) ?? {};
    // A placeholder has no text, and stays for as long as its thread has replies.
    const isExpired = (/** @type {Message} */ { ID, Gone }) => ID <= expiredID && !Gone;
    this.amend(room, (window) => window.first <= expiredID && window.messages.filter(isExpired).filter((/** @type {Message} */ { ID }) => window.drop(ID)).length > 0);
  }
}
