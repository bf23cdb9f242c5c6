// The text of streamed answers while they grow, and bots' hints: a status, or suggested prompts. Does not know the document.

const STATUS_MS = 120_000;
const KEPT_MAX = 200;

/** @typedef {import("../protocol.js").Message} Message */
/** @typedef {import("../protocol.js").Hint} Hint */

/** @template K, V @param {Map<K, V>} map @param {K} key @param {V} value */
function keep(map, key, value) {
  map.delete(key);
  map.set(key, value);
  for (const oldest of map.keys()) if (map.size > KEPT_MAX) map.delete(oldest);
}

const keyOf = (/** @type {Hint} */ { RoomName, Thread = 0, User }) => JSON.stringify([RoomName, Thread, User]);

export class Answers {
  /** @type {Map<number, { text: string, of?: Message, shown?: Message }>} */
  #growing = new Map();
  /** @type {Map<string, Hint>} */
  #hints = new Map();
  /** @type {Map<string, number>} */
  #timers = new Map();
  #store;

  /** @param {import("../state/store.js").Store} store @param {import("../app.js").Chat} chat */
  constructor(store, chat) {
    this.#store = store;
    chat.onFrame("answers", "Growth", ({ Growth: { ID, Text, Whole } }) => {
      keep(this.#growing, ID, { text: Whole ? Text : (this.#growing.get(ID)?.text ?? "") + Text });
      store.changed("rows");
    });
    chat.onFrame("answers", "Hint", ({ Hint }) => this.#add(Hint));
    chat.on("message", (room, message) => this.#follow(room, message));
    chat.on("edited", (room, message) => message.Streaming && this.#follow(room, message));
    store.on("owner", () => [this.#growing, this.#hints].forEach((map) => map.clear()));
  }

  /** With its present text. The same object means no change. @param {Message} message */
  shown(message) {
    const grown = message.Streaming === "open" && this.#growing.get(message.ID);
    if (!grown) return message;
    if (grown.of !== message) Object.assign(grown, { of: message, shown: { ...message, Message: grown.text } });
    return grown.shown ?? message;
  }

  /** Of a room and all its threads. @param {string} room */
  hintsIn(room) {
    return [...this.#hints.values()].filter(({ RoomName }) => RoomName === room);
  }

  /** @param {Hint} hint */
  #add(hint) {
    const key = keyOf(hint);
    keep(this.#hints, key, { ...this.#hints.get(key), ...(hint.Status !== undefined && { Loading: [] }), ...hint });
    if (hint.Status !== undefined) clearTimeout(this.#timers.get(key));
    if (hint.Status) this.#timers.set(key, setTimeout(() => this.#add({ ...hint, Status: "" }), STATUS_MS));
    else if (hint.Status === "") this.#timers.delete(key);
    this.#store.changed("rows");
  }

  /** A bot's message ends its status, and the user's own ends the prompts. @param {string} room @param {Message} message */
  #follow(room, { User, Thread = 0 }) {
    for (const { Status, Prompts, ...hint } of this.hintsIn(room)) {
      const place = { RoomName: room, Thread: hint.Thread, User: hint.User };
      if ((hint.Thread ?? 0) !== Thread) continue;
      if (Status && User === hint.User) this.#add({ ...place, Status: "" });
      if (Prompts?.length && User === this.#store.name) this.#add({ ...place, Prompts: [], Title: "" });
    }
  }
}
