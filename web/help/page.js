// The page Help: all of the users' guide on one page, so that the browser's search finds everything.

import { language, t } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { chosenDialect } from "../writing/dialect.js";
import { showHelp } from "../writing/help.js";
import { blocksOf, OWN_SITE, PAGES } from "./guide.js";

/** @param {string} page */
async function load(page) {
  const response = await fetch(new URL(`web/guide/${page}.md`, document.baseURI));
  if (!response.ok) throw new Error(/* untranslated */ `${page}.md: ${response.status}`);
  return blocksOf(page, await response.text());
}

/** @param {any} part @returns {unknown} */
function inlineView(part) {
  if (typeof part === "string") return part;
  const content = part.inline?.map(inlineView) ?? part.text;
  if (part.kind === "code") return html`<code>${content}</code>`;
  if (part.kind === "strong") return html`<strong>${content}</strong>`;
  if (part.kind === "emphasis") return html`<em>${content}</em>`;
  if (part.kind !== "link") return content;
  if (part.href.startsWith(OWN_SITE)) return html`<a href=${part.href.slice(OWN_SITE.length)}>${content}</a>`;
  return html`<a href=${part.href} target="_blank" rel="noopener noreferrer">${content}</a>`;
}

/** @param {any} table */
function tableView({ rows: [head, ...rows] }) {
  const heading = (/** @type {any} */ { inline }) => (inline.length ? html`<th scope="col">${inline.map(inlineView)}</th>` : html`<td></td>`);
  const cell = (/** @type {any} */ { inline }) => html`<td>${inline.map(inlineView)}</td>`;
  return html`<table>
    <thead><tr>${head.cells.map(heading)}</tr></thead>
    <tbody>${rows.map((/** @type {any} */ { cells }) => html`<tr>${cells.map(cell)}</tr>`)}</tbody>
  </table>`;
}

/** @param {any} block @returns {unknown} */
function blockView(block) {
  const { kind, level, title, address, items } = block;
  if (kind === "heading" && level === 1) return html`<h2 data-address=${address} tabindex="-1">${title}</h2>`;
  if (kind === "heading" && level === 2) return html`<h3 data-address=${address} tabindex="-1">${title}</h3>`;
  if (kind === "heading") return html`<h4 data-address=${address} tabindex="-1">${title}</h4>`;
  if (kind === "table") return tableView(block);
  if (kind === "code") return html`<pre>${block.text}</pre>`;
  if (kind !== "list") return block.blocks?.map(blockView) ?? html`<p>${block.inline?.map(inlineView)}</p>`;
  const rows = items.map((/** @type {any} */ item) => html`<li>${item.blocks.map(blockView)}</li>`);
  return items[0].number === undefined ? html`<ul>${rows}</ul>` : html`<ol start=${items[0].number}>${rows}</ol>`;
}

/** A page's title, and its main headings. @param {any[]} blocks */
function contentsView(blocks) {
  const [first, ...others] = blocks.filter(({ kind, level }) => kind === "heading" && level <= 2);
  const link = (/** @type {any} */ { title, address }) => html`<a href=${address}>${title}</a>`;
  return html`<li><strong>${link(first)}</strong>${others.map(link)}</li>`;
}

export class HelpPage {
  #app;
  #draw;
  /** @type {any[][] | null} The blocks of each page. */
  #pages = null;
  #hasFailed = false;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    addEventListener("hashchange", () => this.#followAddress());
    // A link to the present address changes nothing, although the reader may have scrolled away.
    app.find("help-page").addEventListener("click", ({ target }) => {
      if (/** @type {Element} */ (target).closest("a")?.getAttribute("href") === location.hash) this.#followAddress();
    });
  }

  async enter() {
    this.#pages ??= await Promise.all(PAGES.map(load)).catch(() => null);
    this.#hasFailed = !this.#pages;
    this.#draw();
    this.#followAddress();
  }

  leave() {}

  #followAddress() {
    if (this.#app.store.shown !== "help") return;
    const page = this.#app.find("help-page");
    const heading = [...page.querySelectorAll("[data-address]")].find((each) => each.getAttribute("data-address") === location.hash);
    if (!(heading instanceof HTMLElement)) return page.scrollTo(0, 0);
    heading.focus({ preventScroll: true });
    heading.scrollIntoView();
  }

  view() {
    const pages = this.#pages;
    return html`
      <div class="section-head">
        <p class="help">${language !== "en" && t("The guide is in English.")}</p>
        <button id="help-keys" type="button" aria-haspopup="dialog" @click=${() => showHelp(chosenDialect())}>${t("Formatting and shortcuts")}</button>
      </div>
      ${this.#hasFailed && html`<p class="status-line bad" role="alert">
        ${t("The guide could not be loaded.")} <button type="button" @click=${() => this.enter()}>${t("Try again")}</button></p>`}
      ${pages && html`<div class="guide" id="guide" lang="en" dir="ltr" translate="yes">
        <ul class="contents">${pages.map(contentsView)}</ul>
        ${pages.flat().map(blockView)}
      </div>`}`;
  }
}
