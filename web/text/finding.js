// Finds people and rooms by a part of their name, with search's folding and spellings.
// The server's search/names.py has the same rules, and tests/unit/search/test_names.py compares the two.

import { cachedFold } from "./folding.js";
import { lookalikeKey } from "./names.js";

/** @type {Record<string, string>} */
const SPELLED = { ä: "ae", ö: "oe", ü: "ue", ø: "oe", å: "aa" };
const ARABIC_ARTICLE = /(?<![\p{L}\p{M}])[\u0627\u0671]\u0644(?=\p{L}{3})/gu;
const PLURAL = /(?<=\p{L}{4})(?:i?es|s|(?<=ung|ion)en|[аеиыя])$/u;

/** Unlike in a message, signs and spaces stay. @param {string} text */
export const folded = (text) =>
  text
    .replace(/[\u3041-\u3096]/g, (hiragana) => String.fromCharCode(hiragana.charCodeAt(0) + 0x60))
    .replace(/(?![a-z0-9])[\p{L}\p{M}\p{N}]/gu, (character) => cachedFold(character).replace(/[ \b]/g, ""))
    .normalize("NFKD")
    .replaceAll("\u0629", "\u0647");

/** Returns the keys of a name or of typed text: "Müller" has "muller" and "mueller". @param {string} text */
export function keysOf(text) {
  /** @type {string} */
  const key = lookalikeKey(text);
  if (/^[ -~]*$/.test(key)) return [key];
  const other = key.replace(/[äöüøå]/g, (letter) => SPELLED[letter]).replace(ARABIC_ARTICLE, "").replace(/(?<=.{3})ー$/u, "");
  return [...new Set([key, other].map(folded))];
}

/** @param {string} key @param {string} part */
function rankOf(key, part) {
  if (!key.includes(part)) return Infinity;
  if (key.startsWith(part)) return key === part ? 0 : 1;
  return ` ${key.replace(/[._-]/g, " ")}`.includes(` ${part}`) ? 2 : 3;
}

/**
 * 0: one of the names is the text. 1: it begins so. 2: one of its words does. 3: it contains the text. Else Infinity.
 * @param {string[]} keys Of the names.
 * @param {string[]} parts The keys of the text.
 */
export const rank = (keys, parts) => Math.min(...keys.flatMap((key) => parts.map((part) => rankOf(key, part))));

/** Like `rank`, but a plural also fits as 3: "invoices" finds #invoice. People's names have none. @param {string} name @param {string} text */
export function roomRank(name, text) {
  const [keys, parts] = [keysOf(name), keysOf(text)];
  const found = rank(keys, parts);
  return found > 3 && rank(keys, parts.map((part) => part.replace(PLURAL, ""))) < 3 ? 3 : found;
}
