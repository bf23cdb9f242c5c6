// Turns codes such as :tada: into emoji, by the names and rules of the server's chat/conversation/emoji_names.py.

import { prose } from "./code.js";

/** @typedef {(name: string) => string | null | undefined} Names */

// Not after a letter, a digit or a colon: times, IPv6 addresses and names of metrics have colons too.
// Nor in a path or a slice: host/:x:/file, rows[:100:].
const RUN = /(?<![A-Za-z0-9:])(?<![A-Za-z0-9][/[])(?::[a-z0-9_+'-]{1,80}:)+(?![A-Za-z0-9])/g;
const ONE = /:([^:]+):(?::skin-tone-([2-6]):)?/g;
const TONE_WORDS = ["light", "medium_light", "medium", "medium_dark", "dark"];
const TONE_IN_WORDS = new RegExp(`^(.+?)_(${TONE_WORDS.join("|")})_skin_tone$`);

/** @param {string} emoji @param {number} tone From 0; else none. */
const withTone = (emoji, tone) =>
  tone >= 0 && !/[👪\p{EMod}]/u.test(emoji) ? emoji.replace(/^(\p{EBase})\ufe0f?/u, `$1${String.fromCodePoint(0x1f3fb + tone)}`) : emoji;

/** @param {Names} names @param {string} name @param {string} [tone] */
function emojiOf(names, name, tone) {
  const key = name.replaceAll("-", "_");
  const exact = names(key);
  if (exact) return withTone(exact, Number(tone) - 2);
  const [, plain, words] = TONE_IN_WORDS.exec(key) ?? [];
  const emoji = plain && names(plain);
  return emoji && withTone(emoji, TONE_WORDS.indexOf(words));
}

/**
 * The edit that replaces the codes which end between `start` and `end`, or null. Code and addresses keep theirs.
 * @param {string} value
 * @param {number} start
 * @param {number} end
 * @param {Names} names
 * @returns {import("./edits.js").Edit | null}
 */
export function emojiEdit(value, start, end, names) {
  let [first, done, text] = [-1, 0, ""];
  for (const { 0: run, index } of prose(value).matchAll(RUN)) {
    if (index + run.length <= start || index + run.length > end) continue;
    const converted = run.replace(ONE, (code, name, tone) => emojiOf(names, name, tone) || code);
    if (converted === run) continue;
    if (first < 0) first = done = index;
    text += value.slice(done, index) + converted;
    done = index + run.length;
  }
  return first < 0 ? null : { start: first, end: done, text };
}

/** Whether it is worth loading the names. @param {string} text */
export const mayHaveCodes = (text) => /(?<![A-Za-z0-9:]):[a-z0-9+-]{2}/.test(text) || /:[a-z]:/.test(text);

class EmojiNames {
  /** @type {Map<string, string> | null} */
  known = null;
  /** @type {Promise<void> | null} */
  #loading = null;

  // Never rejects. After a failure, the next call tries again.
  load() {
    return (this.#loading ??= this.#fetch());
  }

  async #fetch() {
    try {
      const response = await fetch("web/emoji-names.json");
      if (!response.ok) throw new Error(response.statusText);
      this.known = new Map(Object.entries(await response.json()));
    } catch {
      this.#loading = null;
    }
  }
}

export const emojiNames = new EmojiNames();

/** For a field that has no composer. @param {string} text */
export async function withEmoji(text) {
  if (mayHaveCodes(text)) await emojiNames.load();
  const edit = emojiEdit(text, 0, text.length, (name) => emojiNames.known?.get(name));
  return edit ? text.slice(0, edit.start) + edit.text + text.slice(edit.end) : text;
}
