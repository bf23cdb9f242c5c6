// Searches the audit log for the words that its page shows. A node cannot, since the page words and translates the records.

import { withRows } from "../text/csv-rows.js";
import { keysOf } from "../text/finding.js";
import { originText, sentenceOf } from "./audit-sentences.js";
import { nameText, valueText } from "./audit-values.js";

/** @typedef {import("../protocol.js").Act} Act */

const SEARCHED_PER_REQUEST = 1000;

/** What the page shows of a record, and what the CSV has. @param {Act} act */
function textOf(act) {
  const { By, From, What, Of, Detail, Values = {} } = act;
  const sentence = sentenceOf(act).map((part) => (typeof part === "string" ? part : part.name)).join("");
  const values = Object.entries(Values).flatMap(([name, value]) => [nameText(name), valueText(name, value), name, value]);
  return [sentence, From && originText(From), By, What, Of, Detail, ...values].join(" ");
}

/**
 * Yields the records that have every word of `text`, the newest first, in batches that may be empty.
 * @param {Pick<import("../app.js").Chat, "audit">} chat @param {string} text
 * @param {{ by?: string, since?: string, until?: string, before?: number }} filters Those that a node applies.
 * @param {number} wanted How many records the caller needs at first.
 */
export async function* search(chat, text, filters, wanted = SEARCHED_PER_REQUEST) {
  const words = text.split(/\s+/).filter(Boolean).map(keysOf);
  const limit = words.length ? SEARCHED_PER_REQUEST : wanted;
  const matches = (/** @type {Act} */ act) => {
    const keys = keysOf(textOf(act));
    return words.every((spellings) => spellings.some((word) => keys.some((key) => key.includes(word))));
  };
  for (let { before } = filters; ;) {
    /** @type {Act[]} */
    const acts = (await chat.audit(limit, { ...filters, before })).reverse();
    yield words.length ? acts.filter(matches) : acts;
    if (acts.length < limit) return;
    before = acts.at(-1)?.ID;
  }
}

/**
 * The CSV file of the records that `search` finds.
 * @param {Pick<import("../app.js").Chat, "audit" | "auditFile">} chat @param {string} text @param {Parameters<typeof search>[2]} filters
 */
export async function searchedFile(chat, text, filters) {
  const file = await chat.auditFile(filters);
  if (!text) return file;
  const found = new Set();
  for await (const acts of search(chat, text, filters)) for (const { ID } of acts) found.add(ID);
  return withRows(file, (rows) => rows.filter((row) => found.has(parseInt(row))));
}
