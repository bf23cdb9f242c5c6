// The inbox: what is meant for the user, and the unread rooms. Looking marks nothing here, and each "Done" can be undone.

import { keepThroughReload } from "../state/reload.js";
import { t, tc, tx } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { hasMouse } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { singleClick } from "../ui/single-click.js";
import { DONE_KEY, mountKeys, mountSwipes, UNDO_KEY } from "./clearing.js";
import { ConversationList } from "./conversation-list.js";
import { RoomList } from "./room-list.js";
import { Steps } from "./steps.js";

/**
 * @typedef {"unread" | "rooms" | "all"} View
 * @typedef {{ view: View, key?: string }} Place Where a step was taken. One about all rows has no key.
 * @typedef {import("./steps.js").Note} Note
 * @typedef {object} Row A conversation or a room.
 * @property {HTMLElement} root
 * @property {string} key
 * @property {boolean} canBeDone
 * @property {boolean} [staysWhenDone] It has more to show.
 * @property {(control?: string) => void} focus Takes a selector for a part of the row.
 * @typedef {object} Frame What the page does for its lists.
 * @property {() => void} draw
 * @property {(problem: unknown) => void} report Shows a failure. Without a problem, hides the last one.
 * @property {(work: Promise<Note | undefined>, key?: string) => Promise<Note | undefined>} take As `Steps.take`.
 * @property {(row: Row) => void} done
 * @property {() => void} showRooms
 * @typedef {object} List The rows of a view.
 * @property {Row[]} rows
 * @property {boolean} isLoaded
 * @property {boolean} hasMore
 * @property {string} label
 * @property {string} moreLabel
 * @property {(view: View) => Promise<void>} enter
 * @property {() => void} leave
 * @property {() => Promise<void>} more
 * @property {(row: any) => Promise<unknown>} done Takes one of its own rows.
 * @property {() => Promise<unknown>} markAllRead
 * @property {() => void} undone A step was undone.
 * @property {() => unknown} emptyView
 */

/** Steps of different views may be about the same room. @param {Place} one @param {Place} other */
const areApart = (one, other) => one.view === other.view && one.key && other.key && one.key !== other.key;

export class InboxPage {
  #app;
  #draw;
  #element;
  /** @type {View} */
  #view;
  /** @type {Record<View, List>} */
  #lists;
  #isShown = false;
  #isMarking = false;
  #error = "";
  #steps = this.#newSteps();
  /** @type {Set<Row>} Those whose "Done" is under way. */
  #finishing = new Set();
  /** @type {string | undefined} The key of the row that an undo brings back. It gets the focus. */
  #returning;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = () => {
      draw();
      this.#focusReturned();
      this.#focusWayOn();
    };
    /** @type {Frame} */
    const frame = {
      draw: this.#draw,
      report: (problem) => this.#report(problem),
      take: (work, key) => this.#steps.take({ view: this.#view, key }, work),
      done: (row) => this.#done(row),
      showRooms: () => this.#show("rooms").then(() => this.#hasLostFocus && this.#list.rows[0]?.focus()),
    };
    const conversations = new ConversationList(app, frame);
    this.#lists = { unread: conversations, rooms: new RoomList(app, frame), all: conversations };
    const before = keepThroughReload(app.store, "inbox-view", /** @returns {View} */ () => this.#view);
    this.#view = before ?? "unread";
    this.#element = app.find("inbox-page");
    const actions = { rows: () => this.#rows, done: frame.done, undo: () => this.#undo() };
    mountKeys(this.#element, actions);
    mountSwipes(this.#element, actions);
    app.chat.on("reset", () => this.#isShown && this.enter());
  }

  enter() {
    this.leave();
    this.#isShown = true;
    return this.#show(this.#view);
  }

  leave() {
    [this.#isShown, this.#steps, this.#returning] = [false, this.#newSteps(), undefined];
    this.#list.leave();
    this.#draw();
  }

  /** @returns {Steps<Place>} */
  #newSteps() {
    return new Steps(() => this.#draw(), (problem) => this.#report(problem));
  }

  get #list() {
    return this.#lists[this.#view];
  }

  get #rows() {
    return this.#list.rows.filter((row) => !this.#finishing.has(row));
  }

  get #hasLostFocus() {
    return this.#isShown && [this.#element, document.body].some((each) => each === document.activeElement);
  }

  /** @param {View} view */
  async #show(view) {
    this.#list.leave();
    [this.#view, this.#error] = [view, ""];
    const loading = this.#app.store.account && this.#list.enter(view);
    this.#draw();
    await loading;
  }

  /** @param {any} problem */
  #report(problem) {
    this.#error = problem ? errorText(problem) : "";
    this.#draw();
  }

  /** The focus moves on at once, so that the next key finds the next row however slow the answer is. @param {Row} row */
  async #done(row) {
    const rows = this.#rows;
    const at = rows.indexOf(row);
    if (at < 0 || !row.canBeDone) return;
    // Unlike a room, a conversation shows an undo only when it has ended. A step before that would start from the wrong mark.
    if (this.#view !== "rooms" && this.#steps.undoing.some(({ key }) => key === row.key)) return;
    [this.#error, this.#returning] = ["", undefined];
    this.#finishing.add(row);
    const next = row.staysWhenDone ? row : rows[at + 1] ?? rows[at - 1];
    const finished = this.#list.done(row);
    next?.focus();
    await finished;
    this.#finishing.delete(row);
  }

  async #undo() {
    const steps = this.#steps;
    const place = await steps.undo(({ key }) => (this.#returning = key), areApart);
    if (!place || steps !== this.#steps) return;
    // What comes back must be seen.
    if (place.view === this.#view) this.#list.undone();
    else this.#show(place.view);
  }

  #focusReturned() {
    const row = this.#returning && this.#list.rows.find(({ key, canBeDone }) => key === this.#returning && canBeDone);
    if (!row) return;
    this.#returning = undefined;
    if (!document.activeElement?.matches("textarea, input")) row.focus();
  }

  /** Once the list is cleared, Enter leads on. */
  #focusWayOn() {
    const { find } = this.#app;
    if (this.#steps.note && !this.#list.rows.length && this.#hasLostFocus) (find("inbox-more") ?? find("inbox-next"))?.focus();
  }

  async #more() {
    const at = this.#list.rows.length;
    await this.#list.more();
    this.#list.rows[at]?.focus();
  }

  get #hasUnread() {
    return this.#rows.some(({ canBeDone }) => canBeDone);
  }

  async #markAllRead() {
    if (this.#isMarking || !this.#hasUnread) return;
    [this.#isMarking, this.#error] = [true, ""];
    await this.#list.markAllRead();
    this.#isMarking = false;
  }

  #headView() {
    const choice = (/** @type {View} */ view, /** @type {string} */ label) => html`
      <button id="inbox-${view}" type="button" aria-pressed=${view === this.#view} @click=${() => this.#show(view)}>${label}</button>`;
    return html`<div class="inbox-head">
      <div role="group" aria-label=${t("Show")}>
        ${choice("unread", tc("conversations", "Unread"))}${choice("rooms", t("Unread rooms"))}${choice("all", tc("conversations", "All"))}
      </div>
      <button id="to-mentions" type="button" aria-haspopup="dialog" aria-label=${t("Search mentions")} title=${t("Search mentions")}
        @click=${this.#app.showMentions}>${icon("at")}</button>
      ${this.#view !== "all" && this.#list.rows.length > 0 && this.#hintView()}
      <button id="inbox-read" type="button" title=${t("Only the conversations that are shown here")} aria-disabled=${!this.#hasUnread}
        @click=${() => this.#markAllRead()}>${icon("check")}${t("Mark all as read")}</button>
    </div>`;
  }

  #hintView() {
    const key = (/** @type {string} */ name) => html`<kbd>${name}</kbd>`;
    return html`<p class="help" id="inbox-hint">${hasMouse()
      ? tx("{arrows} move, {done} marks as done, {undo} undoes.", { arrows: key("↑↓"), done: key(DONE_KEY), undo: key(UNDO_KEY) })
      : t("Swipe a row aside to mark it as done.")}</p>`;
  }

  view() {
    if (!this.#isShown) return null;
    if (!this.#app.store.account) {
      const link = (/** @type {unknown} */ content) => html`<a href="#//account">${content}</a>`;
      return html`<p class="help">${tx("<link>Log in</link> to see your inbox.", { link })}</p>`;
    }
    const [list, { text, undo }] = [this.#list, this.#steps.note ?? {}];
    return html`
      ${this.#headView()}
      <div id="inbox-status" role="status">
        ${this.#error && html`<p class="status-line bad">
          ${this.#error} <button type="button" @click=${() => this.#show(this.#view)}>${t("Try again")}</button>
        </p>`}
        ${!list.isLoaded && !this.#error && html`<p class="help">${t("Loading…")}</p>`}
        ${list.isLoaded && !list.rows.length && !list.hasMore && list.emptyView()}
      </div>
      <ul id="inbox" aria-label=${list.label}>${keyed(list.rows, (/** @type {Row} */ row) => row, (/** @type {Row} */ { root }) => root)}</ul>
      ${list.hasMore && html`<button id="inbox-more" type="button" @click=${() => this.#more()}>${list.moreLabel}</button>`}
      <div class="snackbar" id="inbox-note" role="status">${text && html`<p>
        ${text}${undo && html`<button type="button" aria-keyshortcuts=${UNDO_KEY} @click=${singleClick(() => this.#undo())}>${t("Undo")}</button>`}
      </p>`}</div>`;
  }
}
