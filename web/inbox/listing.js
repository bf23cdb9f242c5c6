// The inbox's items as far as they were read from the cluster, for as long as the page shows one filter.

import { conversationsOf } from "./conversations.js";

const PAGE = 100;
const PAGES_MAX = 5; // at a time

/** @typedef {import("./conversations.js").Item} Item */

export class Listing {
  /** @type {Map<number, Item>} */
  items = new Map();
  /** @type {Map<number, Item["Post"]>} The first messages of the items' threads, by their IDs. */
  questions = new Map();
  /** @type {number | null} Where older items begin. */
  next = null;
  index = 0; // of the log, when the newest items were read; 0: never
  /** @type {Set<number>} An answer that is under way may still have them. */
  #deleted = new Set();
  /** @type {Set<string>} */
  #seenRooms = new Set();
  #chat;
  #onlyUnread;

  /** @param {import("../app.js").Chat} chat @param {boolean} onlyUnread */
  constructor(chat, onlyUnread) {
    this.#chat = chat;
    this.#onlyUnread = onlyUnread;
  }

  /** Takes what the tab knows, until the cluster has answered. @param {Item[]} items */
  standIn(items) {
    if (!this.index) this.#add(items);
  }

  /** Reads the newest items, and the older ones as `extend` does. Throws Problem. @param {number} count */
  async reread(count) {
    await this.refresh(true);
    await this.extend(count);
  }

  /** Reads the newest items again. Throws Problem. @param {boolean} [startsOver] `extend` then goes on right behind them. */
  async refresh(startsOver = false) {
    const { results, next, index } = await this.#page(null);
    if (index < this.index) return;
    // More than a page has come, so the older ones no longer adjoin.
    if (startsOver || !next || next > this.index) this.next = next;
    this.index = index;
    for (const [id, item] of this.items) {
      if (id < (next ?? 0)) continue;
      // It was read. The user may still be answering it.
      if (this.#onlyUnread) item.Read = true;
      else this.items.delete(id);
    }
    this.#add(results);
  }

  /**
   * Reads older items until there are that many conversations. Unread ones are all wanted, as "Done" covers them.
   * Throws Problem.
   * @param {number} count
   */
  async extend(count) {
    const isEnough = () => !this.#onlyUnread && conversationsOf(this.items.values()).length >= count;
    for (let pages = 0; pages < PAGES_MAX && this.next && !isEnough(); pages++) {
      const { results, next } = await this.#page(this.next);
      this.#add(results);
      this.next = next;
    }
    if (!this.#onlyUnread || !this.next) return;
    // A long thread must not hide the other conversations behind it, and nothing may hide what asks the user in person.
    this.#add((await this.#page(this.next, { collapse: true })).results);
    for (let pages = 0, before = /** @type {number | null} */ (this.next); pages < PAGES_MAX && before; pages++) {
      const { results, next } = await this.#page(before, { collapse: true, personal: true });
      this.#add(results);
      before = next;
    }
  }

  /** Returns whether it is an item or a question. @param {number} id @param {Item["Post"] | null} message Null: it was deleted. */
  amend(id, message) {
    const [item, isQuestion] = [this.items.get(id), this.questions.delete(id)];
    if (isQuestion && message) this.questions.set(id, message);
    if (!message) this.#deleted.add(id);
    if (!message) this.items.delete(id);
    else if (item) item.Post = message;
    return isQuestion || Boolean(item);
  }

  /** Drops the items of rooms that the user has lost. The list may not have all rooms yet. @param {Map<string, unknown>} rooms */
  keepRooms(rooms) {
    for (const name of rooms.keys()) this.#seenRooms.add(name);
    for (const [id, { RoomName }] of this.items) if (this.#seenRooms.has(RoomName) && !rooms.has(RoomName)) this.items.delete(id);
  }

  /** @param {number | null} before @param {{ collapse?: boolean, personal?: boolean }} [filters] */
  #page(before, filters) {
    return this.#chat.inbox({ unread: this.#onlyUnread, questions: true, limit: PAGE, before, ...filters });
  }

  /** @param {Item[]} items */
  #add(items) {
    // Only a thread's newest item has the question, unless that is gone.
    for (const { Post } of items) this.questions.delete(Post.Thread ?? 0);
    for (const item of items) {
      if (!this.#deleted.has(item.Post.ID)) this.items.set(item.Post.ID, item);
      if (item.Question && !this.#deleted.has(item.Question.ID)) this.questions.set(item.Question.ID, item.Question);
    }
  }
}
