// A search in the file that the reader shows. It reads only as far as its list of results reaches.

import { t, tn } from "../text/i18n.js";
import { html } from "../ui/render.js";

/**
 * @typedef {object} Hit A line, a row or a passage that has the words.
 * @property {string} place Its line, row or page, for people.
 * @property {string} excerpt
 * @property {number} part
 * @property {number} index Which line, row or page of that part has it.
 * @property {import("./pattern.js").Pattern} pattern
 * @property {boolean} [isRow]
 *
 * @typedef {AsyncGenerator<Hit | null>} Hits Null follows each part or page, so that a search without hits can be ended too.
 */

const HITS_AT_ONCE = 200;
const MARKS_MAX = 100; // in one line, which can fill a whole part
const BEFORE = 60; // characters of an excerpt
const AFTER = 160;

/** Returns the text around a position. It is a copy, since a slice would keep the whole text in memory. @param {string} text @param {number} at */
export function excerptOf(text, at) {
  const characters = [...text.slice(Math.max(0, at - BEFORE), at + AFTER)].filter((each) => !/\p{Cs}/u.test(each));
  return [at > BEFORE ? "…" : "", ...characters, at + AFTER < text.length ? "…" : ""].join("");
}

/** @param {string} text @param {Hit["pattern"]} pattern */
export function marked(text, pattern) {
  const pieces = [];
  let done = 0;
  for (const [start, end] of pattern.spansIn(text)) {
    pieces.push(text.slice(done, start), html`<mark>${text.slice(start, end)}</mark>`);
    done = end;
    if (pieces.length >= 2 * MARKS_MAX) break;
  }
  return [...pieces, text.slice(done)];
}

export class Search {
  /** @type {Hit[]} */
  hits = [];
  isComplete = false;
  isRunning = false;
  #isEnded = false;
  #source;
  #changed;

  /** @param {Hits} source @param {() => void} changed */
  constructor(source, changed) {
    this.#source = source;
    this.#changed = changed;
  }

  /** Reads on until the list is longer by `HITS_AT_ONCE`. Rejects if the file cannot be read. */
  async extend() {
    if (this.isRunning) return;
    this.isRunning = true;
    for (const wanted = this.hits.length + HITS_AT_ONCE; !this.#isEnded && !this.isComplete && this.hits.length < wanted; ) {
      const { done, value } = await this.#source.next();
      this.isComplete = Boolean(done);
      if (value) this.hits.push(value);
      else this.#changed();
    }
    this.isRunning = false;
    this.#changed();
  }

  end() {
    this.#isEnded = true;
  }

  get status() {
    const { length } = this.hits;
    if (this.isRunning) return t("Searching…");
    if (!length) return t("Nothing found.");
    return this.isComplete ? tn("{count} match", "{count} matches", length) : tn("First {count} match", "First {count} matches", length);
  }

  /** @param {(hit: Hit) => void} open @param {() => void} extend */
  view(open, extend) {
    return html`
      <ol class="reader-hits">${this.hits.map((hit) => html`
        <li><button type="button" @click=${() => open(hit)}>
          <small>${hit.place}</small> <span dir="auto">${marked(hit.excerpt, hit.pattern)}</span>
        </button></li>`)}
      </ol>
      ${!this.isComplete && this.hits.length >= HITS_AT_ONCE && html`
        <p class="reader-note"><button type="button" @click=${extend}>${t("Show more")}</button></p>`}`;
  }
}
