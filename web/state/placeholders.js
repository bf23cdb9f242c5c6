// Keeps a timeline's placeholders up to date. A placeholder stands for a thread's first message that is gone, and has
// `Gone` instead of an author and a text. No frame brings one, so what cannot be derived here is read again.

import { coalesced } from "./coalesce.js";

const PAUSE_MS = 500; // a purge deletes many messages in a row

/** @typedef {import("../protocol.js").Message} Message */

/** What remains of a deleted message, if anything. @param {Message | null | undefined} message */
export function placeholderOf(message) {
  if (!message?.Replies) return null;
  const { ID, PostedAt, Gone = "deleted", Replies, LastReplyID } = message;
  return { ID, PostedAt, User: "", Message: "", Gone, Replies, LastReplyID };
}

export class Placeholders {
  #timeline;
  #cleanups;
  #readAgain = coalesced(async () => {
    if (this.#timeline.room) await this.#timeline.history.missed(Infinity);
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  });

  /** @param {any} timeline A `Timeline`. @param {import("./store.js").Store} store */
  constructor(timeline, store) {
    this.#timeline = timeline;
    this.#cleanups = [
      // A deletion does not name its thread.
      store.on("amended", (/** @type {{ room: string, message: object | null }} */ { room, message }) => {
        if (message || room !== timeline.room) return;
        if (timeline.window.messages.some((/** @type {Message} */ { Gone }) => Gone)) this.#readAgain();
      }),
      store.on("expired", (/** @type {string} */ room) => {
        const { first } = timeline.window;
        if (room === timeline.room && first && first <= store.rooms.get(room).expiredID) this.#readAgain();
      }),
    ];
  }

  /** A message has come live. @param {{ ID: number, Thread?: number, isProvisional?: boolean }} message */
  arrive({ ID, Thread, isProvisional }) {
    if (!Thread || isProvisional) return;
    const { window } = this.#timeline;
    // Its first message was deleted a moment before, when it had no replies.
    if (window.find(Thread) === null && (Thread > window.first || !window.hasOlder)) this.#readAgain();
    else if (window.countReply(Thread, ID)) this.#timeline.changed();
  }

  close() {
    for (const cleanup of this.#cleanups) cleanup();
  }
}
