// Finds keywords in a text. The server says which phrases ring for a keyword (search/keyword_patterns.py).

import { wordsOf } from "./folding.js";
import { substringFinder } from "./substrings.js";

/**
 * Returns a function that tells whether a message has one of the keywords.
 * @param {import("../protocol.js").Keyword[]} keywords
 */
export function keywordTest(keywords) {
  const patterns = keywords.flatMap(({ After, Patterns }) =>
    Patterns.flatMap(({ Phrases, Part, Literal: literal }) => (Part ? [Part] : Phrases.map((phrase) => ` ${phrase} `)).map((words) => ({ After, words, literal }))));
  const findWords = substringFinder(patterns.map(({ words }) => words));
  const findLiterals = substringFinder(patterns.map(({ literal }) => literal));
  /** @type {WeakMap<object, boolean>} Views ask again at each scroll. */
  const known = new WeakMap();
  return (/** @type {{ ID: number, Message?: string }} */ message) => {
    if (patterns.length && !known.has(message)) {
      const { ID, Message: text = "" } = message;
      const foundWords = findWords(wordsOf(text));
      const foundLiterals = findLiterals(patterns.some(({ literal }) => literal) ? text.normalize().toLowerCase() : "");
      known.set(message, patterns.some(({ After, words, literal }) => ID > After && foundWords.has(words) && foundLiterals.has(literal)));
    }
    return known.get(message) ?? false;
  };
}
