// The list of the account's saved messages, to open or remove them. Pages and rows are those of the search.

import { messageOption } from "../frame/found-message.js";
import { Finder, SAVED } from "../state/finder.js";
import { t } from "../text/i18n.js";
import { permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { hideSnackbar, offerUndo } from "../ui/snackbar.js";

const LOOK_MS = 60_000;

/** @typedef {import("../protocol.js").Found & { parts?: unknown }} Result */
/** @typedef {import("../app.js").App} App */

export class SavedList {
  #app;
  #draw;
  #finder;
  #isShown = false;

  /** @param {App} app @param {() => void} draw */
  constructor(app, draw) {
    const { store, chat } = (this.#app = app);
    this.#draw = draw;
    this.#finder = new Finder(app, draw);
    store.on("saved", (/** @type {import("../state/saved.js").Change | undefined} */ change) => {
      if (change?.on) this.#refresh();
      else if (change) this.#drop(({ Post }) => Post.ID === change.id);
    });
    store.on("amended", (/** @type {{ id: number, message: Result["Post"] | null }} */ { id, message }) => {
      const result = this.#results.find(({ Post }) => Post.ID === id);
      if (!message) this.#drop(({ Post }) => Post.ID === id);
      else if (result) this.#amend(result, message);
    });
    store.on("lost", (/** @type {string} */ room) => this.#drop(({ RoomName }) => RoomName === room));
    // A resumed stream does not repeat saves.
    chat.on("hello", () => this.#refresh());
    chat.on("reset", () => this.#refresh());
    // No frame tells of retention, or that a public room was deleted.
    const look = () => !document.hidden && this.#results.length > 0 && this.#refresh();
    document.addEventListener("visibilitychange", look);
    setInterval(look, LOOK_MS);
  }

  enter() {
    this.#isShown = true;
    this.#finder.ask(SAVED);
    this.#finder.finish();
  }

  leave() {
    this.#isShown = false;
    this.#finder.ask("");
    hideSnackbar();
  }

  /** @returns {Result[]} */
  get #results() {
    return this.#finder.results;
  }

  #refresh() {
    if (this.#isShown) this.#finder.refresh();
  }

  /** @param {(result: Result) => boolean} isGone */
  #drop(isGone) {
    const finder = this.#finder;
    if (!this.#results.some(isGone) && !finder.busy) return;
    finder.drop(isGone);
    // An answer under way may still have it.
    if (finder.busy || (!finder.results.length && finder.next)) this.#refresh();
  }

  /** @param {Result} result @param {Result["Post"]} message */
  #amend(result, message) {
    result.Post = message;
    this.#draw();
  }

  /** @param {Result} result @param {boolean} on */
  async #set(result, on) {
    const error = await this.#app.saved.set(result.RoomName, result.Post.ID, on);
    if (error) this.#app.notice(error);
    // An old message is hard to find again.
    else if (!on && this.#isShown) offerUndo(t("Removed from saved."), () => this.#set(result, true));
  }

  async #more() {
    const at = this.#results.length;
    await this.#finder.more();
    this.#app.find(`saved-${this.#results[at]?.Post.ID}`)?.focus();
  }

  /** @param {Result} result */
  #row(result) {
    const { view, run } = messageOption(this.#app, result);
    const open = (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      run();
    };
    const id = `saved-${result.Post.ID}`;
    return html`<li>
      <a class="result" id=${id} href=${permalink(result.RoomName, result.Post.ID)} @click=${open}>${view}</a>
      <button class="icon-button is-saved" type="button" aria-label=${t("Remove from saved")} title=${t("Remove from saved")}
        aria-describedby=${id} @click=${() => this.#set(result, false)}>${icon("bookmark")}</button>
    </li>`;
  }

  /** @param {unknown} empty What to show if the list is empty. */
  view(empty) {
    const { busy, problem, results, next } = this.#finder;
    return html`
      <div id="saved-status" role="status">
        ${problem && html`<p class="status-line bad">${problem} <button type="button" @click=${() => this.#refresh()}>${t("Try again")}</button></p>`}
        ${!results.length && !problem && (busy ? html`<p class="status-line">${t("Loading…")}</p>` : empty)}
      </div>
      <ul class="later-list">${keyed(results, (/** @type {Result} */ { Post }) => Post.ID, this.#row.bind(this))}</ul>
      ${next !== null && html`<button id="saved-more" type="button" @click=${() => this.#more()}>${t("Show older messages")}</button>`}`;
  }
}
