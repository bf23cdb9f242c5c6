// The inbox: direct messages, mentions, keywords and replies in followed threads, as conversations. Looking marks nothing here.

import { NEXT_UNREAD_KEYS, nextPlace, goToNextUnread } from "../room/next-unread.js";
import { coalesced } from "../state/coalesce.js";
import { keepThroughReload } from "../state/reload.js";
import { t, tc, tn, tx } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { singleClick } from "../ui/single-click.js";
import { Card } from "./card.js";
import { byUrgency, conversationsOf } from "./conversations.js";
import { finishAll } from "./finishing.js";
import { Listing } from "./listing.js";

const STEP = 25; // conversations
const UNREAD_STEP = 100; // Their items are loaded anyway.
const OPEN_MAX = 3; // So few conversations fit on a screen, and so begin open.
const PAUSE_MS = 1000; // between requests, however fast messages come
const PATIENCE_MS = 2000; // then the items that the tab knows stand in

/** @typedef {import("./conversations.js").Item} Item */
/** @typedef {{ text: string, undo?: () => Promise<unknown> }} Note */

export class InboxPage {
  #app;
  #draw;
  /** @type {Listing | null} Null while the page is hidden. */
  #listing = null;
  /** @type {Map<string, Card>} From top to bottom. A card keeps its place, because somebody may be typing in it. */
  #cards = new Map();
  #limit = 0;
  #waitingCount = 0; // conversations without a card
  #isLoaded = false;
  #isMarking = false;
  #onlyUnread;
  #error = "";
  /** @type {(Note & { turn: number })[]} The last one is shown. Its Undo uncovers the one before. */
  #notes = [];
  #turns = 0; // Numbers each Done, so that Undo begins with the latest even if answers arrive out of order.
  #refresh = coalesced(async () => {
    if (this.#isLoaded) await this.#read((listing) => listing.refresh());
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
    done: (card) => this.#done(card),
    answered: (card, last) => this.#answered(card, last),
    say: (text) => this.#say({ text }),
  };

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    const { store, chat } = (this.#app = app);
    this.#draw = draw;
    this.#onlyUnread = keepThroughReload(store, "inbox", /** @returns {boolean} */ () => this.#onlyUnread) ?? true;
    const updateSoon = soon(() => this.#listing && this.#update());
    store.on("inbox", () => this.#listing && this.#refresh());
    chat.on("hello", () => this.#listing?.index === 0 && this.#error && (this.#isLoaded ? this.#refresh() : this.enter()));
    chat.on("reset", () => this.#listing && this.enter());
    for (const topic of ["rooms", "threads", "people", "presence"]) store.on(topic, () => this.#listing && updateSoon());
    store.on("amended", (/** @type {{ id: number, message: Item["Post"] | null }} */ { id, message }) => {
      if (this.#listing?.amend(id, message)) this.#update();
    });
  }

  async enter() {
    const { store, chat, inbox } = this.#app;
    this.leave();
    this.#listing = new Listing(chat, this.#onlyUnread);
    this.#draw();
    if (!store.account) return;
    const entered = this.#listing;
    const timer = setTimeout(() => entered === this.#listing && this.#standIn(), PATIENCE_MS);
    await this.#read(async (listing) => {
      await listing.refresh();
      await listing.extend(STEP);
    });
    clearTimeout(timer);
    if (inbox.hasAfter(this.#listing?.index ?? Infinity)) this.#refresh();
  }

  leave() {
    for (const card of this.#cards.values()) card.destroy();
    this.#cards = new Map();
    [this.#listing, this.#isLoaded, this.#limit, this.#error, this.#notes] = [null, false, this.#step, "", []];
    this.#draw();
  }

  get #step() {
    return this.#onlyUnread ? UNREAD_STEP : STEP;
  }

  /** @param {(listing: Listing) => Promise<void>} read */
  async #read(read) {
    const listing = /** @type {Listing} */ (this.#listing);
    const problem = await read(listing).catch((failure) => failure);
    if (listing !== this.#listing) return;
    [this.#isLoaded, this.#error] = [listing.index > 0, ""];
    if (problem) this.#fail(problem);
    if (this.#isLoaded) this.#update();
    else this.#standIn();
  }

  /** Shows the unread items that the sidebar counts, while no server answers. */
  #standIn() {
    const listing = /** @type {Listing} */ (this.#listing);
    listing.standIn(this.#app.inbox.known);
    this.#isLoaded ||= listing.items.size > 0;
    this.#update();
  }

  /** @param {any} problem */
  #fail(problem) {
    this.#error = errorText(problem);
    this.#draw();
  }

  /** @param {Card} [finished] */
  #update(finished) {
    const before = this.#cards;
    this.#listing?.keepRooms(this.#app.store.rooms);
    const isInUse = (/** @type {Card | undefined} */ card) => card !== finished && (card?.isAnswered || card?.root.matches(":focus-within"));
    const all = conversationsOf(this.#isLoaded && this.#listing ? this.#listing.items.values() : []);
    const listed = (this.#onlyUnread ? byUrgency(all) : all)
      .filter(({ key, items }) => !this.#onlyUnread || items.some(this.#host.isUnread) || isInUse(before.get(key)));
    const shown = listed.filter(({ key }, n) => n < this.#limit || before.has(key));
    const cards = new Map(shown.map((each) => [each.key, before.get(each.key) ?? new Card(this.#app, each, this.#host, listed.length <= OPEN_MAX)]));
    for (const conversation of shown) before.get(conversation.key)?.update(conversation);
    for (const [key, card] of before) if (!cards.has(key)) card.destroy();
    // The cards that were there keep their order, and new ones come between them.
    const kept = [...before].filter(([key]) => cards.has(key));
    this.#cards = new Map([...cards].map((each) => (before.has(each[0]) && kept.shift()) || each));
    this.#waitingCount = listed.length - shown.length;
    this.#draw();
  }

  /** @param {Note} note */
  #say(note, turn = ++this.#turns) {
    this.#notes = [...this.#notes.filter(({ undo }) => undo), { ...note, turn }].sort((a, b) => a.turn - b.turn);
    this.#draw();
  }

  /** @param {Card} card @param {number} last */
  async #answered(card, last) {
    const turn = ++this.#turns;
    const note = await card.finish(last).catch((problem) => this.#fail(problem));
    if (note?.undo && this.#listing) this.#say(note, turn);
  }

  /** @param {Card} card */
  async #done(card) {
    const [at, turn] = [[...this.#cards.values()].indexOf(card), ++this.#turns];
    const note = await card.finish().catch((problem) => this.#fail(problem));
    if (!note || !this.#listing) return;
    card.isAnswered = false;
    if (turn === this.#turns) this.#error = "";
    this.#say(note, turn);
    this.#update(card);
    if (turn < this.#turns) return;
    const cards = [...this.#cards.values()];
    cards[Math.min(at, cards.length - 1)]?.focus();
  }

  /** @param {() => Promise<unknown>} undo */
  async #undo(undo) {
    this.#notes.pop();
    this.#draw();
    await undo().then(() => this.#refresh(), (problem) => this.#fail(problem));
  }

  async #more() {
    const at = this.#cards.size;
    this.#limit = at + this.#step;
    await this.#read((listing) => listing.extend(this.#limit));
    [...this.#cards.values()][at]?.focus();
  }

  get #unreadCards() {
    return [...this.#cards.values()].filter(({ unread }) => unread.length);
  }

  async #markAllRead() {
    const cards = this.#unreadCards;
    if (!cards.length || this.#isMarking) return;
    this.#isMarking = true;
    const turn = ++this.#turns;
    const { count, undo, problem } = await finishAll(cards);
    this.#isMarking = false;
    if (!this.#listing) return;
    for (const card of cards) card.isAnswered = false;
    const text = tn("{count} conversation was marked as read.", "{count} conversations were marked as read.", count);
    this.#error = "";
    if (count) this.#say({ text, undo }, turn);
    if (problem) this.#fail(problem);
    this.#update();
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const [step, target] = [{ ArrowDown: 1, ArrowUp: -1 }[event.key], /** @type {Element} */ (event.target)];
    if (!step || event.altKey || !target.closest(".conversation > header")) return;
    event.preventDefault();
    const cards = [...this.#cards.values()];
    cards[cards.findIndex(({ root }) => root.contains(target)) + step]?.focus(target.closest(".peek") ? ".peek" : "a");
  }

  #emptyView() {
    const app = this.#app;
    return html`<div class="empty">
      <span class="emblem">${icon(this.#onlyUnread ? "check" : "inbox")}</span>
      <h2>${this.#onlyUnread ? t("Nothing new for you") : t("Nothing here yet")}</h2>
      <p>${t("Direct messages, mentions, your keywords and replies in the threads that you follow appear here.")}</p>
      ${nextPlace(app) && html`<button type="button" aria-keyshortcuts="Alt+J" @click=${() => goToNextUnread(app)}>
        ${t("Next unread room")} <kbd>${NEXT_UNREAD_KEYS}</kbd></button>`}
    </div>`;
  }

  #headView() {
    const filter = (/** @type {string} */ id, /** @type {string} */ label, /** @type {boolean} */ onlyUnread) => {
      const choose = () => {
        this.#onlyUnread = onlyUnread;
        this.enter();
      };
      return html`<button id=${id} type="button" aria-pressed=${onlyUnread === this.#onlyUnread}
        @click=${choose}>${label}</button>`;
    };
    return html`<div class="inbox-head">
      <div role="group" aria-label=${t("Show")}>${filter("inbox-unread", tc("conversations", "Unread"), true)}${filter("inbox-all", tc("conversations", "All"), false)}</div>
      <button id="to-mentions" type="button" aria-haspopup="dialog" aria-label=${t("Search mentions")} title=${t("Search mentions")}
        @click=${this.#app.showMentions}>${icon("at")}</button>
      <button id="inbox-read" type="button" title=${t("Only the conversations that are shown here")} aria-disabled=${!this.#unreadCards.length}
        @click=${() => this.#markAllRead()}>${icon("check")}${t("Mark all as read")}</button>
    </div>`;
  }

  view() {
    if (!this.#listing) return null;
    if (!this.#app.store.account) {
      const link = (/** @type {unknown} */ content) => html`<a href="#//account">${content}</a>`;
      return html`<p class="help">${tx("<link>Log in</link> to see your inbox.", { link })}</p>`;
    }
    const hasMore = this.#isLoaded && Boolean(this.#waitingCount || this.#listing.next);
    const { text, undo } = this.#notes.at(-1) ?? {};
    return html`
      ${this.#headView()}
      <div id="inbox-status" role="status">
        ${this.#error && html`<p class="status-line bad">
          ${this.#error} <button type="button" @click=${() => this.enter()}>${t("Try again")}</button>
        </p>`}
        ${!this.#isLoaded && !this.#error && html`<p class="help">${t("Loading…")}</p>`}
        ${this.#isLoaded && !this.#cards.size && !hasMore && this.#emptyView()}
      </div>
      <ul id="inbox" aria-label=${t("Conversations")} @keydown=${(/** @type {KeyboardEvent} */ event) => this.#onKey(event)}>
        ${keyed([...this.#cards.values()], (/** @type {Card} */ card) => card, (/** @type {Card} */ { root }) => root)}
      </ul>
      ${hasMore && html`<button id="inbox-more" type="button" @click=${() => this.#more()}>${t("Show more conversations")}</button>`}
      <div class="snackbar" id="inbox-note" role="status">${text && html`<p>
        ${text}${undo && html`<button type="button" @click=${singleClick(() => this.#undo(undo))}>${t("Undo")}</button>`}
      </p>`}</div>`;
  }
}
