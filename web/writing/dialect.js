// The marks that the user types. Messages are stored as Markdown, so a composer converts what it takes in and sends.

import { slots } from "../slots.js";
import { toggled } from "./edits.js";

/** @typedef {import("../slot-items.js").Dialect} Dialect */

/** @type {Dialect} */
export const MARKDOWN = { name: "markdown", bold: "**", struck: "~~", toMarkdown: (text) => text, fromMarkdown: (text) => text };

export const chosenDialect = () => slots.dialects.items.find((each) => each.isChosen()) ?? MARKDOWN;

/** @param {string} [name] */
export const dialectNamed = (name) => slots.dialects.items.find((each) => each.name === name) ?? MARKDOWN;

/**
 * Returns stored Markdown as the text to edit, and the name of the dialect that converts it back, whatever is chosen by
 * then. That is Markdown itself if the user's marks cannot express the text.
 * @param {string} markdown
 */
export function forEditing(markdown) {
  const text = chosenDialect().fromMarkdown(markdown);
  return text === null ? { text: markdown, dialect: MARKDOWN.name } : { text, dialect: chosenDialect().name };
}

/** Returns Markdown as it is typed in a dialect, or unchanged if that cannot express it. @param {string} markdown */
export const asTyped = (markdown, dialect = chosenDialect()) => dialect.fromMarkdown(markdown) ?? markdown;

/**
 * Returns what a button or shortcut for this style does to a field. It uses the dialect's mark, except where
 * Markdown's is there already, and inside a word, where only Markdown's works.
 * @param {"bold" | "struck"} style
 */
export const toggling = (style) => (/** @type {import("./edits.js").Field} */ field, /** @type {Dialect} */ dialect) => {
  const [long, own] = [MARKDOWN, dialect].map((each) => toggled(field, each[style]));
  const adds = (/** @type {typeof own} */ { start, end, text }) => text.length > end - start;
  const isInWord = /[\p{L}\p{M}\p{N}]/u.test(field.value.charAt(own.start - 1) + field.value.charAt(own.end));
  return !adds(long) || (adds(own) && isInWord) ? long : own;
};
