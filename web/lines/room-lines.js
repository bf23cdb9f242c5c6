// The lines of the rooms that this tab has shown, read as far back as their messages. No DOM.

const PAGE = 200;
const ROOMS_MAX = 50;

/**
 * @typedef {import("../protocol.js").Line} Line
 * @typedef {{ version: number, lines: Line[], isWhole: boolean }} Known `lines`: oldest first.
 */

export class RoomLines {
  /** @type {Map<string, Known>} */
  #known = new Map();
  /** @type {Map<string, object>} The rooms that are being read, or that failed and wait for the next connection. */
  #reading = new Map();
  #app;

  /** @param {Pick<import("../app.js").App, "store" | "chat">} app */
  constructor(app) {
    const { store, chat } = (this.#app = app);
    const forget = () => [this.#known, this.#reading].forEach((each) => each.clear());
    store.on("owner", forget);
    chat.on("reset", forget);
    // A line may name the room that was lost.
    store.on("lost", () => (forget(), store.changed("rows")));
    chat.on("hello", () => this.#reading.size && (this.#reading.clear(), store.changed("rows")));
  }

  /** Returns what is known, and reads the rest down to the ID `from`. @param {string} room @param {number} from */
  of(room, from) {
    const known = this.#known.get(room);
    const version = this.#app.store.rooms.get(room)?.linesVersion ?? 0;
    /** @type {Known} */
    const current = known && known.version === version ? known : { version, lines: [], isWhole: false };
    const isEnough = current.isWhole || current.lines[0]?.ID < from;
    if (version && !isEnough && !this.#reading.has(room)) this.#read(room, current, from);
    return known?.lines ?? [];
  }

  /** @param {string} room @param {Known} known @param {number} from */
  async #read(room, { version, lines }, from) {
    const { store, chat } = this.#app;
    const turn = {};
    this.#reading.set(room, turn);
    let isWhole;
    do {
      const page = await chat.lines(room, { limit: PAGE, before: lines[0]?.ID }).catch(() => null);
      if (!page || this.#reading.get(room) !== turn) return;
      [lines, isWhole] = [[...page.toReversed(), ...lines], page.length < PAGE];
    } while (!isWhole && lines[0].ID >= from);
    this.#reading.delete(room);
    this.#known.delete(room);
    this.#known.set(room, { version, lines, isWhole });
    if (this.#known.size > ROOMS_MAX) this.#known.delete([...this.#known.keys()][0]);
    store.changed("rows");
  }
}
