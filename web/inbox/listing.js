// The inbox's items as far as they were read from the cluster, for as long as the page shows one filter.

import { conversationsOf } from "./conversations.js";

const PAGE = 100;
const PAGES_MAX = 5; // at a time

/** @typedef {import("./conversations.js").Item} Item */

export class Listing {
  /** @type {Map<number, Item>} */
  items = new Map();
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

  /** Reads the newest items again. Throws Problem. */
  async refresh() {
    const { results, next, index } = await this.#page(null);
    if (index < this.index) return;
    // More than a page has come, so the older ones no longer adjoin.
    if (!next || next > this.index) this.next = next;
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
    // A long thread must not hide the direct messages and mentions behind it.
    if (this.#onlyUnread && this.next) this.#add((await this.#page(this.next, true)).results);
  }

  /** Returns whether it is an item. @param {number} id @param {Item["Post"] | null} message Null: it was deleted. */
  amend(id, message) {
    const item = this.items.get(id);
    if (!message) this.#deleted.add(id);
    if (!message) this.items.delete(id);
    else if (item) item.Post = message;
    return Boolean(item);
  }

  /** Drops the items of rooms that the user has lost. The list may not have all rooms yet. @param {Map<string, unknown>} rooms */
  keepRooms(rooms) {
    for (const name of rooms.keys()) this.#seenRooms.add(name);
    for (const [id, { RoomName }] of this.items) if (this.#seenRooms.has(RoomName) && !rooms.has(RoomName)) this.items.delete(id);
  }

  /** @param {number | null} before @param {boolean} [collapse] */
  #page(before, collapse) {
    return this.#chat.inbox({ unread: this.#onlyUnread, limit: PAGE, before, collapse });
  }

  /** @param {Item[]} items */
  #add(items) {
    for (const item of items) if (!this.#deleted.has(item.Post.ID)) this.items.set(item.Post.ID, item);
  }
}
