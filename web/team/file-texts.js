// For administrators: how many files can be searched by their text, and how many are still to be read.

import { sentences, t, tn } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { html } from "../ui/render.js";

const LOOK_MS = 2000;

/** @typedef {import("../protocol.js").FileTexts} Counts */

/** @param {Counts} counts */
const countsText = ({ Searchable, Waiting, WithoutText, IsListing }) => sentences(
  tn("{count} file can be searched.", "{count} files can be searched.", Searchable),
  Waiting > 0 && tn("{count} file is still to be read.", "{count} files are still to be read.", Waiting),
  IsListing && t("Older files are still being counted."),
  WithoutText > 0 && tn(
    "{count} file has no text that can be read: it is a scan, encrypted or damaged.",
    "{count} files have no text that can be read: they are scans, encrypted or damaged.", WithoutText),
);

export class FileTextsProgress {
  #chat;
  #draw;
  /** @type {Counts | null} */
  #counts = null;
  /** @type {any} */
  #problem = null;
  #timer = 0;
  #turn = 0;

  /** @param {import("../app.js").Chat} chat @param {() => void} draw */
  constructor(chat, draw) {
    this.#chat = chat;
    this.#draw = draw;
  }

  /** Reads the counts, and reads them again for as long as files wait. */
  async enter() {
    const turn = ++this.#turn;
    clearTimeout(this.#timer);
    const [counts, problem] = await this.#chat.fileTexts().then((answer) => [answer, null], (failure) => [null, failure]);
    if (turn !== this.#turn) return;
    [this.#counts, this.#problem] = [counts, problem];
    if (this.#isAtWork || this.#awaitsUpgrade || problem?.passing) this.#timer = setTimeout(() => this.enter(), LOOK_MS);
    this.#draw();
  }

  leave() {
    this.#turn += 1;
    clearTimeout(this.#timer);
    [this.#counts, this.#problem] = [null, null];
  }

  get #isAtWork() {
    return Boolean(this.#counts?.Waiting || this.#counts?.IsListing);
  }

  get #awaitsUpgrade() {
    return this.#problem?.code === "upgrade_pending";
  }

  view() {
    const counts = this.#counts;
    if (!counts) return this.#problem && html`<p class="note ${!this.#awaitsUpgrade && "bad"}">${errorText(this.#problem)}</p>`;
    const done = counts.Searchable + counts.WithoutText;
    return html`<div id="file-texts">
      ${this.#isAtWork && html`<progress aria-labelledby="file-texts-counts" max=${done + counts.Waiting || 1} value=${counts.IsListing ? null : done}></progress>`}
      <p class="note" id="file-texts-counts">${countsText(counts)}</p>
    </div>`;
  }
}
