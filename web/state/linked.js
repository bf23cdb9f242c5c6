// The messages that other messages link to. Each is read with the user's own rights, so a link tells a stranger nothing.
// The store's topic "linked" reports every change. Does not know the document.

const KEPT_MAX = 500;
const PARALLEL_MAX = 3;
const RETRY_MS = 5000;
const FRESH_MS = 5 * 60_000; // no frame tells that retention has removed a message

/** @typedef {import("../text/links.js").Place} Place */
/** @typedef {Place & { message: import("../protocol.js").Message | null, dueAt: number, isKnown?: boolean, movedTo?: Place }} Entry `dueAt`: from then on, it is read again. */

const keyOf = (/** @type {Place} */ { room, id }) => `${id} ${room}`;

export class LinkedMessages {
  #store;
  #chat;
  #now;
  /** @type {Map<string, Entry>} An answer counts only while the entry of its request is still here. */
  #known = new Map();
  #fetching = 0;

  /** @param {any} store @param {import("../app.js").Chat} chat */
  constructor(store, chat, now = () => Date.now()) {
    this.#store = store;
    this.#chat = chat;
    this.#now = now;
    let reader = store.account?.ID;
    store.on("account", () => {
      if (store.barred || reader !== store.account?.ID) this.#forget();
      reader = store.account?.ID;
    });
    store.on("lost", (/** @type {string} */ room) => this.#forget(room));
    store.on("rights", (/** @type {string} */ room) => this.#forget(room));
    store.on("amended", (/** @type {Place & { message: import("../protocol.js").Message }} */ change) => {
      if (!this.#known.has(keyOf(change))) return;
      this.#known.set(keyOf(change), { ...change, isKnown: true, dueAt: now() + FRESH_MS });
      store.changed("linked");
    });
    chat.on("deleted", (room, id, isMoved) => isMoved && this.#known.delete(keyOf({ room, id })) && store.changed("linked"));
    chat.on("reset", () => this.#forget());
    // A resumed stream does not repeat the loss of a room.
    chat.on("hello", () => {
      for (const entry of this.#known.values()) if (entry.dueAt !== Infinity) entry.dueAt = 0;
      store.changed("linked");
    });
  }

  /** Where the message is now, as far as that is known. @param {Place} place @returns {Place} */
  placeOf(place) {
    const { movedTo } = this.#known.get(keyOf(place)) ?? {};
    return movedTo ? this.placeOf(movedTo) : place;
  }

  /** The message, or null if there is none to show. @param {Place} place */
  get(place) {
    return this.#known.get(keyOf(this.placeOf(place)))?.message ?? null;
  }

  /** Whether the message is known to be deleted or hidden. @param {Place} place */
  isGone(place) {
    return Boolean(this.#known.get(keyOf(this.placeOf(place)))?.isKnown) && !this.get(place);
  }

  /** Reads the message unless it is known and recent. @param {Place} link */
  async want(link) {
    const place = this.placeOf(link);
    const key = keyOf(place);
    if (this.#fetching >= PARALLEL_MAX || (this.#known.get(key)?.dueAt ?? 0) > this.#now()) return;
    const entry = { ...place, message: this.get(place), dueAt: Infinity };
    this.#known.delete(key);
    this.#known.set(key, entry);
    if (this.#known.size > KEPT_MAX) this.#known.delete([...this.#known.keys()][0]);
    this.#store.changed("shown", place.room);
    this.#fetching += 1;
    try {
      const cursor = { after: place.id - 1, ...(!this.#store.ready && { consistency: /** @type {const} */ ("local") }) };
      const [message] = (await this.#chat.messages(place.room, cursor, 1)).messages;
      Object.assign(entry, { message: message?.ID === place.id ? message : null });
      const moved = entry.message ? null : await this.#chat.moved(place.room, place.id);
      Object.assign(entry, { movedTo: moved && { room: moved.RoomName, id: moved.ID }, isKnown: true, dueAt: this.#now() + FRESH_MS });
    } catch (problem) {
      if (/** @type {any} */ (problem).passing) entry.dueAt = this.#now() + RETRY_MS;
      else Object.assign(entry, { message: null, isKnown: true, dueAt: this.#now() + FRESH_MS });
    }
    this.#fetching -= 1;
    this.#store.changed("linked");
  }

  /** @param {string} [room] Without it, all rooms. */
  #forget(room) {
    for (const [key, entry] of this.#known) if (room === undefined || entry.room === room) this.#known.delete(key);
    this.#store.changed("linked");
  }
}
