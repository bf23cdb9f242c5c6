// Who is missing from the messages that the user manages. A list is fetched once, and the stream's reactions shorten it.

import { coalesced } from "../state/coalesce.js";
import { CONFIRMED } from "../text/confirmation.js";

const FRESH_MS = 5 * 60_000; // no frame tells who joins or leaves a public room

/** @typedef {import("../protocol.js").Message} Message */
/** @typedef {import("../protocol.js").MissingPeople} List */
/** @typedef {{ room: string, message: Message, copies: WeakMap<Message, Message>, answered: number, askedAt: number, list?: List, problem?: Error }} Followed */

/** The people who have confirmed a message, or voted in it. @param {Message} message */
function answeredBy({ Confirm, Poll, Reactions = [] }) {
  const answers = Confirm ? [CONFIRMED] : (Poll?.Options ?? []).map(({ Emoji }) => Emoji);
  return new Set(Reactions.flatMap(({ Emoji, Users }) => (answers.includes(Emoji) ? Users : [])));
}

export class Missing {
  #app;
  /** @type {Map<number, Followed>} By the IDs of the messages, which are all of one room. */
  #followed = new Map();
  /** @type {Set<Followed>} */
  #due = new Set();
  /** @type {WeakSet<Message>} The versions of messages whose answers were counted. */
  #counted = new WeakSet();
  #fetch = coalesced(() => this.#fetchDue());

  /** The store's topic "missing" tells of each change. @param {Pick<import("../app.js").App, "store" | "chat">} app */
  constructor(app) {
    this.#app = app;
    app.store.on("owner", () => this.#forget());
    app.chat.on("hello", () => this.#followed.forEach((followed) => followed.problem && this.refresh(followed.message)));
  }

  #forget() {
    this.#followed.clear();
    this.#due.clear();
  }

  /**
   * Notes that a message is shown. Returns a copy that is new whenever its list is, so that its row is drawn again.
   * @param {string} room @param {Message} message
   */
  follow(room, message) {
    if (this.#followed.values().next().value?.room !== room) this.#forget();
    const followed = this.of(message) ?? { room, message, copies: new WeakMap(), answered: 0, askedAt: -Infinity };
    this.#followed.set(message.ID, followed);
    // The room and the thread beside it may each have an object of their own.
    if (!followed.copies.has(message)) followed.copies.set(message, { ...message });
    if (!this.#counted.has(message) || followed.askedAt === -Infinity) {
      this.#counted.add(message);
      const answered = answeredBy(message).size;
      // The list lacks somebody who had answered when it was fetched, and has taken that back.
      if (answered < followed.answered) followed.askedAt = -Infinity;
      Object.assign(followed, { message, answered });
      queueMicrotask(() => this.#app.store.changed("missing"));
    }
    if (Date.now() - followed.askedAt > FRESH_MS) this.refresh(message);
    return followed.copies.get(message);
  }

  /** @param {Pick<Message, "ID">} message */
  of({ ID }) {
    return this.#followed.get(ID);
  }

  /** The accounts that are missing now, or undefined until that is known. @param {Message} message */
  namesOf(message) {
    const answered = answeredBy(message);
    return this.of(message)?.list?.Missing.filter((name) => !answered.has(name));
  }

  /** Fetches a message's list again. @param {Pick<Message, "ID">} message */
  async refresh(message) {
    const followed = this.of(message);
    if (!followed) return;
    followed.askedAt = Date.now();
    this.#due.add(followed);
    await this.#fetch();
  }

  // One at a time and the newest first, because a room may show many polls.
  async #fetchDue() {
    const { store, chat } = this.#app;
    for (let followed; (followed = [...this.#due].at(-1)); ) {
      this.#due.delete(followed);
      const result = await chat.missing({ room: followed.room, id: followed.message.ID }).then(
        (list) => ({ list, problem: undefined }),
        (problem) => ({ problem }),
      );
      Object.assign(followed, result, { copies: new WeakMap() });
      store.changed("rows");
      store.changed("missing");
    }
  }
}
