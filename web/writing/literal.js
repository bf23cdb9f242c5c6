// Writes text as Markdown that shows just that text. What it writes is checked with the page's own parser.
// Unlike text/escaping.js, it keeps the lines and the URLs, because it is for the user's own pasted text.

import { codeSpan } from "../text/escaping.js";
import { inline } from "../text/markdown-inline.js";

// These would close what a line, or a word, leaves open.
const AFTER_LINE = "\nz** z__ z~~";
const AFTER_WORD = " z* z_ z~~ z` z``";
const TO_ESCAPE = /<https?:\/\/[^\s<>]+>|https?:\/\/\S+|[*~`[\]]|(?<![A-Za-z\d])_|_(?![A-Za-z\d])|\\(?=@)/g;
const OPENS_FENCE = /^[^`]*`{3,}[^`]*$|^\s*~~~\w*\s*$/;
// Readers see these as they are typed, also in a list.
const KEPT_MARKERS = /^\s*(?:(?:\d{1,3}[.)]|•)[ \t]+){0,3}/;
const TABLE_DASHES = /^(?=.*\|)(?=.*-)[-|:\s]+$/;
const OPENS_BLOCK = /^(?:[-+*](?:\s|$)|#{1,6}\s|>(?![=:\d]|[_.]?<)|([-*_])(?: *\1){2,} *$|\[[ xX]\] )/;

/** @param {any} part @returns {string} */
const shownText = (part) => (typeof part === "string" ? part : (part.text ?? part.inline.map(shownText).join("")));

/** @param {string} markdown @param {string} text @param {string} after */
const shows = (markdown, text, after) => shownText({ inline: inline(markdown + after) }) === text + after;

/** A fence with more backticks than the code has in a row. @param {string} code */
export const fenceFor = (code) => "`".repeat((code.match(/`+/g) ?? []).reduce((most, { length }) => Math.max(most, length + 1), 3));

/** The text with backslashes before its marks. A word that cannot be written so, such as `\*a*`, becomes code. @param {string} text */
export const escaped = (text) =>
  text.replace(/\S+/g, (word) => {
    if (!/[*_~`[\]\\<]/.test(word)) return word;
    const written = word.replace(TO_ESCAPE, (found) => (found.length === 1 ? `\\${found}` : found[0] === "<" ? `<${found}>` : found));
    return [written, word].find((each) => shows(each, word, AFTER_WORD)) ?? codeSpan(word);
  });

/**
 * The Markdown of one line if it shows exactly `text`, else null. Where it begins a line, it gets the backslash that
 * keeps it from being a list, a quote or the like.
 * @param {string} markdown @param {string} text @param {boolean} beginsLine
 */
export function checked(markdown, text, beginsLine) {
  const markers = (beginsLine && KEPT_MARKERS.exec(markdown)?.[0]) || "";
  const rest = markdown.slice(markers.length);
  const backslash = beginsLine && (OPENS_BLOCK.test(rest) || TABLE_DASHES.test(rest)) ? "\\" : "";
  const isTooDeep = beginsLine && KEPT_MARKERS.exec(rest)?.[0];
  if (isTooDeep || OPENS_FENCE.test(rest) || !shows(backslash + rest, text.slice(markers.length), AFTER_LINE)) return null;
  // After a tab, a backslash escapes nothing.
  return (backslash ? markers.replaceAll("\t", "    ") : markers) + backslash + rest;
}

/** Text without formatting, with its lines and indentation. @param {string} text @param {boolean} beginsLine */
export function literal(text, beginsLine) {
  const write = (/** @type {string} */ line, /** @type {number} */ n) => {
    const check = (/** @type {string} */ markdown) => checked(markdown, line, beginsLine || n > 0);
    return check(line) ?? check(escaped(line)) ?? line.replace(line.trim(), codeSpan);
  };
  return text.split(/\r\n?|[\n\u2028\u2029]/).map(write).join("\n");
}
