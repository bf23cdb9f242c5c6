// Moves rooms between sections, and sections among each other. A move shows at once, and is taken back if the cluster
// refuses it.

import { roomOf, titleOf } from "../frame/rooms.js";
import { sentences, t, tn } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { snackbar } from "../ui/snackbar.js";

/** @typedef {import("../protocol.js").Section} Section */
/** @typedef {{ room: string, section: string, starred?: boolean }} Move `section` is a name, or "" for the usual place. */

const AT_ONCE = 4; // requests

/** Returns the sections as they are after some moves. @param {Section[]} all @param {Move[]} moves */
function withMoves(all, moves) {
  const moved = new Set(moves.map(({ room }) => room));
  return all.map((each) => ({
    ...each,
    Rooms: [...each.Rooms.filter((room) => !moved.has(room)), ...moves.filter(({ section }) => section === each.Name).map(({ room }) => room)],
  }));
}

export class Moves {
  #app;
  #sections;
  #confirm;
  /** @type {Promise<unknown>} Each change waits for the one before it, so that an undo cannot overtake. */
  #last = Promise.resolve();

  /**
   * @param {Pick<import("../app.js").App, "store" | "chat" | "notice">} app @param {import("./list.js").Sections} sections
   * @param {typeof snackbar} confirm Tells of a move that has succeeded.
   */
  constructor(app, sections, confirm = snackbar) {
    this.#app = app;
    this.#sections = sections;
    this.#confirm = confirm;
  }

  /** Returns the name of a room's section, or "". @param {string} room */
  sectionOf(room) {
    return this.#sections.all.find(({ Rooms }) => Rooms.includes(room))?.Name ?? "";
  }

  /** Moves rooms, and offers to undo that. They lose their stars, which would keep them in "Starred". @param {Move[]} moves */
  async moveRooms(moves, isUndo = false) {
    const { store, chat, notice } = this.#app;
    const back = moves.map(({ room }) => ({ room, section: this.sectionOf(room), starred: roomOf(store, room).starred }));
    const waiting = [...moves];
    /** @type {unknown[]} */
    const problems = [];
    const send = async (/** @type {() => boolean} */ isWanted) => {
      for (let move; !problems.length && isWanted() && (move = waiting.shift()); ) {
        const { room, section, starred = false } = move;
        const star = starred !== roomOf(store, room).starred && { Starred: starred };
        await chat.setMyRoom(room, { Section: section, ...star }).catch((problem) => problems.push(problem));
      }
    };
    const sendAll = (/** @type {() => boolean} */ isWanted) => Promise.all(Array.from({ length: AT_ONCE }, () => send(isWanted)));
    if (!moves.length || !(await this.#change((all) => withMoves(all, moves), sendAll))) return;
    const failed = problems.length + waiting.length;
    if (failed) return notice(sentences(tn("{count} room was not moved.", "{count} rooms were not moved.", failed), errorText(problems[0])));
    if (isUndo) return;
    const done = moves.length > 1
      ? tn("Moved {count} room.", "Moved {count} rooms.", moves.length)
      : /* Translators: a room or a section, in the sidebar */ t("Moved {name}.", { name: titleOf(store, moves[0].room) });
    const account = store.account?.ID;
    this.#confirm(done, { label: t("Undo"), run: () => account === store.account?.ID && this.moveRooms(back, true) });
  }

  /** @param {number} id @param {number} to The number of sections that will be above it. */
  async moveSection(id, to) {
    const { chat, notice } = this.#app;
    const section = this.#sections.all.find(({ ID }) => ID === id);
    const ids = this.#sections.all.map(({ ID }) => ID).filter((other) => other !== id);
    if (!section) return;
    ids.splice(to, 0, id);
    const place = (/** @type {Section} */ { ID }) => (ids.includes(ID) ? ids.indexOf(ID) : ids.length);
    try {
      const isDone = await this.#change((all) => [...all].sort((a, b) => place(a) - place(b)), () => chat.orderSections(ids));
      if (isDone) this.#confirm(t("Moved {name}.", { name: section.Name }));
    } catch (problem) {
      notice(errorText(problem));
    }
  }

  /**
   * Shows a change until it is sent and read back. Resolves to false if the account has changed meanwhile.
   * @param {(all: Section[]) => Section[]} change @param {(isWanted: () => boolean) => Promise<unknown>} send
   */
  async #change(change, send) {
    const [{ store }, { pending }] = [this.#app, this.#sections];
    const isWanted = () => pending.has(change);
    pending.add(change);
    store.changed("sidebar");
    const sent = this.#last.then(() => isWanted() && send(isWanted));
    this.#last = sent.catch(() => {});
    try {
      await sent;
      await this.#sections.read();
      return isWanted();
    } finally {
      pending.delete(change);
      store.changed("sidebar");
    }
  }
}
