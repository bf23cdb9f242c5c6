// The last messages of the rooms that this tab showed, so that they stay readable while no node answers.
// They are kept in memory only, and end with the login or the right to the room. Does not know the document.

const ROOMS_MAX = 30;
const MESSAGES_MAX = 100;

/** @typedef {import("../protocol.js").Message} Message */

export class RecentRooms {
  #store;
  /** @type {Map<string, { messages: Message[], isEnd: boolean }>} The room that was left last comes last. */
  #rooms = new Map();

  /** @param {any} store */
  constructor(store) {
    this.#store = store;
    let reader = store.account?.ID;
    store.on("account", () => {
      if (store.barred || reader !== store.account?.ID) this.clear();
      reader = store.account?.ID;
    });
    store.on("logout", () => this.clear());
    store.on("lost", (/** @type {string} */ room) => this.#rooms.delete(room));
    // A room that was lost while the stream was down is missing from the next list.
    store.on("rooms", () => {
      for (const room of this.#rooms.keys()) if (!store.rooms.has(room)) this.#rooms.delete(room);
    });
    store.on("amended", (/** @type {{ room: string, id: number, message: Message | null }} */ { room, id, message }) => {
      const kept = this.#rooms.get(room);
      if (kept) kept.messages = kept.messages.flatMap((each) => (each.ID === id ? (message ?? []) : each));
    });
  }

  // The open room is about to be left.
  keepOpenRoom() {
    const { room, window } = this.#store.timeline;
    if (!window.messages.length) return;
    this.#rooms.delete(room);
    this.#rooms.set(room, { messages: window.messages.slice(-MESSAGES_MAX), isEnd: !window.hasNewer });
    if (this.#rooms.size > ROOMS_MAX) this.#rooms.delete([...this.#rooms.keys()][0]);
  }

  /** @param {string} room @param {Message} message */
  arrive(room, message) {
    const kept = this.#rooms.get(room);
    if (!kept?.isEnd || message.ID <= (kept.messages.at(-1)?.ID ?? 0)) return;
    if (kept.messages.push(message) > MESSAGES_MAX) kept.messages.shift();
  }

  /** What is known of a room, or of one of its threads. @param {string} room @returns {Message[]} */
  messages(room, thread = 0) {
    const { timeline, rooms } = this.#store;
    /** @type {Message[]} */
    const all = thread && room === timeline.room ? timeline.window.messages : (this.#rooms.get(room)?.messages ?? []);
    const first = rooms.get(room)?.firstID ?? 0; // retention has removed those before it
    return all.filter(({ ID, Thread = ID }) => ID >= first && (!thread || Thread === thread));
  }

  clear() {
    this.#rooms.clear();
  }
}
