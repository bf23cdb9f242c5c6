// A table for administrators. It loads all rows once, and then finds, filters, sorts and selects them in the browser.
// Only the first rows are drawn, so thousands open at once.

import { isRefusal } from "../state/rights.js";
import { rowsNamed, withRows } from "../text/csv-rows.js";
import { keysOf, rank } from "../text/finding.js";
import { listText, locale, t, tn } from "../text/i18n.js";
import { byName, cleanName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { iconButton, rowMenu, searchField } from "./controls.js";
import { saveFile } from "./download.js";
import { Form } from "./form.js";
import { icon } from "./icons.js";
import { showMenu } from "./menu.js";
import { html, keyed } from "./render.js";

const FIRST_ROWS = 25;
const MORE_ROWS = 100;
const DAY_MS = 86_400_000;

/**
 * @template Row
 * @typedef {object} Column A table's first column holds the row's name.
 * @property {string} title
 * @property {(row: Row) => string | number} value What it is sorted by.
 * @property {(row: Row) => unknown} view
 * @property {(row: Row) => unknown} [picture] A picture before the name, in the first column only.
 * @property {boolean} [isFigure] A numeric column: it sorts descending first, and a phone labels each value.
 */

/**
 * @template Row
 * @typedef {object} Options
 * @property {string} id The ID of the table's body, and the prefix of its other elements' IDs.
 * @property {string} label
 * @property {string} searchLabel
 * @property {string} path The route that gives the table as a file with `format=csv`.
 * @property {(row: Row) => string} firstCellOf In that file.
 * @property {(signal: AbortSignal) => Promise<Row[]>} load
 * @property {(row: Row) => string | number} keyOf
 * @property {(row: Row) => string} nameOf
 * @property {(row: Row) => (string | undefined)[]} textsOf What the search looks at.
 * @property {Column<Row>[]} columns
 * @property {[string, (row: Row) => unknown][]} filters Each filter's label and predicate. The first is the default.
 * @property {(count: number) => string} countText
 * @property {(query: string) => string} noneText
 * @property {(row: Row) => unknown[]} menu
 * @property {(rows: Row[]) => ({ label: string, run(): unknown } | false)[]} actions For the selected rows.
 */

const dates = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeZone: "UTC" });

/** A day such as "2027-01-31", or a dash. @param {string | undefined} day */
export const dayView = (day) => (day ? html`<time datetime=${day}>${dates.format(new Date(day))}</time>` : "–");

/** Whether a day is more than that many days ago, or unknown. @param {string | undefined} day @param {number} days */
export const isOlder = (day, days) => !day || Date.parse(day) < Date.now() - (days + 1) * DAY_MS;

/** Lists the selected rows in a dialog, because the search may hide some of them. @param {string[]} names */
export const selectedNames = (names) => html`<p class="selected-names scrolls" tabindex="0">${listText(names)}</p>`;

/** @template {object} Row */
export class Table {
  /** @type {Row[] | null} Null until they are loaded. */
  rows = null;
  /** @type {any} Why the last load failed. */
  problem = null;
  #options;
  #chat;
  #draw;
  #loading = new AbortController();
  #query = "";
  #filter = 0;
  #sort = { column: 0, isDescending: false };
  #limit = FIRST_ROWS;
  /** @type {Set<string | number>} The selected rows' keys. They survive a new search, so rows can be collected over several. */
  #selected = new Set();
  /** @type {Row | null} Where a click with Shift begins. */
  #anchor = null;
  /** @type {Row[]} */
  #sorted = [];
  /** @type {Row[]} */
  #found = [];
  /** @type {WeakMap<Row, string[]>} */
  #searchKeys = new WeakMap();

  /** @param {import("../app.js").Chat} chat @param {() => void} draw @param {Options<Row>} options */
  constructor(chat, draw, options) {
    this.#chat = chat;
    this.#draw = draw;
    this.#options = options;
    this.form = new Form(options.id, draw);
  }

  get isRefused() {
    return Boolean(this.problem && isRefusal(this.problem));
  }

  /** Loads the rows. Resolves to false if a later load or a reset aborted this one. */
  async load() {
    this.#loading.abort();
    const { signal } = (this.#loading = new AbortController());
    const [rows, problem] = await this.#options.load(signal).then((found) => [found, null], (failure) => [this.rows, failure]);
    if (signal.aborted) return false;
    [this.rows, this.problem] = [rows, problem];
    this.#order();
    return true;
  }

  reset() {
    this.#loading.abort();
    [this.rows, this.problem, this.#query, this.#filter, this.#limit] = [null, null, "", 0, FIRST_ROWS];
    [this.#sorted, this.#found] = [[], []];
    this.#selected.clear();
    this.form.reset();
  }

  clearSelection() {
    this.#selected.clear();
    this.#draw();
  }

  /**
   * Calls `change` for one row after the other, and then loads again. It stops at the first failure and names that row.
   * Rows that are not done stay selected.
   * @param {Row[]} rows @param {(row: Row) => Promise<unknown>} change @param {string} done
   */
  async changeEach(rows, change, done) {
    let current = rows[0];
    const isDone = await this.form.run(async (/** @type {() => boolean} */ isCurrent) => {
      try {
        for (current of rows) {
          await change(current);
          this.#selected.delete(this.#options.keyOf(current));
        }
      } finally {
        if (isCurrent()) await this.load();
      }
    }, done);
    if (isDone) this.clearSelection();
    else if (this.form.bad && rows.length > 1) {
      this.form.setStatus(t("Stopped at {name}: {reason}", { name: this.#options.nameOf(current), reason: this.form.text }), true);
    }
  }

  #order() {
    const { columns } = this.#options;
    const { column, isDescending } = this.#sort;
    const by = (/** @type {Column<Row>} */ { value }, /** @type {Row} */ a, /** @type {Row} */ b) => {
      const [first, second] = [value(a), value(b)];
      return typeof first === "string" ? byName(first, String(second)) : first - Number(second);
    };
    this.#sorted = [...(this.rows ?? [])].sort((a, b) => (isDescending ? -1 : 1) * by(columns[column], a, b) || by(columns[0], a, b));
    this.#narrow();
  }

  #narrow() {
    const { filters, textsOf } = this.#options;
    const wanted = keysOf(cleanName(this.#query));
    const isFound = (/** @type {Row} */ row) => {
      if (!this.#searchKeys.has(row)) this.#searchKeys.set(row, textsOf(row).flatMap((text) => (text ? keysOf(text) : [])));
      return rank(this.#searchKeys.get(row) ?? [], wanted) < Infinity;
    };
    this.#found = this.#sorted.filter((row) => filters[this.#filter][1](row) && (!wanted[0] || isFound(row)));
    this.#draw();
  }

  /** @param {string} query @param {number} filter */
  #search(query, filter) {
    [this.#query, this.#filter, this.#limit] = [query, filter, FIRST_ROWS];
    this.#narrow();
  }

  /** Sorts by a column, or reverses the order if it is sorted by that one already. @param {number} column */
  #sortBy(column) {
    const isDescending = column === this.#sort.column ? !this.#sort.isDescending : Boolean(this.#options.columns[column].isFigure);
    this.#sort = { column, isDescending };
    this.#order();
  }

  /** @param {Row[]} rows @param {boolean} isSelected */
  #select(rows, isSelected) {
    for (const row of rows) this.#selected[isSelected ? "add" : "delete"](this.#options.keyOf(row));
    this.#draw();
  }

  /** @param {Row} row @param {MouseEvent} event */
  #tick(row, { shiftKey, target }) {
    const [to, from] = [row, this.#anchor].map((each) => (each ? this.#found.indexOf(each) : -1));
    this.#anchor = row;
    const rows = shiftKey && from >= 0 ? this.#found.slice(Math.min(from, to), Math.max(from, to) + 1) : [row];
    this.#select(rows, /** @type {HTMLInputElement} */ (target).checked);
  }

  async #download() {
    const { path, firstCellOf } = this.#options;
    const names = this.#found.map(firstCellOf);
    const whole = /** @type {Blob} */ (await (await this.#chat.request(path, { format: "csv" })).json());
    saveFile(await withRows(whole, (rows) => rowsNamed(rows, names)), `${path.split("/").at(-1)}.csv`);
  }

  /** @param {Row} row */
  #row(row) {
    const { keyOf, nameOf, menu, columns: [first, ...others] } = this.#options;
    const isSelected = this.#selected.has(keyOf(row));
    return html`<tr class=${isSelected ? "selected" : null}>
      <td class="tick"><label><input type="checkbox" aria-label=${t("Select {name}", { name: nameOf(row) })} .checked=${isSelected}
        @click=${(/** @type {MouseEvent} */ event) => this.#tick(row, event)} /></label></td>
      <td class="picture">${first.picture?.(row)}</td>
      <th scope="row">${first.view(row)}</th>
      ${others.map(({ title, view, isFigure }) => html`<td data-label=${isFigure ? title : null}>${view(row)}</td>`)}
      <td>${rowMenu(nameOf(row), this.form.busy, () => menu(row))}</td>
    </tr>`;
  }

  /** The number of rows, or what can be done with the selected ones. */
  #bar() {
    const { id, keyOf, countText, columns, actions } = this.#options;
    const isSelected = (/** @type {Row} */ row) => this.#selected.has(keyOf(row));
    const [selected, found, { busy }] = [this.#sorted.filter(isSelected), this.#found, this.form];
    const isAll = found.length > 0 && found.every(isSelected);
    const sortItems = () => columns.map(({ title }, at) => ({ label: title, radio: true, checked: at === this.#sort.column, run: () => this.#sortBy(at) }));
    const showSorts = (/** @type {Event} */ { currentTarget }) => showMenu(currentTarget, sortItems(), t("Sort"));
    const buttons = selected.length
      ? html`${actions(selected).map((action) => action && html`<button type="button" aria-disabled=${busy} @click=${() => busy || action.run()}>${action.label}</button>`)}
        ${iconButton({ id: `${id}-unselect`, sign: "close", label: t("Clear the selection"), run: () => this.clearSelection() })}`
      : html`<button class="sort" type="button" aria-haspopup="menu" @click=${showSorts}>${t("Sort")}</button>
        <button id="${id}-download" type="button" aria-disabled=${busy}
          @click=${() => this.form.run(() => this.#download())}>${icon("download")}${t("Download CSV")}</button>`;
    return html`<div class="table-bar ${selected.length > 0 && "selected"}" id="${id}-bar">
      <label class="tick"><input id="${id}-all" type="checkbox" aria-label=${t("Select all that match")} ?disabled=${!found.length} .checked=${isAll}
        .indeterminate=${!isAll && found.some(isSelected)} @click=${() => this.#select(found, !isAll)} /></label>
      <span id="${id}-count" role="status">${selected.length ? tn("{count} selected", "{count} selected", selected.length) : countText(found.length)}</span>
      ${buttons}
    </div>`;
  }

  /** @param {unknown} button Stands beside the search. */
  view(button) {
    const { id, label, searchLabel, columns, filters, keyOf, noneText } = this.#options;
    const [found, { column, isDescending }] = [this.#found, this.#sort];
    const heading = (/** @type {Column<Row>} */ { title }, /** @type {number} */ at) => html`
      <th scope="col" aria-sort=${at !== column ? null : isDescending ? "descending" : "ascending"}>
        <button type="button" @click=${() => this.#sortBy(at)}>${title}${at === column && icon(isDescending ? "down" : "up")}</button>
      </th>`;
    const showMore = () => {
      this.#limit += MORE_ROWS;
      this.#draw();
    };
    return html`
      <div class="section-head table-tools">
        ${searchField(`${id}-search`, searchLabel, this.#query, (/** @type {string} */ text) => this.#search(text, this.#filter))}
        <select id="${id}-filter" aria-label=${t("Filter")}
          @change=${(/** @type {{ target: HTMLSelectElement }} */ { target }) => this.#search(this.#query, target.selectedIndex)}>
          ${filters.map(([text], at) => html`<option .selected=${at === this.#filter}>${text}</option>`)}
        </select>
        ${button}
      </div>
      ${this.problem && html`<p class="status-line bad" role="alert">
        ${errorText(this.problem)} <button type="button" @click=${() => this.load()}>${t("Try again")}</button>
      </p>`}
      <div class="table-top">${this.form.status()}${this.rows && this.#bar()}</div>
      <table class="listing sortable" aria-label=${label} ?hidden=${!found.length}>
        <thead><tr><td colspan="2"></td>${columns.map(heading)}<th scope="col"><span class="hidden">${t("Actions")}</span></th></tr></thead>
        <tbody id=${id}>${keyed(found.slice(0, this.#limit), keyOf, (/** @type {Row} */ row) => this.#row(row))}</tbody>
      </table>
      <p class="help table-end" id="${id}-none" role="status">${this.rows ? !found.length && noneText(cleanName(this.#query)) : !this.problem && t("Loading…")}</p>
      ${found.length > this.#limit && html`<button class="table-end" id="${id}-more" type="button" @click=${showMore}>${t("Show more")}</button>`}`;
  }
}
