// The search page. It keeps its results and its place while one of them is read in its room.

import { asCommand, nothingFound } from "../frame/chips.js";
import { resultCount, SEARCH_HELP, suggestionView } from "../frame/found-text.js";
import { Finder } from "../state/finder.js";
import { followChanges } from "../state/found-changes.js";
import { rowKey } from "../state/found-rows.js";
import { people } from "../state/people.js";
import { t } from "../text/i18n.js";
import { hasMouse, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { isComposed } from "../ui/keys.js";
import { html, keyed, memo } from "../ui/render.js";
import { filtersView, offersFor, orderButton } from "./filters.js";
import { EMPTY, fromSwitcher, keep, kept, textOf } from "./query.js";
import { rowView } from "./row.js";

/** @typedef {import("../protocol.js").Found} Found */
/** @typedef {import("./query.js").Query} Query */

export class SearchPage {
  #app;
  #draw;
  #handover;
  #finder;
  #query = EMPTY;
  #isShown = false;
  #top = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {import("./index.js").Handover} handover */
  constructor(app, draw, handover) {
    this.#app = app;
    this.#handover = handover;
    const root = app.find("search-page");
    this.#draw = draw;
    const redraw = () => this.#isShown && this.#draw();
    this.#finder = Object.assign(new Finder(app, redraw), { findsPeople: false });
    root.addEventListener("scroll", () => this.#isShown && (this.#top = root.scrollTop));
    for (const topic of ["rooms", "people"]) app.store.on(topic, soon(redraw));
    followChanges(app, this.#finder);
    this.#followSession();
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
    const [query, { results, busy, next }, problem] = [this.#query, this.#finder, this.#problem];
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
        ${problem && !this.#finder.isRefused && html`<button type="button" @click=${() => this.#retry()}>${t("Try again")}</button>`}
        ${orderButton(this.#finder, change)}
      </div>
      ${suggestionView(this.#finder.corrected(query.text), (text) => this.#accept(text))}
      <ol id="search-results" aria-label=${t("Results")} aria-busy=${busy}>
        ${keyed(results, rowKey, (/** @type {Found} */ row) => this.#rowView(row))}
      </ol>
      ${next !== null && problem && html`<p class="note bad">${problem}</p>`}
      <button id="search-more" type="button" ?hidden=${next === null} aria-disabled=${busy}
        @click=${() => this.#more()}>${results.length ? t("Show more results") : t("Keep searching")}</button>
      ${!results.length && !busy && html`<p class="note">${SEARCH_HELP}</p>`}
    </div>`;
  }

  /** Follows the connection and the login, also while the page is hidden. */
  #followSession() {
    const [{ store, chat }, finder] = [this.#app, this.#finder];
    chat.on("reset", () => this.#query === EMPTY || this.#change({}));
    store.on("connection", () => store.state === "live" && finder.problem && this.#retry());
    // The quick switcher may hand over a search while this page is shown.
    store.on("chosen", () => this.#isShown && this.#handover.search && this.enter());
    let account = store.account?.ID;
    store.on("account", () => {
      if (account === store.account?.ID) return;
      [account, this.#query, this.#handover.room] = [store.account?.ID, EMPTY, ""];
      finder.ask("");
    });
  }

  /** The link to each row's best message. @returns {HTMLElement[]} */
  get #links() {
    return [...(this.#app.find("search-results")?.querySelectorAll(/** @type {"a"} */ (".best")) ?? [])];
  }

  /** The server refuses a filter that is half typed, which is no mistake while the page offers to complete it. */
  get #isChoosing() {
    return this.#finder.isRefused && offersFor(this.#app.store, this.#query.text).length > 0;
  }

  get #problem() {
    return this.#isChoosing ? "" : this.#finder.problem;
  }

  get #status() {
    const { results, busy, problem, next } = this.#finder;
    if (this.#isChoosing) return t("Choose a filter.");
    if (busy || problem) return busy ? t("Searching…") : problem;
    if (!results.length) return textOf(this.#query).trim() && (next ? t("Nothing found so far.") : nothingFound(this.#app.store, textOf(this.#query)));
    return resultCount(this.#finder);
  }

  /** Begins a new search. @param {Partial<Query>} change */
  #change(change, { isTyping = false } = {}) {
    this.#query = { ...this.#query, ...change };
    this.#top = this.#handover.openedID = 0;
    keep(this.#app.store, this.#query);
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
    const [{ length }, loading] = [this.#finder.results, this.#finder.more()];
    this.#draw();
    await loading;
    if (document.activeElement?.matches("#search-more, body")) this.#links[length]?.focus();
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const { find } = this.#app;
    const stops = [find("search-text"), ...this.#links];
    const target = /** @type {HTMLElement} */ (event.target);
    const at = stops.indexOf(target.closest("li")?.querySelector(".best") ?? target);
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

  /** @param {Found} row */
  #rowView(row) {
    const { store: { rooms, titleChanges }, find } = this.#app;
    const leaving = (/** @type {number} */ openedID) => {
      Object.assign(this.#handover, { openedID, room: row.RoomName, count: this.#finder.results.length });
      this.#top = find("search-page").scrollTop;
    };
    return memo([row, people.revision, titleChanges, rooms.has(row.RoomName)], () => rowView(this.#app, row, leaving));
  }
}
