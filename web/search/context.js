// The message before and the one after each search result. Does not know the document.

import { coalesced } from "../state/coalesce.js";

/** @typedef {import("../protocol.js").Message} Message */
/** @typedef {import("../protocol.js").Found} Found */

const AROUND = 5; // messages, because the nearest may be replies that only their threads show
const AT_ONCE = 3; // requests, which leaves the browser connections for the next search

export class Context {
  #chat;
  #changed;
  /** @type {Map<number, (Message | undefined)[] | null>} Each result's neighbours by its ID, or null while they load. */
  #around = new Map();
  /** @type {Found[]} */
  #waiting = [];

  /** @param {import("../app.js").Chat} chat @param {() => void} changed */
  constructor(chat, changed) {
    this.#chat = chat;
    this.#changed = changed;
  }

  /** Returns the messages before and after a result, or null while they are not known. @param {number} id */
  of(id) {
    return this.#around.get(id) ?? null;
  }

  /** @param {Found} result */
  request(result) {
    if (this.#around.has(result.Post.ID)) return;
    this.#around.set(result.Post.ID, null);
    this.#waiting.push(result);
    this.#work();
  }

  clear() {
    [this.#around, this.#waiting] = [new Map(), []];
  }

  /** Replaces a neighbour that was edited. Without `message`, removes one that was deleted. @param {number} id @param {Message} [message] */
  amend(id, message) {
    for (const pair of this.#around.values()) {
      const at = pair?.findIndex((each) => each?.ID === id) ?? -1;
      if (pair && at >= 0) pair[at] = message;
    }
    this.#changed();
  }

  #work = coalesced(async () => {
    while (this.#waiting.length) await Promise.all(this.#waiting.splice(0, AT_ONCE).map((result) => this.#load(result)));
  });

  /** @param {Found} result */
  async #load({ RoomName, Post: { ID, Thread, ThreadOnly } }) {
    const around = this.#around;
    // A result is still of use without its context.
    const page = await this.#chat.messages(RoomName, { around: ID, ...(ThreadOnly && { thread: Thread }) }, AROUND).catch(() => null);
    const shown = page?.messages.filter((each) => ThreadOnly || !each.ThreadOnly) ?? [];
    around.set(ID, [shown.findLast((each) => each.ID < ID), shown.find((each) => each.ID > ID)]);
    this.#changed();
  }
}
