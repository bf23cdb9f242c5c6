// One composer's share of what is stored for a room or thread. Tabs show the same draft, until one replaces what was
// typed in another. Then each keeps its own text, and changes only those lines in the storage.

import { readDraft, readEdit, readOptions, readReply, writeDraft, writeEdit, writeOptions, writeReply } from "./drafts.js";

/** @typedef {{ text: string, reply: object | null, edit: object | null, options: string[] }} Written */

const EDGE = 12; // characters

/** Where `text` stands as whole lines, or -1. @param {string} stored @param {string} text */
const placeOf = (stored, text) => (text ? `\n${stored}\n`.indexOf(`\n${text}\n`) : -1);

/** Whether `now` is an edit of `text`, and no other text. @param {string} now @param {string} text */
const continues = (now, text) => [text.slice(0, EDGE), text.slice(-EDGE)].some((edge) => now.includes(edge)) || Boolean(now && text.includes(now));

/** @param {string} stored @param {string} before @param {string} now */
export function merged(stored, before, now) {
  const at = placeOf(stored, before);
  if (at < 0) return now === before && stored.includes(now) ? stored : [stored, now].filter(Boolean).join("\n");
  const [above, below] = [stored.slice(0, Math.max(0, at - 1)), stored.slice(at + before.length + 1)];
  return now === before ? stored : [above, now, below].filter(Boolean).join("\n");
}

export class StoredDraft {
  #owner;
  #place;
  #isOwn = false; // it was typed here
  #replaced = ""; // another tab's text that was replaced or sent here, and that it may store again
  /** @type {Written} As this composer last read or wrote it. */
  known;

  /** @param {number} owner An account's ID, or 0 for a guest. @param {string} place */
  constructor(owner, place) {
    this.#owner = owner;
    this.#place = place;
    this.known = { text: readDraft(owner, place), reply: readReply(owner, place), edit: readEdit(owner, place), options: readOptions(owner, place) };
  }

  /** Takes over another tab's text, reply and options, unless they replace what was typed here. Returns whether it did. */
  follow() {
    const [{ text, reply, options }, stored] = [this.known, readDraft(this.#owner, this.#place)];
    const known = { ...this.known, text: stored, reply: readReply(this.#owner, this.#place), options: readOptions(this.#owner, this.#place) };
    if (stored === text) {
      if (JSON.stringify([reply, options]) === JSON.stringify([known.reply, known.options])) return false;
    } else if (placeOf(stored, this.#replaced) >= 0 || (this.#isOwn && !continues(stored, text))) return false;
    else [this.#isOwn, this.#replaced] = [false, ""];
    this.known = known;
    return true;
  }

  /** Also brings back text of this tab that another one has replaced. @param {Written} written */
  save(written) {
    const [owner, place, { text, reply, edit, options }] = [this.#owner, this.#place, this.known];
    if (!this.#isOwn && !continues(written.text, text)) this.#replaced = text;
    this.#isOwn ||= written.text !== text;
    this.known = written;
    const stored = readDraft(owner, place);
    writeDraft(owner, place, this.#isOwn ? merged(stored, text, written.text) : stored);
    writeReply(owner, place, written.reply === reply ? readReply(owner, place) : written.reply);
    if (written.edit !== edit) writeEdit(owner, place, written.edit);
    if (written.options !== options) writeOptions(owner, place, written.options);
  }
}
