// Finds a query in a file's text, without regard to case and accents, as the search in messages does. No DOM.

import { folded } from "../text/finding.js";

// A character that needs folding, with its combining marks. Half-width kana have their own two.
const CLUSTER = /\P{M}?[\p{M}\uff9e\uff9f]{1,3}|\P{ASCII}/gu;
const DOTS = "\u0308";
const CACHED_MAX = 10_000;

/** @type {Map<string, string>} */
const folds = new Map();

/** An umlaut keeps its dots, because it may be spelled with an e. @param {string} cluster */
function fold(cluster) {
  let plain = folds.get(cluster);
  if (plain === undefined) {
    // Composed again, or a Korean syllable would match the start of a longer one.
    plain = folded(cluster).replace(/\p{Cf}/gu, "").normalize();
    if (/^[äöü]$/i.test(cluster.normalize())) plain += DOTS;
    if (folds.size < CACHED_MAX) folds.set(cluster, plain);
  }
  return plain;
}

/** @param {string} text */
const plainOf = (text) => text.replace(CLUSTER, fold).replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

/** The regular expression for a folded word: "ü" finds "u" and "ue" too, and each of those finds "ü". @param {string} word */
const sourceOf = (word) =>
  word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&").replace(/([aou])(e|\u0308|)/g, (_, vowel, next) =>
    vowel + (next === DOTS ? `[e${DOTS}]?` : next ? `(?:${DOTS}?e|${DOTS})` : `${DOTS}?`));

/** Returns a function that turns rising positions in the folded text into those of the text. @param {string} text */
function unfolder(text) {
  const clusters = text.matchAll(CLUSTER);
  let [next, shift] = [clusters.next().value, 0];
  /** A match that begins or ends within a folded character, such as "ﬁ", takes all of it. */
  return (/** @type {number} */ at, /** @type {boolean} */ isEnd) => {
    for (; next; next = clusters.next().value) {
      const [{ index, 0: cluster }, { length }] = [next, fold(next[0])];
      if (at + shift < index + length) return at + shift <= index ? at + shift : index + (isEnd ? cluster.length : 0);
      shift += cluster.length - length;
    }
    return at + shift;
  };
}

export class Pattern {
  #words;

  /** Matches the words in this order. Spaces are optional, because a PDF often has none. @param {string} query */
  constructor(query) {
    this.#words = new RegExp(plainOf(query).trim().split(/\s+/).map(sourceOf).join("\\s*") || "(?!)", "gu");
  }

  /** Yields the start and the end of each match. @param {string} text @returns {Generator<[number, number]>} */
  *spansIn(text) {
    let [unfold, end] = [/** @type {ReturnType<typeof unfolder> | null} */ (null), 0];
    for (const { index, 0: found } of plainOf(text).matchAll(this.#words)) {
      unfold ??= unfolder(text);
      const start = unfold(index, false);
      if (start >= end) yield [start, (end = unfold(index + found.length, true))];
    }
  }
}
