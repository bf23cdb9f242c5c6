// The unread rooms as far as they were read from the cluster, and their clearing. Does not know the document.
//
// A room's summary stays as it was read, so that "Done" covers exactly what the user had before their eyes. What comes
// later is read as a new summary once the list is empty.

import { isMuted } from "../frame/rooms.js";

const PAGE = 20;
const RETRY_MS = 1000;
const RETRIES_MAX = 15; // enough for an election, and for the page to move to another node

/**
 * @typedef {import("../protocol.js").Message} Message
 * @typedef {Pick<import("../app.js").App, "store" | "chat" | "session" | "inbox">} App
 * @typedef {Omit<import("../protocol.js").ActiveThread, "LastReply"> & { LastReply?: Message }} Thread
 * @typedef {Omit<import("../protocol.js").UnreadRoom, "Threads"> & { Threads: Thread[] }} Shown
 */

/**
 * Repeats a request while it fails for a passing reason, but never for another login or for the IDs of another epoch.
 * @template Answer @param {App} app @param {() => Promise<Answer>} send
 */
async function patiently({ store, chat }, send) {
  const [account, epoch] = [store.account?.ID, chat.epoch];
  for (let retries = 0; ; retries++) {
    try {
      return await send();
    } catch (problem) {
      if (!(/** @type {{ passing?: boolean }} */ (problem).passing) || retries === RETRIES_MAX) throw problem;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      if (account !== store.account?.ID || epoch !== chat.epoch) throw problem;
    }
  }
}

export class Summary {
  /** @type {"read" | "unread" | null} The mark that is on its way to the cluster. */
  pending = null;
  shown;
  #app;
  #changed;
  #turn = 0;
  /** @type {{ readID?: number, doneID?: number }} The room's record before it was cleared. */
  #marksBefore = {};
  /** @type {Promise<unknown>} */
  #sent = Promise.resolve();

  /** @param {App} app @param {Shown} shown @param {() => void} changed */
  constructor(app, shown, changed) {
    this.#app = app;
    this.shown = shown;
    this.#changed = changed;
  }

  get room() {
    return this.shown.RoomName;
  }

  /** False too once another device has read, muted or left the room. */
  get isUnread() {
    const room = this.#app.store.rooms.get(this.room);
    if (this.pending || !room) return this.pending !== "read";
    return room.readID < this.shown.UpTo && !isMuted(room) && room.joined;
  }

  /** Replaces each message with what `revised` returns. Null drops it. @param {(message: Message) => Message | null} revised */
  revise(revised) {
    const list = (/** @type {Message[]} */ messages) => messages.flatMap((each) => revised(each) ?? []);
    const one = (/** @type {Message | undefined} */ message) => (message && revised(message)) ?? undefined;
    const { Personal, Latest, Threads } = this.shown;
    const threads = Threads.map((each) => ({ ...each, Question: one(each.Question), LastReply: one(each.LastReply) }));
    this.shown = { ...this.shown, Personal: list(Personal), Latest: list(Latest), Threads: threads };
  }

  /** Marks the room as read, as far as the summary covers it. `confirmed` and `undo` reject with a Problem. */
  clear() {
    const [{ store, chat, inbox }, { room }] = [this.#app, this];
    // Another device may have read some of it meanwhile. During an undo, the record still has the mark that is being undone.
    if (!this.pending) this.#marksBefore = { ...store.rooms.get(room) };
    const { readID = 0, doneID = 0 } = this.#marksBefore;
    const [ReadID, DoneID] = [Math.max(readID, this.shown.ReadID), Math.max(doneID, this.shown.DoneID)];
    const confirmed = this.#mark("read", () => chat.setMyRoom(room, { ReadID: this.shown.UpTo }));
    const undo = async () => {
      await this.#mark("unread", () => chat.setMyRoom(room, { ReadID }, { back: true }));
      // Marking as unread has also brought back the mentions that were done in the inbox.
      if (DoneID > ReadID) await patiently(this.#app, () => inbox.markDone(room, DoneID));
    };
    return { confirmed, undo };
  }

  /**
   * Shows a mark at once. It is sent after the one before, which it could otherwise overtake.
   * @param {"read" | "unread"} pending @param {() => Promise<{ room: unknown, index: number }>} send
   */
  async #mark(pending, send) {
    const turn = ++this.#turn;
    const sent = this.#sent.then(() => patiently(this.#app, send));
    this.#sent = sent.catch(() => {});
    this.pending = pending;
    this.#changed();
    try {
      const { room, index } = await sent;
      this.#app.session.recordChanged(room, index);
    } finally {
      if (turn === this.#turn) this.pending = null;
      this.#changed();
    }
  }
}

export class UnreadRooms {
  /** @type {number | null} Where the next page begins. */
  next = null;
  /** @type {Summary[]} The cleared ones stay, for an undo. */
  #summaries = [];
  /** @type {Map<number, Message | null>} Edits and deletions that an answer under way may lack. */
  #amended = new Map();
  /** @type {Set<string>} The same for rooms that the user has lost. */
  #lost = new Set();
  #app;
  #changed;

  /** @param {App} app @param {() => void} changed */
  constructor(app, changed) {
    this.#app = app;
    this.#changed = changed;
  }

  /** One for each room. An older summary that an undo has brought back hides a newer one. */
  get unread() {
    const rooms = new Set();
    return this.#summaries.filter(({ room, isUnread }) => isUnread && !rooms.has(room) && rooms.add(room));
  }

  get hasPending() {
    return this.#summaries.some(({ pending }) => pending);
  }

  /** Reads the next page, or the first one after the last. One call at a time. Throws Problem. */
  async read() {
    this.#amended.clear();
    this.#lost.clear();
    const { results, next } = await this.#app.chat.unreadRooms({ limit: PAGE, before: this.next });
    this.next = next;
    const taken = new Set(this.#summaries.filter(({ isUnread, pending }) => isUnread || pending).map(({ room }) => room));
    for (const shown of results.filter(({ RoomName }) => !taken.has(RoomName) && !this.#lost.has(RoomName))) {
      const summary = new Summary(this.#app, shown, this.#changed);
      summary.revise((message) => (this.#amended.has(message.ID) ? this.#amended.get(message.ID) ?? null : message));
      this.#summaries.push(summary);
    }
  }

  /** @param {string} room @param {number} id @param {Message | null} message Null: it was deleted. */
  amend(room, id, message) {
    this.#amended.set(id, message);
    this.#revise(room, (each) => (each.ID === id ? message : each));
  }

  /** Drops a room's messages up to an ID. @param {string} room @param {number} id */
  expire(room, id) {
    this.#revise(room, (each) => (each.ID > id ? each : null));
  }

  /** @param {string} room */
  lose(room) {
    this.#lost.add(room);
    this.#summaries = this.#summaries.filter((summary) => summary.room !== room);
    this.#changed();
  }

  /** @param {string} room @param {(message: Message) => Message | null} revised */
  #revise(room, revised) {
    for (const summary of this.#summaries) if (summary.room === room) summary.revise(revised);
    this.#changed();
  }
}
