// Finds the place in a file that a search result has quoted. No DOM.

import { Pattern } from "./pattern.js";

const NEIGHBOURS = 3; // words on each side, which a hit's excerpt has room for

/** @typedef {{ text: string, marked: boolean }[]} Quote */

/** @param {Quote} parts */
const wordsOf = (parts) => parts.map(({ text }) => text).join("").match(/[\p{L}\p{M}\p{N}]+/gu) ?? [];

/**
 * The server reads a file with other libraries than the page, so a quote is seldom found whole.
 * Its longest marked word is searched, and the words around that tell which of the hits was meant.
 */
export class Quoted {
  word;
  #neighbours;

  /** @param {Quote} quote */
  constructor(quote) {
    const lengths = quote.map(({ text, marked }) => (marked ? text.length : 0));
    const at = lengths.indexOf(Math.max(...lengths));
    const around = [...wordsOf(quote.slice(0, at)).slice(-NEIGHBOURS), ...wordsOf(quote.slice(at + 1)).slice(0, NEIGHBOURS)];
    this.word = quote[at]?.marked ? quote[at].text : "";
    this.#neighbours = around.map((word) => new Pattern(word));
  }

  /**
   * Returns the first of the hits that have the most neighbours. While more may come, only one that has them all.
   * @template {{ excerpt: string }} Hit @param {Hit[]} hits @param {boolean} mayGrow
   * @returns {Hit | undefined}
   */
  among(hits, mayGrow) {
    const counts = hits.map(({ excerpt }) => this.#neighbours.filter((word) => !word.spansIn(excerpt).next().done).length);
    return hits[counts.indexOf(mayGrow ? this.#neighbours.length : Math.max(...counts))];
  }
}
