// The inbox's list of direct messages, mentions, keywords and replies in followed threads, as conversations.

import { isMuted } from "../frame/rooms.js";
import { coalesced } from "../state/coalesce.js";
import { t, tn } from "../text/i18n.js";
import { soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { Card } from "./card.js";
import { conversationsOf } from "./conversations.js";
import { finishAll } from "./finishing.js";
import { Listing } from "./listing.js";
import { byUrgency } from "./ranks.js";

const STEP = 25; // conversations
const UNREAD_STEP = 100; // Their items are loaded anyway.
const OPEN_MAX = 3; // So few conversations fit on a screen, and so begin open.
const PAUSE_MS = 1000; // between requests, however fast messages come
const PATIENCE_MS = 2000; // then the items that the tab knows stand in

/** @typedef {import("./conversations.js").Item} Item */

export class ConversationList {
  label = t("Conversations");
  moreLabel = t("Show more conversations");
  isLoaded = false;
  #app;
  #frame;
  /** @type {Listing | null} Null while the list is hidden. */
  #listing = null;
  /** @type {Map<string, Card>} From top to bottom. A card keeps its place, because somebody may be typing in it. */
  #cards = new Map();
  #limit = 0;
  #waitingCount = 0; // conversations without a card
  #onlyUnread = true;
  #hasFailed = false;
  #wantsOlder = false; // An undo may have brought back items beyond the first page.
  #refresh = coalesced(async () => {
    const wantsOlder = this.#wantsOlder;
    this.#wantsOlder = false;
    if (this.isLoaded) await this.#read((listing) => (wantsOlder ? listing.reread(this.#limit) : listing.refresh()));
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  });
  /** @type {import("./card.js").Host} */
  #host = {
    isUnread: ({ Read, RoomName, Post }) => !Read && !this.#app.threads.isRead(RoomName, Post),
    isComplete: () => {
      const { index, next } = this.#listing ?? {};
      if (index === 0) return !this.#app.inbox.mayHaveBefore(0);
      return !next || (!this.#onlyUnread && !this.#app.inbox.mayHaveBefore(next));
    },
    questionOf: (thread) => this.#listing?.questions.get(thread),
    done: (card) => this.#frame.done(card),
    answered: (card, last) => this.#frame.take(card.finish(last).then((note) => note.undo && note), card.key),
    say: (text) => this.#frame.take(Promise.resolve({ text })),
  };

  /** @param {import("../app.js").App} app @param {import("./page.js").Frame} frame */
  constructor(app, frame) {
    const { store, chat } = (this.#app = app);
    this.#frame = frame;
    const updateSoon = soon(() => this.#listing && this.#update());
    store.on("inbox", () => this.#listing && this.#refresh());
    chat.on("hello", () => this.#listing?.index === 0 && this.#hasFailed && (this.isLoaded ? this.#refresh() : this.#load()));
    for (const topic of ["rooms", "threads", "people", "presence", "linked"]) store.on(topic, () => this.#listing && updateSoon());
    store.on("amended", (/** @type {{ id: number, message: Item["Post"] | null }} */ { id, message }) => {
      if (this.#listing?.amend(id, message)) this.#update();
    });
  }

  get rows() {
    return [...this.#cards.values()];
  }

  get hasMore() {
    return this.isLoaded && Boolean(this.#waitingCount || this.#listing?.next);
  }

  /** @param {import("./page.js").View} view */
  enter(view) {
    this.#onlyUnread = view !== "all";
    return this.#load();
  }

  leave() {
    for (const card of this.#cards.values()) card.destroy();
    this.#cards = new Map();
    [this.#listing, this.isLoaded, this.#hasFailed] = [null, false, false];
  }

  async #load() {
    const { chat, inbox } = this.#app;
    this.leave();
    const entered = new Listing(chat, this.#onlyUnread);
    [this.#listing, this.#limit] = [entered, this.#step];
    const timer = setTimeout(() => entered === this.#listing && this.#standIn(), PATIENCE_MS);
    await this.#read((listing) => listing.reread(STEP));
    clearTimeout(timer);
    if (inbox.hasAfter(this.#listing?.index ?? Infinity)) this.#refresh();
  }

  get #step() {
    return this.#onlyUnread ? UNREAD_STEP : STEP;
  }

  /** @param {(listing: Listing) => Promise<void>} read */
  async #read(read) {
    const listing = /** @type {Listing} */ (this.#listing);
    const problem = await read(listing).catch((failure) => failure);
    if (listing !== this.#listing) return;
    if (problem || this.#hasFailed) this.#frame.report(problem);
    [this.isLoaded, this.#hasFailed] = [listing.index > 0, Boolean(problem)];
    if (this.isLoaded) this.#update();
    else this.#standIn();
  }

  /** Shows the unread items that the sidebar counts, while no server answers. */
  #standIn() {
    const [listing, { inbox, store }] = [/** @type {Listing} */ (this.#listing), this.#app];
    // Only a server tells a group's mention from one's own.
    listing.standIn(inbox.known.map((item) => ({ ...item, Personal: item.Reason === "direct" || item.Post.Mentions?.includes(store.name) })));
    this.isLoaded ||= listing.items.size > 0;
    this.#update();
  }

  /** @param {Card} [finished] */
  #update(finished) {
    const [before, { store }] = [this.#cards, this.#app];
    this.#listing?.keepRooms(store.rooms);
    const isInUse = (/** @type {Card | undefined} */ card) => card !== finished && (card?.isAnswered || card?.root.matches(":focus-within"));
    const all = conversationsOf(this.isLoaded && this.#listing ? this.#listing.items.values() : []);
    const listed = (this.#onlyUnread ? byUrgency(all, store.name, this.#host.isUnread) : all)
      .filter(({ key, items }) => !this.#onlyUnread || items.some(this.#host.isUnread) || isInUse(before.get(key)));
    const shown = listed.filter(({ key }, n) => n < this.#limit || before.has(key));
    const cards = new Map(shown.map((each) => [each.key, before.get(each.key) ?? new Card(this.#app, each, this.#host, listed.length <= OPEN_MAX)]));
    for (const conversation of shown) before.get(conversation.key)?.update(conversation);
    for (const [key, card] of before) if (!cards.has(key)) card.destroy();
    // The cards that were there keep their order, and new ones come between them.
    const kept = [...before].filter(([key]) => cards.has(key));
    this.#cards = new Map([...cards].map((each) => (before.has(each[0]) && kept.shift()) || each));
    this.#waitingCount = listed.length - shown.length;
    this.#frame.draw();
  }

  /** @param {Card} card */
  async done(card) {
    if (!(await this.#frame.take(card.finish(), card.key)) || !this.#listing) return;
    card.isAnswered = false;
    this.#update(card);
  }

  undone() {
    this.#update();
    this.#wantsOlder = true;
    this.#refresh();
  }

  async more() {
    this.#limit = this.#cards.size + this.#step;
    await this.#read((listing) => listing.extend(this.#limit));
  }

  async markAllRead() {
    const cards = this.rows.filter(({ unread }) => unread.length);
    const finish = async () => {
      const { count, undo, problem } = await finishAll(cards);
      if (problem) this.#frame.report(problem);
      const text = tn("{count} conversation was marked as read.", "{count} conversations were marked as read.", count);
      return count ? { text, undo } : undefined;
    };
    await this.#frame.take(finish());
    if (!this.#listing) return;
    for (const card of this.rows) card.isAnswered = false;
    this.#update();
  }

  emptyView() {
    const mayHaveNews = (/** @type {any} */ room) => room.joined && !room.direct && !isMuted(room) && room.lastID > room.readID;
    return html`<div class="empty">
      <span class="emblem">${icon(this.#onlyUnread ? "check" : "inbox")}</span>
      <h2>${this.#onlyUnread ? t("Nothing new for you") : t("Nothing here yet")}</h2>
      <p>${t("Direct messages, mentions, your keywords and replies in the threads that you follow appear here.")}</p>
      ${[...this.#app.store.rooms.values()].some(mayHaveNews) && html`
        <button class="yes" id="inbox-next" type="button" @click=${this.#frame.showRooms}>${t("Go on to the unread rooms")}</button>`}
    </div>`;
  }
}
