// The inbox's list of the unread rooms. It reads on by itself while the user clears it.

import { isMuted, roomOf, titleOf } from "../frame/rooms.js";
import { coalesced } from "../state/coalesce.js";
import { t, tn } from "../text/i18n.js";
import { soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { RoomCard } from "./room-card.js";
import { UnreadRooms } from "./unread-rooms.js";

const AHEAD_MIN = 10; // rooms; with fewer, the next page is read
const PAUSE_MS = 1000; // between looks for new messages, however fast they come

/** @typedef {import("./unread-rooms.js").Summary} Summary */

export class RoomList {
  label = t("Unread rooms");
  moreLabel = t("Show more rooms");
  isLoaded = false;
  #app;
  #frame;
  /** @type {UnreadRooms | null} Null while the list is hidden. */
  #rooms = null;
  /** @type {Map<Summary, RoomCard>} */
  #cards = new Map();
  /** @type {Promise<void> | null} */
  #reading = null;
  #hasFailed = false;
  #mayLackRooms = false; // Something has happened since the first page was read.
  #lookAgain = coalesced(async () => {
    if (!this.#isUsedUp) return;
    await this.more();
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  });

  /** @param {import("../app.js").App} app @param {import("./page.js").Frame} frame */
  constructor(app, frame) {
    const { store, chat } = (this.#app = app);
    this.#frame = frame;
    const updateSoon = soon(() => this.#update());
    const doubt = (/** @type {string} */ name) => {
      const room = roomOf(store, name);
      if (!this.#rooms || room.direct || !room.joined || isMuted(room)) return;
      this.#mayLackRooms = true;
      updateSoon();
    };
    chat.on("message", doubt);
    chat.on("myroom", ({ Name, ReadID, LastID }) => ReadID < LastID && doubt(Name));
    chat.on("hello", () => this.#rooms && this.#hasFailed && this.more());
    for (const topic of ["rooms", "people"]) store.on(topic, () => this.#rooms && updateSoon());
    store.on("amended", (/** @type {{ room: string, id: number, message: import("../protocol.js").Message | null }} */ { room, id, message }) => {
      this.#rooms?.amend(room, id, message);
    });
    store.on("expired", (/** @type {string} */ room) => this.#rooms?.expire(room, store.rooms.get(room).expiredID));
    store.on("lost", (/** @type {string} */ room) => this.#rooms?.lose(room));
  }

  get rows() {
    return [...this.#cards.values()];
  }

  get hasMore() {
    return Boolean(this.#rooms?.next);
  }

  /** Whether the list is empty only because it has not been read again. */
  get #isUsedUp() {
    return this.isLoaded && this.#mayLackRooms && !this.#hasFailed && !this.#cards.size && !this.hasMore && !this.#rooms?.hasPending;
  }

  enter() {
    this.#rooms = new UnreadRooms(this.#app, () => this.#update());
    return this.more();
  }

  leave() {
    for (const card of this.#cards.values()) card.destroy();
    this.#cards = new Map();
    [this.#rooms, this.#reading, this.isLoaded, this.#hasFailed] = [null, null, false, false];
  }

  more() {
    return (this.#reading ??= this.#read());
  }

  async #read() {
    const rooms = /** @type {UnreadRooms} */ (this.#rooms);
    this.#mayLackRooms &&= this.hasMore;
    const problem = await rooms.read().catch((failure) => failure);
    if (rooms !== this.#rooms) return;
    if (problem || this.#hasFailed) this.#frame.report(problem);
    [this.#reading, this.#hasFailed] = [null, Boolean(problem)];
    this.isLoaded ||= !problem;
    this.#update();
  }

  #update() {
    if (!this.#rooms) return;
    const before = this.#cards;
    this.#cards = new Map(this.#rooms.unread.map((each) => [each, before.get(each) ?? new RoomCard(this.#app, each, this.#frame)]));
    for (const [summary, card] of before) if (!this.#cards.has(summary)) card.destroy();
    for (const card of this.#cards.values()) card.draw();
    this.#frame.draw();
    if (this.hasMore && this.#cards.size < AHEAD_MIN && !this.#hasFailed) this.more();
    else if (this.#isUsedUp) this.#lookAgain();
  }

  /** @param {RoomCard} card */
  done({ summary, key }) {
    const { store } = this.#app;
    const room = titleOf(store, summary.room);
    const hasNewer = roomOf(store, summary.room).lastID > summary.shown.UpTo;
    const text = hasNewer ? t("{room} was marked as read. Its newer messages stay unread.", { room }) : t("{room} was marked as read.", { room });
    return this.#frame.take(Promise.resolve({ text, ...this.#clear(summary) }), key);
  }

  /** @param {Summary} summary */
  #clear(summary) {
    this.#mayLackRooms ||= roomOf(this.#app.store, summary.room).lastID > summary.shown.UpTo;
    const [rooms, { confirmed, undo }] = [this.#rooms, summary.clear()];
    // A list that was read after this step lacks the room.
    const readAnew = () => {
      if (!this.#rooms || this.#rooms === rooms) return;
      this.leave();
      this.enter();
    };
    return { confirmed, undo: () => undo().then(readAnew) };
  }

  undone() {
    this.#update();
  }

  markAllRead() {
    const finish = async () => {
      const steps = [...this.#cards.keys()].map((summary) => this.#clear(summary));
      const results = await Promise.allSettled(steps.map(({ confirmed }) => confirmed));
      const cleared = steps.filter((step, n) => results[n].status === "fulfilled");
      const failure = results.find((result) => result.status === "rejected");
      if (failure) this.#frame.report(failure.reason);
      const text = tn("{count} room was marked as read.", "{count} rooms were marked as read.", cleared.length);
      return cleared.length ? { text, undo: () => Promise.all(cleared.map(({ undo }) => undo())) } : undefined;
    };
    return this.#frame.take(finish());
  }

  emptyView() {
    return html`<div class="empty">
      <span class="emblem">${icon("check")}</span>
      <h2>${t("No unread rooms")}</h2>
      <p>${t("Rooms with new messages appear here, with their busiest threads. Muted rooms do not.")}</p>
    </div>`;
  }
}
