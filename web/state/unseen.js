// Keeps a view's read mark behind the first message that is meant for the user and was never on screen.
// A read mark covers everything before it, so a jump would otherwise read the mentions that it passes.

import { isMentioned } from "./mentions.js";
import { hasKeyword } from "./preferences.js";
import { isDirect } from "./room-settings.js";

/**
 * @typedef {import("./threads.js").Message} Message
 * @typedef {object} Stop Where the reader should go.
 * @property {"mention" | "skipped" | "thread"} kind
 * @property {number} id 0: to the first unread message.
 */

export class Unseen {
  /** @type {Stop | null} */
  #next = null;
  #app;
  #timeline;
  #place = "";
  #readID = 0;
  /** @type {Map<number, Message>} The unread messages for the user that were on screen. */
  #seen = new Map();
  #furthest = 0; // where the reader has been while the mark had to wait

  /** @param {import("../app.js").App} app @param {import("./timeline.js").Timeline} timeline */
  constructor(app, timeline) {
    this.#app = app;
    this.#timeline = timeline;
  }

  get next() {
    return this.#place === this.#currentPlace ? this.#next : null;
  }

  get #currentPlace() {
    return `${this.#app.store.account?.ID} ${this.#timeline.room}`;
  }

  /**
   * Returns the ID up to which the mark may move, and updates `next`.
   * @param {number} first @param {number} last The IDs of the rows on screen.
   * @param {number} reached The mark that the reader's position stands for.
   */
  look(first, last, reached) {
    this.#followMark();
    const { window, loading } = this.#timeline;
    /** @type {Message[]} */
    const meant = window.messages.filter((/** @type {Message} */ each) => this.#isMeant(each));
    for (const message of meant) if (message.ID >= first && message.ID <= last) this.#seen.set(message.ID, message);
    const missed = this.#firstMissed(meant);
    const wanted = Math.max(reached, this.#furthest);
    const isHeld = missed <= wanted;
    if (!loading) this.#furthest = isHeld ? wanted : 0;
    const mention = this.#mentionStop(meant, isHeld);
    this.#timeline.keepsUnread = mention !== null;
    this.#next = mention ?? this.#threadStop(first, last);
    return isHeld ? missed - 1 : wanted;
  }

  get #room() {
    return this.#app.store.rooms.get(this.#timeline.room);
  }

  #followMark() {
    const [{ thread }, place] = [this.#timeline, this.#currentPlace];
    const readID = thread ? Math.max(thread, this.#app.threads.readID(thread)) : (this.#room?.readID ?? 0);
    if (place !== this.#place || readID < this.#readID) [this.#seen, this.#furthest] = [new Map(), 0];
    [this.#place, this.#readID] = [place, readID];
    for (const id of this.#seen.keys()) if (id <= readID) this.#seen.delete(id);
  }

  /** @param {Message} message */
  #isMeant(message) {
    const { store, threads } = this.#app;
    const { room, thread } = this.#timeline;
    if (message.ID <= this.#readID || message.User === store.name || (thread && !store.account)) return false;
    if (message.Thread ? threads.isRead(room, message) : message.ID <= this.#room?.doneID) return false;
    if (hasKeyword(store, room, message)) return true;
    return this.#isDirect || isMentioned(/** @type {any} */ (message), store.name, !store.account, this.#room?.joined);
  }

  get #isDirect() {
    return isDirect(this.#timeline.room, this.#room);
  }

  /** The lowest ID that may be such a message, or Infinity. @param {Message[]} loaded */
  #firstMissed(loaded) {
    const { window } = this.#timeline;
    const mayBeOutside = this.#mayHaveMore(loaded);
    if (mayBeOutside && window.hasOlder && window.first > this.#readID + 1) return this.#readID + 1;
    return loaded.find(({ ID }) => !this.#seen.has(ID))?.ID ?? (mayBeOutside && window.hasNewer ? window.last + 1 : Infinity);
  }

  /** Whether there may be others than these and those that were seen. @param {Message[]} loaded */
  #mayHaveMore(loaded) {
    const { thread, divider } = this.#timeline;
    // Nobody counts a thread's mentions. It has the line "New" if anything was unread.
    if (thread) return divider !== null;
    // The cluster has stopped counting.
    if (this.#room?.some) return true;
    // The cluster's count leaves out a reply that was read in its thread, which this tab may not know.
    const known = new Set([...loaded, ...this.#seen.values()].filter(({ Thread }) => !Thread).map(({ ID }) => ID));
    return ((this.#isDirect ? this.#room?.unread : this.#room?.mentions) ?? 0) > known.size;
  }

  /** @param {Message[]} loaded @param {boolean} isHeld @returns {Stop | null} */
  #mentionStop(loaded, isHeld) {
    const { room, thread } = this.#timeline;
    const isHere = (/** @type {Message} */ each) => (thread ? each.Thread === thread : !each.ThreadOnly);
    const listed = this.#app.inbox.messagesIn(room).filter((each) => isHere(each) && this.#isMeant(each));
    const ids = [...listed, ...loaded].map(({ ID }) => ID).filter((id) => !this.#seen.has(id));
    if (ids.length && !this.#isDirect) return { kind: "mention", id: Math.min(...ids) };
    return isHeld ? { kind: "skipped", id: this.#isDirect && ids.length ? Math.min(...ids) : 0 } : null;
  }

  /** The sidebar counts it, and no row on screen leads to it. @param {number} first @param {number} last */
  #threadStop(first, last) {
    const { store, beside } = this.#app;
    const isAway = (root = 0) => (root < first || root > last) && root !== beside?.shown;
    const reply = !this.#timeline.thread && store.threadNews.get(store.room)?.find((/** @type {Message} */ { Thread }) => isAway(Thread));
    return reply ? /** @type {Stop} */ ({ kind: "thread", id: reply.Thread }) : null;
  }
}
