// Fills a timeline from the cache while its page is on its way, and tells whether that page may leave the view where it
// is. Nothing counts as read until then, because the cache may lack messages. Knows neither network nor document.

import { isInRoom } from "./room-pages.js";

const IN_VIEW_MAX = 45; // messages; a page that keeps the place must reach so far beyond it

/**
 * @typedef {import("./room-cache.js").Message} Message
 * @typedef {import("./room-cache.js").Page} Page
 * @typedef {import("./window.js").MessageWindow} MessageWindow
 */

/** Whether the window has the first message after that ID, if there is one. @param {MessageWindow} window @param {number} id */
export const reaches = (window, id) => window.messages.length > 0 && (!window.hasOlder || window.first <= id) && (!window.hasNewer || window.last > id);

/** Whether the page fills a view that begins at this message. @param {Page} page @param {number} id */
export function fills({ messages, hasOlder, hasNewer }, id) {
  const below = messages.filter(({ ID }) => ID >= id).length;
  return (!hasOlder || messages[0]?.ID <= id) && (!hasNewer || below >= IN_VIEW_MAX);
}

export class StandIn {
  #timeline;
  #store;
  #cache;
  #generation = 0; // of the window, when it was filled
  #last = 0; // the last ID that the cache had
  /** @type {number | null} The read mark by which the view was placed. */
  #seen = null;
  #target = 0; // the linked message, if the cache had it
  /** @type {import("./places.js").Place | null} Where the reader had left the room. */
  #returnsTo = null;

  /**
   * @param {import("./timeline.js").Timeline} timeline
   * @param {import("./store.js").Store} store
   * @param {import("./room-cache.js").RoomCache} cache
   */
  constructor(timeline, store, cache) {
    this.#timeline = timeline;
    this.#store = store;
    this.#cache = cache;
  }

  get isShown() {
    return this.#generation === this.#timeline.window.generation;
  }

  /** The message at which the reader had left the room, or 0. */
  get returnID() {
    return this.#returnsTo?.id ?? 0;
  }

  /** What is new below a place for which no arrivals were counted, as after a reload. 0 if some of it is above. */
  get #unread() {
    const { unread = 0, readID = 0 } = this.#store.rooms.get(this.#timeline.room) ?? {};
    return this.#timeline.thread || readID < this.returnID ? 0 : unread;
  }

  /** Begins a load. @param {boolean} returns Whether the room or thread opens where it was left. */
  begin(returns) {
    if (this.isShown) return;
    this.#returnsTo = returns ? this.#cache.places.of(this.#timeline.room, this.#timeline.thread) : null;
  }

  /**
   * Shows the cached messages, if they have the place where the room will open.
   * @param {{ target: number, end: boolean }} wanted A linked message, or the room's end, or neither.
   * @param {number | null} seen The read mark, if the room opens at its first unread message.
   * @param {(seen: number) => Message | undefined} divide Draws the line "New", and returns the message below it.
   * @param {boolean} isLastResort No node answers, so any messages are better than none.
   */
  show({ target, end }, seen, divide, isLastResort) {
    const timeline = this.#timeline;
    const isEmpty = !timeline.window.messages.length;
    const mayReplace = end || (target && this.isShown);
    // Other views take their messages for complete: a thread shows no gap, and the inbox marks all before them as done.
    if (timeline === this.#store.timeline ? !isEmpty && !mayReplace : !isEmpty || !isLastResort) return;
    const fitting = timeline.thread ? undefined : this.#fitting(target, seen);
    const cached = this.#cache.get(timeline.room);
    const page = timeline.thread ? this.#thread() : (fitting ?? (isLastResort && isEmpty && cached?.hasTail && cached.tail));
    const messages = page ? page.messages.filter((/** @type {Message} */ each) => timeline.thread || isInRoom(each)) : [];
    if (!page || !messages.length) return;

    timeline.window.replace(messages, { hasOlder: page.hasOlder, hasNewer: page.hasNewer, index: 0 });
    this.#generation = timeline.window.generation;
    this.#last = timeline.window.last;
    this.#seen = seen;
    this.#target = messages.some((/** @type {Message} */ { ID }) => ID === target) ? target : 0;
    if (!fitting || target || end) this.#returnsTo = null;
    const next = seen === null ? undefined : divide(seen);
    const id = this.#target || next?.ID;
    timeline.show = this.#returnsTo ?? (id ? { id, mark: id === this.#target } : "end");
    timeline.place = this.#returnsTo;
    timeline.following = timeline.show === "end" && !page.hasNewer;
    if (this.#returnsTo) timeline.below = cached?.below || this.#unread;
    timeline.loaded();
  }

  /** The cached window that has the place where the room will open. @param {number} target @param {number | null} seen */
  #fitting(target, seen) {
    const { room } = this.#timeline;
    const { tail, hasTail, stretch } = this.#cache.get(room) ?? {};
    const windows = [hasTail && tail, stretch].flatMap((window) => window || []);
    if (target) return windows.find((window) => window.messages.some((/** @type {Message} */ each) => each.ID === target && isInRoom(each)));
    if (this.#returnsTo) return windows.findLast((window) => reaches(window, this.returnID));
    if (seen !== null && this.#store.rooms.get(room)?.unread) return windows.find((window) => reaches(window, seen));
    return hasTail ? tail : undefined;
  }

  #thread() {
    const { room, thread } = this.#timeline;
    const shown = this.#store.room === room ? this.#store.timeline.window.messages : [];
    /** @type {Message[]} */
    const all = [...shown, ...(this.#cache.get(room)?.tail.messages ?? [])].filter(({ ID, Thread = ID }) => Thread === thread);
    const messages = [...new Map(all.map((message) => [message.ID, message])).values()].sort((a, b) => a.ID - b.ID);
    return { messages, hasOlder: false, hasNewer: false };
  }

  /**
   * Returns the message at which the view must stay when the page comes, or 0 if the page decides.
   * @param {number} target @param {number | null} seen The read mark, as it is known now.
   */
  anchor(target, seen) {
    const { place, following, thread } = this.#timeline;
    if (!this.isShown) return this.returnID;
    if (!place || target !== this.#target) return 0;
    const isChosen = !following && (place.isScrolled || this.#returnsTo !== null || target > 0);
    // Otherwise the room was read on another device, and this place is of no interest any more.
    return isChosen || (!thread && seen === this.#seen) ? place.id : 0;
  }

  /**
   * Puts the page in place of the cached messages, and keeps the view at the `anchor`. Returns false, and does nothing,
   * if that would hide messages above the view that the reader has never seen.
   * @param {Page} page
   */
  replaceBy(page) {
    const timeline = this.#timeline;
    const { window, following } = timeline;
    const lacking = page.messages.filter(({ ID }) => ID > this.#last && !window.find(ID));
    if (this.isShown && following && lacking[0]?.ID < window.last) return false;
    const news = lacking.filter(({ User }) => User !== this.#store.name).length;
    if (this.isShown) timeline.below += news;
    else Object.assign(timeline, { show: this.#returnsTo, place: this.#returnsTo, below: this.#unread });
    timeline.following = this.isShown && following && !news && !page.hasNewer;
    // A row is drawn again if its message is another object.
    const shown = new Map(window.messages.map((/** @type {Message} */ message) => [JSON.stringify(message), message]));
    window.replace(page.messages.map((message) => shown.get(JSON.stringify(message)) ?? message), page);
    return true;
  }
}
