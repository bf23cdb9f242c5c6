// A composer's formatting buttons, and the preview of its text. The browser remembers whether the buttons are shown.

import { read, write } from "../state/storage.js";
import { t, tc } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html, memo } from "../ui/render.js";
import { mentionedIn } from "../writing/before-sending.js";
import { toggling } from "../writing/dialect.js";
import { asCode, asLink, prefixed, toggled } from "../writing/edits.js";
import { richText } from "./rich.js";

const PREVIEW_MAX = 32 * 1024; // characters; more cannot be sent

/** @type {[string, string, ReturnType<typeof toggling>][]} */
const MARKS = [
  ["bold", t("Bold"), toggling("bold")],
  ["italic", t("Italic"), (field) => toggled(field, "_")],
  ["struck", t("Strikethrough"), toggling("struck")],
  ["code", tc("source code", "Code"), asCode],
  ["link", t("Link"), asLink],
  ["list", t("List"), (field) => prefixed(field, "- ")],
  // Translators: a block quote
  ["quote", t("Quote"), (field) => prefixed(field, "> ")],
];

// The selection stays in the field, and a phone's keyboard as it is.
const keepFocus = (/** @type {Event} */ event) => event.preventDefault();

export class Toolbar {
  #isShown = Boolean(read("toolbar", false));
  #isPreviewing = false;
  #store;
  #writing;
  #draw;

  /** @param {import("../state/store.js").Store} store @param {import("../writing/writing.js").Writing} writing @param {() => void} draw */
  constructor(store, writing, draw) {
    this.#store = store;
    this.#writing = writing;
    this.#draw = draw;
  }

  /** @param {string} id */
  button(id) {
    const toggle = () => {
      this.#isShown = !this.#isShown;
      write("toolbar", this.#isShown);
      this.#draw();
    };
    return html`<button class="icon-button" id=${id} type="button" aria-label=${t("Formatting")} title=${t("Formatting")}
      aria-expanded=${this.#isShown} @mousedown=${keepFocus} @click=${toggle}>${icon("format")}</button>`;
  }

  /** @param {string} text @param {() => string} markdown Returns what would be sent. */
  view(text, markdown) {
    if (!this.#isShown) return null;
    const button = (/** @type {string} */ sign, /** @type {string} */ label, /** @type {() => void} */ run, /** @type {boolean | null} */ isOn = null) => html`
      <button class="icon-button" type="button" aria-label=${label} title=${label} aria-pressed=${isOn}
        @mousedown=${keepFocus} @click=${run}>${icon(sign)}</button>`;
    const preview = () => {
      this.#isPreviewing = !this.#isPreviewing;
      this.#draw();
    };
    return html`
      ${this.#isPreviewing && text.trim() && text.length <= PREVIEW_MAX && this.#preview(markdown())}
      <div class="toolbar" role="group" aria-label=${t("Formatting")}>
        ${MARKS.map(([sign, label, edit]) => button(sign, label, () => this.#writing.format(edit)))}
        ${button("eye", t("Preview"), preview, this.#isPreviewing)}
        ${button("help", t("Formatting and shortcuts"), () => this.#writing.showHelp())}
      </div>`;
  }

  /** @param {string} text */
  #preview(text) {
    const { name: me, rooms } = this.#store;
    const shown = () => richText(text, /** @type {any} */ ({ me, mentioned: mentionedIn(text), rooms }));
    return html`<div class="preview" role="region" aria-label=${t("Preview")} tabindex="0">${memo([text], shown)}</div>`;
  }
}
