// The inbox: direct messages, mentions, and replies in followed threads, newest first. Rows are those of the search.

import { messageOption } from "../frame/found.js";
import { coalesced } from "../state/coalesce.js";
import { isUnsupported } from "../state/room-changes.js";
import { errorText } from "../text/words.js";
import { permalink, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";

const PAGE = 30;
const PAGE_MAX = 100;
const PAUSE_MS = 1000; // between requests, however fast messages come
const REASONS = { direct: "Direct message", mention: "Mention", reply: "Reply" };

/**
 * @typedef {{ RoomName: string, Post: { ID: number }, Reason: keyof typeof REASONS, Read: boolean, parts?: unknown }} Item
 * @typedef {object} App
 * @property {import("../state/store.js").Store} store
 * @property {import("../app.js").Chat} chat
 * @property {import("../state/inbox.js").Inbox} inbox
 * @property {() => void} showMentions
 */

export class InboxPage {
  #app;
  #draw;
  /** @type {Item[] | null} Null until the first answer. */
  #items = null;
  /** @type {number | null} */
  #next = null;
  #index = 0; // of the log, when the newest items were read
  #turn = 0; // rises when answers under way become worthless
  #isShown = false;
  #onlyUnread = false;
  #error = "";
  #refresh = coalesced(async () => {
    if (this.#isShown) await this.#read();
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  });

  /** @param {App} app @param {() => void} draw */
  constructor(app, draw) {
    const { store, chat } = (this.#app = app);
    this.#draw = draw;
    const drawSoon = soon(draw);
    const refresh = () => this.#isShown && this.#refresh();
    store.on("inbox", refresh);
    chat.on("reset", () => this.#isShown && this.enter());
    for (const topic of ["people", "rooms"]) store.on(topic, () => this.#isShown && drawSoon());
    store.on("amended", (/** @type {{ id: number, message: Item["Post"] | null }} */ { id, message }) => {
      const item = this.#items?.find(({ Post }) => Post.ID === id);
      if (item && message) Object.assign(item, { Post: message, parts: null });
      if (item) this.#keep((each) => each !== item || message !== null);
    });
    store.on("lost", (/** @type {string} */ room) => this.#keep(({ RoomName }) => RoomName !== room));
  }

  enter() {
    this.#startOver(true);
    this.#read();
  }

  leave() {
    this.#startOver(false);
  }

  /** @param {boolean} isShown */
  #startOver(isShown) {
    this.#turn += 1;
    [this.#isShown, this.#items, this.#next, this.#error] = [isShown, null, null, ""];
    this.#draw();
  }

  /** @param {(item: Item) => boolean} stays */
  #keep(stays) {
    this.#items &&= this.#items.filter(stays);
    this.#draw();
  }

  /** Reads the newest items again, or adds those before an ID. @param {number | null} [before] */
  async #read(before = null) {
    const { store, chat } = this.#app;
    if (!store.account) return;
    const turn = this.#turn;
    const limit = before ? PAGE : Math.min(PAGE_MAX, Math.max(PAGE, this.#items?.length ?? 0));
    try {
      const { results, next, index } = await chat.inbox({ unread: this.#onlyUnread, limit, before });
      if (turn !== this.#turn || (!before && index < this.#index && this.#items)) return;
      const known = this.#items ?? [];
      const newer = known.filter(({ Post }) => before && Post.ID >= before);
      const older = known.filter(({ Post }) => next && Post.ID < next);
      this.#items = [...newer, ...results, ...older];
      if (!older.length) this.#next = next;
      if (!before) this.#index = index;
      this.#error = "";
    } catch (problem) {
      if (turn === this.#turn) this.#fail(problem);
    }
    this.#draw();
  }

  /** @param {any} problem */
  #fail(problem) {
    this.#error = errorText(isUnsupported(problem) ? { code: "upgrade_pending" } : problem);
    this.#draw();
  }

  async #more() {
    const at = this.#items?.length ?? 0;
    await this.#read(this.#next);
    links()[at]?.focus();
  }

  // What has arrived since the list was read stays unread.
  async #markAllRead() {
    try {
      await this.#app.inbox.markAllRead(this.#index);
      this.enter();
    } catch (problem) {
      this.#fail(problem);
    }
  }

  /** @param {Item} item */
  #row(item) {
    const { RoomName, Post, Reason, Read } = item;
    return html`<li class=${Read ? null : "is-unread"}>
      <a class="result" href=${permalink(RoomName, Post.ID)}>
        ${messageOption(this.#app, item).view}
        <small class="reason">${!Read && html`<span class="hidden">Unread: </span>`}${REASONS[Reason]}</small>
      </a>
    </li>`;
  }

  view() {
    if (!this.#isShown) return null;
    if (!this.#app.store.account) return html`<p class="help"><a href="#//account">Log in</a> to see your inbox.</p>`;
    const items = this.#items ?? [];
    const filter = (/** @type {string} */ id, /** @type {string} */ label, /** @type {boolean} */ onlyUnread) => {
      const choose = () => {
        this.#onlyUnread = onlyUnread;
        this.enter();
      };
      return html`<button id=${id} type="button" aria-pressed=${onlyUnread === this.#onlyUnread}
        @click=${choose}>${label}</button>`;
    };
    const none = html`<div class="empty">
      <span class="emblem">${icon(this.#onlyUnread ? "check" : "inbox")}</span>
      <h2>${this.#onlyUnread ? "Nothing unread" : "Nothing here yet"}</h2>
      <p>Direct messages, mentions and replies in the threads that you follow appear here.</p>
    </div>`;
    return html`
      <div class="inbox-head">
        <div role="group" aria-label="Show">${filter("inbox-all", "All", false)}${filter("inbox-unread", "Unread", true)}</div>
        <button id="to-mentions" type="button" aria-haspopup="dialog" aria-label="Search mentions" title="Search mentions"
          @click=${this.#app.showMentions}>${icon("at")}</button>
        <button id="inbox-read" type="button" title="In all rooms and threads" aria-disabled=${!this.#items}
          @click=${() => this.#items && this.#markAllRead()}>${icon("check")}Mark all as read</button>
      </div>
      <div id="inbox-status" role="status">
        ${this.#error && html`<p class="status-line bad">
          ${this.#error} <button type="button" @click=${() => this.enter()}>Try again</button>
        </p>`}
        ${!this.#items && !this.#error && html`<p class="help">Loading…</p>`}
        ${this.#items?.length === 0 && !this.#next && none}
      </div>
      <ul id="inbox" aria-label="Inbox" @keydown=${moveFocus}>
        ${keyed(items, (/** @type {Item} */ { Post }) => Post.ID, this.#row.bind(this))}
      </ul>
      ${this.#next && html`<button id="inbox-more" type="button" @click=${() => this.#more()}>Show older messages</button>`}`;
  }
}

const links = () => [.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("#inbox a"))];

/** @param {KeyboardEvent} event */
function moveFocus(event) {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!step) return;
  event.preventDefault();
  const all = links();
  all[all.findIndex((link) => link === event.target) + step]?.focus();
}
