// Shows open tasks, and below them the done ones on request. A row leads to its thread, and has the task's mark.

import { goTo } from "../frame/parts.js";
import { repliesText } from "../room/conversation.js";
import { t, tc } from "../text/i18n.js";
import { permalink, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { Listing } from "./listing.js";
import { markView } from "./mark.js";
import { filesText, summaryView } from "./summary.js";

/** @typedef {import("./listing.js").Row} Row */
/** @typedef {(query: { state: "open" | "done", limit: number, before: number | null }) => ReturnType<import("./listing.js").Read>} Read */

export class TaskList {
  #app;
  #root;
  #room;
  #read;
  #redraw;
  #open;
  /** @type {Listing | null} */
  #done = null;
  #cleanups;
  #isClosed = false;

  /**
   * @param {import("../app.js").App} app
   * @param {{ root: HTMLElement, room?: string, read: Read, redraw(): void }} host `redraw` shows `view()` inside `root`.
   */
  constructor(app, { root, room, read, redraw }) {
    this.#app = app;
    this.#root = root;
    this.#room = room;
    this.#read = read;
    this.#redraw = redraw;
    this.#open = this.#listing("open");
    const drawSoon = soon(() => this.#draw());
    this.#cleanups = ["people", "rooms", "account"].map((topic) => app.store.on(topic, drawSoon));
  }

  close() {
    this.#isClosed = true;
    this.#open.close();
    this.#done?.close();
    for (const cleanup of this.#cleanups) cleanup();
  }

  /** @param {"open" | "done"} state */
  #listing(state) {
    return new Listing(this.#app, this.#room, (query) => this.#read({ state, ...query }), () => this.#draw());
  }

  get #rows() {
    return [...this.#root.querySelectorAll(".task-list > li")];
  }

  get #focusedRow() {
    return this.#rows.findIndex((row) => row.contains(document.activeElement));
  }

  /** Focuses the row's link, so that a second Enter changes no other task. @param {number} at */
  #focusRow(at) {
    const link = this.#rows[at]?.querySelector("a");
    link?.focus();
    return Boolean(link);
  }

  // If the focused row goes, the one in its place takes the focus.
  #draw() {
    if (this.#isClosed) return;
    const [focused, at] = [document.activeElement, this.#focusedRow];
    const hadFocus = this.#root.contains(focused);
    this.#redraw();
    if (hadFocus && !focused?.isConnected && !this.#focusRow(Math.min(at, this.#rows.length - 1))) this.#root.focus({ preventScroll: true });
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step && !event.altKey && this.#focusRow(this.#focusedRow + step)) event.preventDefault();
  }

  async #toggleDone() {
    this.#done?.close();
    this.#done = this.#done ? null : this.#listing("done");
    this.#draw();
    await this.#done?.loaded;
    // The rows may have come below the edge of the screen.
    this.#root.querySelector('.done-tasks[aria-expanded="true"] ~ ul > li')?.scrollIntoView({ block: "nearest" });
  }

  /** @param {Listing} listing */
  async #more(listing) {
    const last = listing.rows?.at(-1)?.Post.ID ?? 0;
    await listing.more();
    this.#app.find(`task-${listing.rows?.find(({ Post }) => Post.ID < last)?.Post.ID}`)?.focus();
  }

  /** @param {Row} row */
  #row(row) {
    const [app, { RoomName: room, Post }] = [this.#app, row];
    const open = (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      if (this.#room) app.session.open(room, Post.ID);
      else goTo(app.store, room, Post.ID);
      app.beside.open(Post.ID);
    };
    const facts = [Post.Replies && repliesText(Post.Replies), filesText(Post)].filter(Boolean).join(" · ");
    return html`<li data-task=${Post.ID}>
      <a class="result" id="task-${Post.ID}" href=${permalink(room, Post.ID)} @click=${open}>${summaryView(app.store, Post, this.#room ? undefined : room)}</a>
      <div class="task-line">
        ${markView(app, Post, room)}
        ${facts && html`<small>${facts}</small>`}
      </div>
    </li>`;
  }

  /** @param {Listing} listing @param {unknown} empty */
  #section(listing, empty) {
    const { rows, problem, hasMore } = listing;
    return html`
      <div role="status">
        ${problem && html`<p class="status-line bad">${problem} <button type="button" @click=${listing.refresh}>${t("Try again")}</button></p>`}
        ${!problem && !rows?.length && !hasMore && (rows ? empty : html`<p class="note">${t("Loading…")}</p>`)}
      </div>
      <ul class="task-list">${keyed(rows ?? [], (/** @type {Row} */ { Post }) => Post.ID, (/** @type {Row} */ row) => this.#row(row))}</ul>
      ${hasMore && html`<button class="more-tasks" type="button" @click=${() => this.#more(listing)}>${t("Show older tasks")}</button>`}`;
  }

  /** @param {string} none The heading of an empty list. @param {string} help How tasks get into it. */
  view(none, help) {
    return html`
      ${this.#section(this.#open, html`<div class="empty"><span class="emblem">${icon("task")}</span><h2>${none}</h2><p>${help}</p></div>`)}
      ${this.#open.rows && html`<button class="done-tasks" type="button" aria-expanded=${this.#done !== null}
        @click=${() => this.#toggleDone()}>${icon("down")}${tc("list of tasks", "Done")}</button>`}
      ${this.#done && this.#section(this.#done, html`<p class="note">${t("No tasks are done yet.")}</p>`)}`;
  }
}
