// For administrators: who changed what, the newest first. A download has what the page shows.

import { isRefusal } from "../state/rights.js";
import { sentences, t, tc } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { refusalView, searchField } from "../ui/controls.js";
import { saveFile } from "../ui/download.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { AuditLimit } from "./audit-limit.js";
import { search, searchedFile } from "./audit-search.js";
import { originText, sentenceOf } from "./audit-sentences.js";
import { nameText, valueText } from "./audit-values.js";

const PAGE_SIZE = 100;
const NO_FILTERS = { contains: "", by: "", first: "", last: "" };

/** @typedef {import("../protocol.js").Act} Act */
/** @typedef {NonNullable<Act["Values"]>} Values */

/** @param {Values} values */
const valuesView = (values) => html`<dl class="audit-values">${Object.entries(values).map(([name, value]) =>
  html`<div><dt>${nameText(name)}</dt><dd><bdi>${valueText(name, value)}</bdi></dd></div>`)}</dl>`;

/** Draws one record. That of a room's member lists no values, because its sentence has them. @param {Act} act */
const actView = ({ At, By, From, What, Of, Detail, Values }) => html`<li><div>
  ${sentenceOf({ By, From, What, Of, Values }).map((part) => (typeof part === "string" ? part : html`<bdi class="label">${part.name}</bdi>`))}
  ${Values && !(Values.RoomName && Values.User) && valuesView(Values)}
  <small><time datetime=${At}>${momentText(new Date(At))}</time>${From && ` · ${originText(From)}`}${Detail && html` · <bdi lang="en">${Detail}</bdi>`}</small>
</div></li>`;

/** The start of a day here, so many days later. @param {string} day */
function startOf(day, later = 0) {
  const start = new Date(`${day}T00:00`);
  start.setDate(start.getDate() + later);
  return start.getFullYear() >= 1970 && start.getFullYear() < 10_000 ? start.toISOString() : undefined; // It is being typed.
}

export class AuditPage {
  #chat;
  #draw;
  #form;
  #limit;
  /** @type {Act[] | null} */
  #acts = null;
  #hasMore = false;
  #isSearching = false;
  /** @type {any} */
  #problem = null;
  #filters = NO_FILTERS;
  #turn = 0;
  /** @type {Promise<unknown>} */
  #asked = Promise.resolve();

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#chat = app.chat;
    this.#limit = new AuditLimit(app, draw, () => this.#load([]));
    this.#draw = draw;
    this.#form = new Form("audit-filters", draw);
  }

  enter() {
    this.#limit.enter();
    this.#load([]);
  }

  leave() {
    this.#turn += 1;
    [this.#acts, this.#problem, this.#filters] = [null, null, NO_FILTERS];
    this.#form.reset();
    this.#limit.leave();
  }

  get #query() {
    const { by, first, last } = this.#filters;
    return { by: by.trim() || undefined, since: startOf(first), until: startOf(last, 1) };
  }

  /** @param {Act[]} kept The records before the next page. */
  async #load(kept) {
    const turn = ++this.#turn;
    // Typing starts the next search only when the last one's request has ended.
    await this.#asked;
    if (turn === this.#turn) this.#asked = this.#read(kept, () => turn === this.#turn);
  }

  /** Draws what it finds as it goes, since a search may read years of records. @param {Act[]} kept @param {() => boolean} isCurrent */
  async #read(kept, isCurrent) {
    /** @type {Act[]} */
    const found = [];
    try {
      for await (const acts of search(this.#chat, this.#filters.contains, { ...this.#query, before: kept.at(-1)?.ID }, PAGE_SIZE + 1)) {
        if (!isCurrent()) return;
        found.push(...acts);
        [this.#acts, this.#hasMore] = [[...kept, ...found.slice(0, PAGE_SIZE)], found.length > PAGE_SIZE];
        [this.#problem, this.#isSearching] = [null, true];
        if (this.#hasMore) break;
        this.#draw();
      }
    } catch (problem) {
      if (isCurrent()) this.#problem = problem;
    }
    this.#isSearching = false;
    this.#draw();
  }

  /** @param {keyof typeof NO_FILTERS} name @param {string} value */
  #filter(name, value) {
    this.#filters = { ...this.#filters, [name]: value };
    this.#load([]);
  }

  view() {
    const [problem, acts, form] = [this.#problem, this.#acts, this.#form];
    if (problem && isRefusal(problem)) return refusalView("audit", problem);
    if (!acts && !problem) return html`<p class="help">${t("Loading…")}</p>`;
    const field = (/** @type {keyof typeof NO_FILTERS} */ name, /** @type {string} */ label, /** @type {string} */ type) =>
      form.labelled({ name, label, hint: "", codes: null }, (/** @type {any} */ { id }) => html`
        <input id=${id} type=${type} maxlength="255" autocomplete="off" autocapitalize="none"
          @input=${(/** @type {any} */ event) => this.#filter(name, event.target.value)} />`);
    const sought = this.#filters.contains.trim();
    const download = async () => saveFile(await searchedFile(this.#chat, sought, this.#query), "audit.csv");
    const none = sought || Object.values(this.#query).some(Boolean) ? t("No record matches.") : t("Nothing is recorded yet.");
    return html`
      <div class="section-head">
        <div>
          <h2>${t("What administrators and owners did")}</h2>
          <p class="help">${sentences(
            // Translators: Quote the words that your sentences of the audit log use for "asked to".
            t("“Asked to” means that the request was recorded before it ran, so it may have been refused."),
            t("Up to 1,000 records a day are kept for each account that is not an administrator."),
          )}</p>
        </div>
        <button id="audit-download" type="button" aria-disabled=${form.busy} @click=${() => form.run(download)}>
          ${icon("download")}${t("Download CSV")}</button>
      </div>
      ${this.#limit.view()}
      <div class="audit-search">
        ${searchField("find-act", t("Find a name, address or value"), this.#filters.contains, (/** @type {string} */ text) => this.#filter("contains", text))}
      </div>
      <div class="form audit-filters">
        ${field("by", /* Translators: Filters the audit log by who acted. */ t("By the account"), "text")}${field("first", tc("date range", "From"), "date")}${field("last", tc("date range", "To"), "date")}
      </div>
      ${form.status()}
      ${problem && html`<p class="status-line bad" role="alert">
        ${errorText(problem)} <button type="button" @click=${() => this.enter()}>${t("Try again")}</button></p>`}
      <ul class="entries sessions" id="audit">${keyed(acts ?? [], (/** @type {Act} */ { ID }) => ID, actView)}</ul>
      <p class="help" role="status">${this.#isSearching ? t("Searching…") : !problem && acts?.length === 0 && none}</p>
      ${this.#hasMore && html`<button id="audit-more" type="button" @click=${() => this.#load(acts ?? [])}>${t("Show older")}</button>`}`;
  }
}
