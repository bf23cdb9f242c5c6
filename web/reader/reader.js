// The dialog that shows one file. It holds one part at a time, so a large file costs no more than a small one.

import { fileLabel } from "../files/cards.js";
import { shownName } from "../files/kinds.js";
import { filePath, Source } from "../files/source.js";
import { t, tc } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { Pattern } from "./pattern.js";
import { openPdf } from "./pdf.js";
import { Quoted } from "./quoted.js";
import { Search } from "./search.js";
import { openText } from "./text.js";

/**
 * @typedef {object} Host What the dialog offers to the code that shows a PDF or a text.
 * @property {HTMLElement} stage The scrolling element that holds the content.
 * @property {number} size The file's size in bytes.
 * @property {(start: number, end: number) => Promise<Uint8Array>} read Downloads a range of the file, without the byte at `end`.
 * @property {AbortSignal} signal Aborted when the dialog closes or shows a failure.
 * @property {(part?: number) => void} show Shows that part, or the current one again.
 * @property {(problem: unknown) => void} fail Shows the problem in place of the content.
 *
 * @typedef {object} Content An opened file.
 * @property {number} parts The number of parts that it is shown in.
 * @property {(part: number, hit?: Hit) => Promise<unknown>} view Loads a part, and resolves to what shows it, with the class `reader-hit` at the hit.
 * @property {(pattern: Pattern) => import("./search.js").Hits} search
 * @property {() => unknown} controls Returns the buttons below the content.
 * @property {boolean} [isSequential] A part can be shown only after the one before it.
 *
 * @typedef {import("./search.js").Hit} Hit
 */

const SEARCH_AFTER_MS = 400;

export class Reader {
  #app;
  #dialog;
  #file;
  #format;
  #source;
  #isOpen = true;
  #attempt = new AbortController();
  /** @type {Content | null} */
  #content = null;
  /** @type {unknown} The part or the failure that is shown. Null while loading. */
  #view = null;
  #part = 0;
  #turn = 0;
  /** @type {Search | null} */
  #search = null;
  #showsHits = false;
  #opened = -1; // the index of the hit that was opened last
  #searchTimer = 0;
  /** @type {Quoted | null} The place that is to be shown, until it is found or the user takes over. */
  #quoted = null;

  /**
   * @param {import("../app.js").App} app @param {HTMLDialogElement} dialog
   * @param {import("../protocol.js").File} file @param {"pdf" | "table" | "text"} format
   */
  constructor(app, dialog, file, format) {
    this.#app = app;
    this.#dialog = dialog;
    this.#file = file;
    this.#format = format;
    this.#source = new Source(app.chat, file, { changed: () => this.#draw() });
  }

  /**
   * Opens the dialog. It closes when the file's message is deleted, or hidden from this user.
   * @param {HTMLElement} link The file's link in that message.
   * @param {import("./quoted.js").Quote} [quote] What a search result has quoted of the file.
   */
  open(link, quote) {
    this.#quoted = quote ? new Quoted(quote) : null;
    const dialog = this.#dialog;
    const removals = new MutationObserver(() => link.isConnected || dialog.close());
    // The browser's own search would see only the part that is shown.
    const pressed = (/** @type {KeyboardEvent} */ event) => {
      const field = dialog.querySelector("input");
      if (event.key !== "f" || !(event.ctrlKey || event.metaKey) || !field || event.target === field) return;
      event.preventDefault();
      field.focus();
      field.select();
    };
    const closed = () => {
      // The event comes late, so it may be that of the file before.
      if (!dialog.open) render(null, dialog);
      else if (dialog.dataset.hash === this.#file.Hash) return;
      dialog.removeEventListener("close", closed);
      dialog.removeEventListener("keydown", pressed);
      this.#endSearch();
      removals.disconnect();
      this.#isOpen = false;
      this.#attempt.abort();
      this.#source.close();
    };
    removals.observe(document.body, { childList: true, subtree: true });
    dialog.addEventListener("close", closed);
    dialog.addEventListener("keydown", pressed);
    dialog.setAttribute("aria-label", shownName(this.#file));
    dialog.dataset.hash = this.#file.Hash;
    this.#load();
    dialog.showModal();
  }

  async #load() {
    const { signal } = (this.#attempt = new AbortController());
    this.#view = null;
    this.#draw();
    /** @type {Host} */
    const host = {
      stage: this.#stage,
      size: this.#file.Size,
      read: (start, end) => this.#read(start, Math.min(end, this.#file.Size), signal),
      signal,
      show: (part = this.#part) => {
        if (signal.aborted) return;
        this.#endSearch(); // Its hits are those of another encoding or view.
        this.#show(part);
      },
      fail: (problem) => signal.aborted || this.#fail(problem),
    };
    const content = await (this.#format === "pdf" ? openPdf(host) : openText(host, this.#format === "table")).catch(host.fail);
    if (!content || signal.aborted) return;
    this.#content = content;
    if (this.#quoted?.word) this.#findQuoted(this.#quoted);
    else this.#show(content.isSequential ? 0 : this.#part);
  }

  /** @param {Quoted} quoted */
  #findQuoted(quoted) {
    this.#find(quoted.word);
    this.#quoted = quoted;
    /** @type {HTMLInputElement} */ (this.#dialog.querySelector("input")).value = quoted.word;
  }

  /** Draws a search's progress, or shows the quoted place as soon as that is known. @param {Search} search */
  #follow(search) {
    const hit = this.#quoted?.among(search.hits, search.isRunning);
    if (hit) this.#openHit(search, hit);
    else if (this.#quoted && !search.isRunning) {
      this.#endSearch();
      this.#show(0);
    } else this.#draw();
  }

  /** @param {Search} search @param {Hit} hit */
  #openHit(search, hit) {
    [this.#opened, this.#quoted] = [search.hits.indexOf(hit), null];
    this.#show(hit.part, { hit });
  }

  /** @param {number} start @param {number} end @param {AbortSignal} signal */
  async #read(start, end, signal) {
    if (start >= end) return new Uint8Array();
    return new Uint8Array(await (await this.#app.chat.download(this.#file, { range: [start, end], signal })).arrayBuffer());
  }

  /** @param {number} part @param {{ atEnd?: boolean, hit?: Hit }} where */
  async #show(part, { atEnd = false, hit } = {}) {
    const [turn, { signal }] = [++this.#turn, this.#attempt];
    const isCurrent = () => turn === this.#turn && !signal.aborted;
    [this.#part, this.#view, this.#showsHits] = [part, null, false];
    this.#draw();
    const view = await this.#content?.view(part, hit).catch((problem) => isCurrent() && this.#fail(problem));
    if (!isCurrent()) return;
    this.#view = view;
    this.#draw();
    this.#stage.scrollTo(0, atEnd ? this.#stage.scrollHeight : 0);
    const place = this.#stage.querySelector(".reader-hit");
    (place?.querySelector("mark") ?? place)?.scrollIntoView({ block: this.#format === "pdf" ? "start" : "center" });
  }

  #endSearch() {
    clearTimeout(this.#searchTimer);
    this.#search?.end();
    this.#search = this.#quoted = null;
  }

  /** Lists the places that have these words. Without any, it shows the file again. @param {string} query */
  #find(query) {
    this.#endSearch();
    if (!this.#content) return;
    if (!query.trim()) return this.#showsHits ? this.#show(this.#part) : this.#draw();
    const search = (this.#search = new Search(this.#content.search(new Pattern(query)), () => search === this.#search && this.#follow(search)));
    this.#extend(search);
    this.#showHits();
  }

  /** @param {Search} search */
  #extend(search) {
    search.extend().catch((problem) => search === this.#search && this.#fail(problem));
  }

  /** @param {number} [index] The hit that gets the focus. */
  #showHits(index = -1) {
    this.#showsHits = true;
    this.#draw();
    this.#stage.scrollTo(0, 0);
    this.#stage.querySelectorAll("button")[index]?.focus();
  }

  /** @param {Search} search */
  #hitsView(search) {
    return search.view((hit) => this.#openHit(search, hit), () => this.#extend(search));
  }

  #searchBar() {
    const search = this.#search;
    const typed = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
      clearTimeout(this.#searchTimer);
      this.#searchTimer = setTimeout(() => this.#find(target.value), SEARCH_AFTER_MS);
    };
    const submit = (/** @type {any} */ event) => {
      event.preventDefault();
      this.#find(event.target.elements[0].value);
    };
    return html`
      <form class="reader-search" role="search" @submit=${submit}>
        <input type="search" dir="auto" maxlength="200" autocomplete="off" aria-label=${t("Search in this file")}
          placeholder=${t("Search in this file")} @input=${typed} />
        <span role="status">${this.#showsHits && search?.status}</span>
        ${search && !this.#showsHits && html`<button type="button" @click=${() => this.#showHits(this.#opened)}>${t("All matches")}</button>`}
      </form>`;
  }

  /** @param {unknown} problem */
  #fail(problem) {
    this.#attempt.abort();
    this.#content = null;
    this.#endSearch();
    this.#view = html`
      <div class="reader-note">
        <p role="alert">${errorText(problem)}</p>
        <button type="button" @click=${() => this.#load()}>${t("Try again")}</button>
      </div>`;
    this.#draw();
  }

  get #stage() {
    return /** @type {HTMLElement} */ (this.#dialog.querySelector(".reader-stage"));
  }

  /** @param {Content} content */
  #pager({ parts, isSequential }) {
    const at = this.#part;
    /** @param {string} label @param {number} part @param {string} [sign] */
    const button = (label, part, sign) => {
      const isOff = part < 0 || part >= parts || part === at || !this.#view;
      return html`<button class=${sign && "icon-button"} type="button" aria-label=${label} aria-disabled=${isOff}
        @click=${() => isOff || this.#show(part, { atEnd: !sign && part > 0 })}>${sign ? icon(sign) : label}</button>`;
    };
    return parts > 1 && html`
      <div>
        ${button(tc("place in a file", "Start"), 0)}${button(t("Previous part"), at - 1, "previous")}
        <span role="status">${/* Translators: A large file is shown in parts. */ t("Part {number} of {total}", { number: at + 1, total: parts })}</span>
        ${button(t("Next part"), at + 1, "next")}${!isSequential && button(tc("place in a file", "End"), parts - 1)}
      </div>`;
  }

  #draw() {
    if (!this.#isOpen) return;
    const [file, content, dialog] = [this.#file, this.#content, this.#dialog];
    const hits = this.#showsHits && this.#search && this.#hitsView(this.#search);
    render(html`
      <div class="viewer-bar">
        ${fileLabel(file, this.#source.failure || undefined)}
        <a class="button icon-button" href="${filePath(file)}?download=true" download=${file.Name} aria-label=${t("Download")} title=${t("Download")}
          @click=${(/** @type {Event} */ event) => this.#source.download(event, this.#app.store.other)}>${icon("download")}</a>
        <button class="icon-button" type="button" aria-label=${t("Close")} title=${t("Close")} @click=${() => dialog.close()}>${icon("close")}</button>
      </div>
      ${content && this.#searchBar()}
      <div class="reader-stage" role="region" aria-label=${t("Content")} tabindex="0" autofocus>
        ${hits || (this.#view ?? html`<p class="reader-note" role="status">${t("Loading…")}</p>`)}
      </div>
      <div class="reader-controls">${content && !hits && [this.#pager(content), content.controls()]}</div>`, dialog);
    if (!dialog.contains(document.activeElement)) this.#stage.focus();
  }
}
