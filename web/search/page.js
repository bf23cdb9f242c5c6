// The search page. It keeps its results and its place while one of them is read in its room.

import { asCommand } from "../frame/chips.js";
import { messageOption } from "../frame/found.js";
import { resultCount, SEARCH_HELP, suggestionView } from "../frame/found-text.js";
import { Finder } from "../state/finder.js";
import { people } from "../state/people.js";
import { excerpt } from "../text/excerpt.js";
import { t } from "../text/i18n.js";
import { hasMouse, permalink, soon } from "../ui/element.js";
import { guestTag } from "../ui/guest-tag.js";
import { icon } from "../ui/icons.js";
import { isComposed } from "../ui/keys.js";
import { authorView } from "../ui/person-name.js";
import { html, keyed, memo } from "../ui/render.js";
import { Context } from "./context.js";
import { filtersView, orderButton } from "./filters.js";
import { EMPTY, fromSwitcher, keep, kept, textOf } from "./query.js";

/** @typedef {import("../protocol.js").Found} Found */
/** @typedef {import("./query.js").Query} Query */

const CONTEXT_LENGTH = 160;
/** @type {undefined[]} */
const NO_NEIGHBOURS = [];

export class SearchPage {
  #app;
  #draw;
  #handover;
  #finder;
  #context;
  #nearView;
  #query = EMPTY;
  #isShown = false;
  #top = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {import("./index.js").Handover} handover */
  constructor(app, draw, handover) {
    this.#app = app;
    this.#handover = handover;
    const root = app.find("search-page");
    this.#nearView = new IntersectionObserver((entries) => {
      const near = new Set(entries.filter((each) => each.isIntersecting).map(({ target }) => target.id));
      for (const result of this.#results) if (!result.IsNote && near.has(`found-${result.Post.ID}`)) this.#context.request(result);
    }, { root, rootMargin: "400px" });
    this.#draw = () => {
      draw();
      this.#nearView.disconnect();
      if (!this.#finder.busy) for (const link of this.#links) this.#nearView.observe(link);
    };
    const redraw = () => this.#isShown && this.#draw();
    this.#finder = Object.assign(new Finder(app, redraw), { findsPeople: false });
    this.#context = new Context(app.chat, soon(redraw));
    root.addEventListener("scroll", () => this.#isShown && (this.#top = root.scrollTop));
    for (const topic of ["rooms", "people"]) app.store.on(topic, soon(redraw));
    this.#followChanges();
  }

  enter() {
    const { store, find } = this.#app;
    const { search, openedID, count } = this.#handover;
    this.#isShown = true;
    this.#handover.search = null;
    const query = search ? fromSwitcher(store, search) : this.#query === EMPTY && kept(store);
    if (query) this.#change(query);
    if (query && !search && openedID) this.#findAgain(openedID, count);
    this.#draw();
    const opened = find(`found-${this.#handover.openedID}`);
    (opened ?? (hasMouse() ? find("search-text") : null))?.focus({ preventScroll: true });
    find("search-page").scrollTop = this.#top;
  }

  /** After a reload, loads the results up to the one that was opened, and goes to it. @param {number} id @param {number} count */
  async #findAgain(id, count) {
    const [finder, query, { find }] = [this.#finder, this.#query, this.#app];
    const goesOn = () => query === this.#query && !finder.problem && this.#isShown;
    await finder.finish();
    while (goesOn() && !find(`found-${id}`) && finder.next !== null && finder.results.length <= count && !finder.busy) await finder.more();
    if (goesOn()) find(`found-${id}`)?.focus();
  }

  leave() {
    this.#isShown = false;
    this.#draw();
  }

  view() {
    if (!this.#isShown) return null;
    const [results, query, { busy, problem, next }] = [this.#results, this.#query, this.#finder];
    const change = (/** @type {Partial<Query>} */ changed) => this.#change(changed);
    const command = asCommand(query.text);
    return html`<div @keydown=${(/** @type {KeyboardEvent} */ event) => this.#onKey(event)}>
      <div role="search">
        <div class="filter">${icon("search")}
          <input id="search-text" type="search" aria-label=${t("Search messages")} placeholder=${t("Search messages")} maxlength="999"
            dir="auto" autocomplete="off" autocapitalize="none" enterkeyhint="search" .value=${query.text}
            @input=${(/** @type {any} */ { target }) => this.#change({ text: target.value }, { isTyping: true })} />
        </div>
        ${filtersView(this.#app, query, results, change)}
      </div>
      <div class="filters">
        <p class="note ${problem && "bad"}" id="search-status" role="status">${this.#status}</p>
        ${command && html`<button type="button" @click=${() => change({ text: command })}>${t("Search for {query}", { query: command })}</button>`}
        ${problem && html`<button type="button" @click=${() => this.#retry()}>${t("Try again")}</button>`}
        ${orderButton(query, change)}
      </div>
      ${suggestionView(this.#finder.corrected(query.text), (text) => this.#accept(text))}
      <ol id="search-results" aria-label=${t("Results")} aria-busy=${busy}>
        ${keyed(results, (/** @type {Found} */ { Post }) => Post.ID, (/** @type {Found} */ result) => this.#resultView(result))}
      </ol>
      ${next !== null && problem && html`<p class="note bad">${problem}</p>`}
      <button id="search-more" type="button" ?hidden=${next === null} aria-disabled=${busy}
        @click=${() => this.#more()}>${results.length ? t("Show more results") : t("Keep searching")}</button>
      ${!results.length && !busy && html`<p class="note">${SEARCH_HELP}</p>`}
    </div>`;
  }

  /** Keeps the results in step with edits, deletions, rights and the login, also while the page is hidden. */
  #followChanges() {
    const [{ store, chat }, finder] = [this.#app, this.#finder];
    const dropRoom = (/** @type {string} */ room) => finder.drop((/** @type {Found} */ { RoomName }) => RoomName === room);
    store.on("lost", dropRoom);
    store.on("rights", (/** @type {string} */ room) => store.rooms.has(room) || dropRoom(room));
    chat.on("deleted", (_, id) => {
      this.#context.amend(id);
      finder.drop((/** @type {Found} */ { Post }) => Post.ID === id);
    });
    chat.on("edited", (_, message) => {
      this.#context.amend(message.ID, message);
      if (this.#results.some(({ Post }) => Post.ID === message.ID)) finder.refresh();
    });
    store.on("note", (/** @type {string} */ room) => this.#results.some(({ RoomName, IsNote }) => IsNote && RoomName === room) && finder.refresh());
    chat.on("reset", () => this.#query === EMPTY || this.#change({}));
    store.on("connection", () => store.state === "live" && finder.problem && this.#retry());
    // The quick switcher may hand over a search while this page is shown.
    store.on("chosen", () => this.#isShown && this.#handover.search && this.enter());
    let account = store.account?.ID;
    store.on("account", () => {
      if (account === store.account?.ID) return;
      [account, this.#query, this.#handover.room] = [store.account?.ID, EMPTY, ""];
      finder.ask("");
      this.#context.clear();
    });
  }

  /** @returns {Found[]} */
  get #results() {
    return this.#finder.results.filter(({ RoomName, Post, IsNote }) => IsNote || Post.ID > this.#expiredID(RoomName));
  }

  /** @param {string} room */
  #expiredID(room) {
    return this.#app.store.rooms.get(room)?.expiredID ?? 0;
  }

  get #links() {
    return [...(this.#app.find("search-results")?.querySelectorAll("a") ?? [])];
  }

  get #status() {
    const [{ length }, { busy, problem, next }] = [this.#results, this.#finder];
    if (busy || problem) return busy ? t("Searching…") : problem;
    if (!length) return textOf(this.#query).trim() && (next ? t("Nothing found so far.") : t("Nothing found."));
    return resultCount(length, next);
  }

  /** Begins a new search. @param {Partial<Query>} change */
  #change(change, { isTyping = false } = {}) {
    this.#query = { ...this.#query, ...change };
    this.#top = this.#handover.openedID = 0;
    keep(this.#app.store, this.#query);
    this.#context.clear();
    this.#finder.order = this.#query.order;
    this.#finder.ask(textOf(this.#query));
    if (!isTyping) this.#finder.finish();
    this.#draw();
  }

  /** Searches for a suggestion. Its button goes away, so the focus moves on. @param {string} text */
  #accept(text) {
    this.#change({ text });
    this.#app.find(hasMouse() ? "search-text" : "search-page").focus();
  }

  #retry() {
    this.#finder.refresh();
    this.#draw();
  }

  async #more() {
    const [{ length }, loading] = [this.#results, this.#finder.more()];
    this.#draw();
    await loading;
    if (document.activeElement?.matches("#search-more, body")) this.#links[length]?.focus();
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { find } = this.#app;
    const stops = [find("search-text"), ...this.#links];
    const at = stops.indexOf(/** @type {HTMLElement} */ (event.target));
    if (at < 0 || isComposed(event)) return;
    if (event.key === "Enter" && at === 0) {
      const offer = find("search-offers").querySelector("button");
      if (offer) offer.click();
      else this.#change({});
      if (!hasMouse()) find("search-page").focus(); // The keyboard would cover the results.
    } else if (/^Arrow(Up|Down)$/.test(event.key)) {
      event.preventDefault();
      stops[at + (event.key === "ArrowUp" ? -1 : 1)]?.focus();
    }
  }

  /** @param {Found} result */
  #resultView(result) {
    const { RoomName, Post: { ID }, IsNote } = result;
    const around = IsNote ? NO_NEIGHBOURS : this.#context.of(ID);
    const [before, after] = (around ?? []).map((each) => (each && each.ID > this.#expiredID(RoomName) ? each : undefined));
    // A line that is still being read keeps its space, so that the results do not move.
    const line = (/** @type {typeof before} */ message) => html`<p class="around" ?hidden=${around && !message}>
      ${message && html`${guestTag(message)}<b>${authorView(message)}</b> <bdi>${excerpt(/** @type {any} */ (message), CONTEXT_LENGTH)}</bdi>`}</p>`;
    const open = (/** @type {MouseEvent} */ event) => {
      Object.assign(this.#handover, { openedID: ID, room: RoomName, count: this.#results.length });
      this.#top = this.#app.find("search-page").scrollTop;
      if (!IsNote || event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault(); // No address opens the view beside a room.
      messageOption(this.#app, result).run();
    };
    const { rooms, titleChanges } = this.#app.store;
    return memo([result, around, before, after, people.revision, titleChanges, rooms.has(RoomName)], () => html`<li>
      ${line(before)}
      <a class="result" id="found-${ID}" href=${permalink(RoomName, IsNote ? 0 : ID)} @click=${open}>${messageOption(this.#app, result).view}</a>
      ${line(after)}
    </li>`);
  }
}
