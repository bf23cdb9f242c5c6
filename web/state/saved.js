// Which messages of the open room the account has saved, and saving them. Does not know the document.
// The store's topic "saved" tells of each change ({ room, id, on }), and without details that the IDs were read anew.

import { coalesced } from "./coalesce.js";

const RETRY_MS = 2000;

/** @typedef {{ room: string, id: number, on: boolean }} Change */

export class Saved {
  #store;
  #chat;
  #conversation;
  /** @type {Set<number>} */
  #ids = new Set();
  /** @type {Change[] | null} Changes that came while the IDs were being read. */
  #meanwhile = null;
  #turn = 0; // rises with each room and account, which makes an answer under way stale
  #isAsked = false; // in this turn
  #frames = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #retry;
  #load = coalesced(() => this.#read());

  /**
   * @param {import("./store.js").Store} store
   * @param {import("../app.js").Chat} chat
   * @param {import("./conversation.js").Conversation} conversation
   */
  constructor(store, chat, conversation) {
    this.#store = store;
    this.#chat = chat;
    this.#conversation = conversation;
    let account = store.account?.ID;
    store.on("account", () => {
      if (account !== store.account?.ID) this.#startOver();
      account = store.account?.ID;
    });
    store.on("room", () => this.#startOver());
    store.on("rights", (/** @type {string} */ room) => room === store.room && this.#load());
    // Behind a proxy without WebSockets, no Hello comes.
    store.on("connection", () => store.connection.name === "waiting" && !this.#isAsked && this.#load());
    // A resumed stream does not repeat saves.
    chat.on("hello", this.#load);
    chat.on("reset", this.#load);
    chat.onFrame("saved", "Saved", ({ Saved: { RoomName: room, ID: id, On: on } }) => {
      this.#frames += 1;
      this.#apply({ room, id, on });
    });
  }

  /** @param {number} id */
  has(id) {
    return this.#ids.has(id);
  }

  /**
   * @param {string} room
   * @param {number} id
   * @param {boolean} on
   * @returns {Promise<string>} Empty on success, else the reason.
   */
  async set(room, id, on) {
    const [frames, account] = [this.#frames, this.#store.account?.ID];
    const why = await this.#conversation.save(room, id, on);
    // A stream that has spoken meanwhile may know of a later change from another device.
    if (!why && frames === this.#frames && account === this.#store.account?.ID) this.#apply({ room, id, on });
    return why;
  }

  /** @param {Change} change */
  #apply(change) {
    this.#meanwhile?.push(change);
    this.#note(change);
    this.#store.changed("saved", change);
  }

  /** @param {Change} change */
  #note({ room, id, on }) {
    if (room !== this.#store.room) return;
    if (on) this.#ids.add(id);
    else this.#ids.delete(id);
  }

  #startOver() {
    this.#turn += 1;
    this.#isAsked = false;
    this.#ids.clear();
    this.#store.changed("saved");
    // Hello is about to come, and what is read before it would have to be read again.
    if (this.#store.connection.name !== "connecting") this.#load();
  }

  async #read() {
    const [turn, { room, account }] = [this.#turn, this.#store];
    clearTimeout(this.#retry);
    if (!room || !account) return;
    this.#isAsked = true;
    this.#meanwhile = [];
    const ids = await this.#chat.savedIn(room).catch((problem) => {
      // Other refusals leave nothing to mark: the room has no message yet.
      if (problem.passing) this.#retry = setTimeout(this.#load, RETRY_MS);
      return null;
    });
    const changes = this.#meanwhile;
    this.#meanwhile = null;
    if (!ids || turn !== this.#turn) return;
    this.#ids = new Set(ids);
    for (const change of changes) this.#note(change);
    this.#store.changed("saved");
  }
}
