// The dialog that lists the account's saved messages, to open or remove them. Pages and rows are those of the search.

import { Finder, SAVED } from "../state/finder.js";
import { iconButton } from "../ui/controls.js";
import { permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, render } from "../ui/render.js";
import { messageOption } from "./found.js";
import { addDialog } from "./parts.js";

const LOOK_MS = 60_000;

/** @typedef {import("../protocol.js").Found & { parts?: unknown }} Result */
/** @typedef {import("../app.js").App} App */

export class SavedDialog {
  #app;
  /** @type {HTMLDialogElement} */
  #dialog;
  #finder;
  #error = "";
  /** @type {Result | null} The last one that was removed here. An old message is hard to find again. */
  #removed = null;

  /** @param {App} app */
  constructor(app) {
    const { store, chat } = (this.#app = app);
    this.#dialog = addDialog(store, "saved-dialog", "Saved messages");
    this.#finder = new Finder(app, () => this.#dialog.open && this.#draw());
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
    let account = store.account?.ID;
    store.on("account", () => {
      if (account === store.account?.ID) return;
      account = store.account?.ID;
      this.#dialog.close();
      this.#finder.ask("");
      render(null, this.#dialog);
    });
  }

  show() {
    [this.#error, this.#removed] = ["", null];
    this.#finder.ask("");
    this.#finder.ask(SAVED);
    this.#finder.finish();
    this.#draw();
    this.#dialog.showModal();
  }

  /** @returns {Result[]} */
  get #results() {
    return this.#dialog.open ? this.#finder.results : [];
  }

  #refresh() {
    if (this.#dialog.open) this.#finder.refresh();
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
    Object.assign(result, { Post: message, parts: null });
    this.#draw();
  }

  /** @param {Result} result @param {boolean} on */
  async #set(result, on) {
    this.#error = await this.#app.saved.set(result.RoomName, result.Post.ID, on);
    this.#removed = on || this.#error ? null : result;
    if (this.#dialog.open) this.#draw();
  }

  async #more() {
    const at = this.#results.length;
    await this.#finder.more();
    this.#all("li a")[at]?.focus();
  }

  /** @param {string} selector @returns {HTMLElement[]} */
  #all(selector) {
    return [.../** @type {NodeListOf<HTMLElement>} */ (this.#dialog.querySelectorAll(selector))];
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    const stops = this.#all("li a, #saved-more");
    const at = stops.findIndex((stop) => (stop.closest("li") ?? stop).matches(":focus-within"));
    stops[at + step]?.focus();
  }

  /** @param {Result} result */
  #row(result) {
    const { view, run } = messageOption(this.#app, result);
    const open = (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      this.#dialog.close();
      run();
    };
    const id = `saved-${result.Post.ID}`;
    return html`<li>
      <a class="result" id=${id} href=${permalink(result.RoomName, result.Post.ID)} @click=${open}>${view}</a>
      <button class="icon-button is-saved" type="button" aria-label="Remove from saved" title="Remove from saved"
        aria-describedby=${id} @click=${() => this.#set(result, false)}>${icon("bookmark")}</button>
    </li>`;
  }

  get #status() {
    const { busy, results, next } = this.#finder;
    if (this.#removed) return "Removed from saved.";
    if (!results.length) return busy ? "Loading…" : "";
    return `${results.length}${next ? "+" : ""} message${results.length > 1 || next ? "s" : ""}`;
  }

  #view() {
    const { busy, problem, results, next } = this.#finder;
    const [error, removed] = [this.#error || problem, this.#removed];
    const close = { id: "saved-close", sign: "close", label: "Close", run: () => this.#dialog.close() };
    const button = (/** @type {string} */ id, /** @type {string} */ label, /** @type {() => void} */ run) =>
      html`<button id=${id} type="button" @click=${run}>${label}</button>`;
    const none = html`<div class="empty">
      <span class="emblem">${icon("bookmark")}</span>
      <h3>Nothing saved yet</h3>
      <p>Choose “Save for later” in a message's menu to keep it here. Only you see this list.</p>
    </div>`;
    return html`<div class="saved-list" @keydown=${(/** @type {KeyboardEvent} */ event) => this.#onKey(event)}>
      <div class="saved-head"><h2>Saved</h2>${iconButton(close)}</div>
      <div class="found">
        ${!results.length && !busy && !problem && none}
        <ul>${keyed(results, (/** @type {Result} */ { Post }) => Post.ID, this.#row.bind(this))}</ul>
        ${next !== null && button("saved-more", "Show older messages", () => this.#more())}
      </div>
      <div class="saved-foot">
        <p class="note ${error && "bad"}" id="saved-status" role="status">${error || this.#status}</p>
        ${problem ? button("saved-retry", "Try again", () => this.#refresh()) : null}
        ${removed && !problem && button("saved-undo", "Undo", () => this.#set(removed, true))}
      </div>
    </div>`;
  }

  // If the focused row goes, the one in its place takes the focus. Its link does, so that a held key removes no more.
  #draw() {
    const focused = this.#dialog.querySelector(":focus");
    const at = this.#all("li").findIndex((row) => row.contains(focused));
    render(this.#view(), this.#dialog);
    if (!focused || focused.isConnected) return;
    const links = this.#all("li a");
    (links[Math.min(at, links.length - 1)] ?? this.#all("#saved-close")[0]).focus();
  }
}
