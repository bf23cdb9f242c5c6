// Tells the stream which rooms and people this tab shows, so that it gets no others. The node adds the joined rooms.
// Whoever draws a person asks `store.online`. Whoever shows messages announces their room as "shown".

const ROOMS_MAX = 200; // as on the server
const RECENT_MAX = 60;
const PEOPLE_MAX = 1000;
const FRAME_MAX_BYTES = 60_000;
const RESUMED_MAX_BYTES = 3000; // proxies limit the length of a URL
const GATHER_MS = 30;
const REDRAW_MS = 2000;

/** The names of those who are online. It reports each name that is asked for. @extends {Set<string>} */
class Online extends Set {
  #asked;

  /** @param {(name: string) => void} asked */
  constructor(asked) {
    super();
    this.#asked = asked;
  }

  /** @param {string} name */
  has(name) {
    if (name) this.#asked(name);
    return super.has(name);
  }
}

export class Focus {
  #store;
  #chat;
  #openRooms;
  #cachedRooms;
  /** @type {Set<string>} The room that was shown last comes last. */
  #recent = new Set();
  /** @type {Set<string>} */
  #people = new Set();
  #emptiedAt = -Infinity;
  #sent = "";
  #isDue = false;
  #takesAll = false;

  /**
   * @param {import("./store.js").Store} store
   * @param {import("../app.js").Chat} chat
   * @param {Pick<import("./session.js").Session, "openRooms" | "missed" | "cache">} session
   */
  constructor(store, chat, session) {
    this.#store = store;
    this.#chat = chat;
    this.#openRooms = () => session.openRooms;
    this.#cachedRooms = () => session.cache.names;
    store.online = new Online((name) => this.#notePerson(name));
    store.on("shown", (/** @type {string} */ room) => this.#noteRoom(room));
    for (const topic of ["rooms", "cached"]) store.on(topic, () => this.#sendSoon());
    chat.on("hello", () => {
      this.#sent = "";
      this.#send();
    });
    chat.onFrame("focus", "Missed", ({ Missed }) => session.missed(Missed.Rooms, Missed.AsOf));
  }

  /** @param {string} room */
  #noteRoom(room) {
    this.#recent.delete(room);
    this.#recent.add(room);
    if (this.#recent.size > RECENT_MAX) this.#recent.delete([...this.#recent][0]);
    this.#sendSoon();
  }

  /** @param {string} name */
  #notePerson(name) {
    if (this.#people.has(name)) return;
    this.#people.add(name);
    this.#sendSoon();
  }

  #sendSoon() {
    if (!this.#isDue) setTimeout(() => this.#send(), GATHER_MS);
    this.#isDue = true;
  }

  // The most important come first.
  #rooms() {
    const { rooms } = this.#store;
    const invited = [...rooms].filter(([, room]) => room.isInvited).map(([name]) => name);
    const others = [...[...this.#recent].reverse(), ...this.#cachedRooms()].filter((name) => !rooms.get(name)?.joined);
    return [...new Set([...this.#openRooms(), ...others, ...invited])];
  }

  #send() {
    this.#isDue = false;
    const rooms = this.#rooms();
    let left = RESUMED_MAX_BYTES;
    this.#chat.resumeWith(rooms.filter((show) => (left -= String(new URLSearchParams({ show })).length) > 0));
    const Show = { Rooms: rooms.sort(), People: [...this.#people] };
    const text = JSON.stringify(Show);
    if (text === this.#sent || this.#takesAll) return;
    const fits = Show.Rooms.length <= ROOMS_MAX && Show.People.length <= PEOPLE_MAX && new TextEncoder().encode(text).length < FRAME_MAX_BYTES;
    if (!fits) this.#shed();
    else if (this.#chat.sendFrame("Focus", { Show })) this.#sent = text;
  }

  // Those who are still on the screen are asked for again when it is drawn. If even they are too many, the tab takes all.
  #shed() {
    this.#takesAll = Date.now() - this.#emptiedAt < REDRAW_MS;
    if (this.#takesAll) return this.#chat.setFlag("focus", false);
    this.#emptiedAt = Date.now();
    this.#people.clear();
    this.#store.changed("presence");
    return this.#sendSoon();
  }
}
