// Reads what follows /remind as Slack's users type it: "me to water the plants tomorrow at 9am".
// It understands the whole time or offers none. The dialog shows the result before anything is saved.

import { namesDay, phrasesIn, repeatOf, timeOf } from "./time-phrases.js";
import { beginsWithZone, mayLimit, mayNameDay, mayQualify, speaksOfTime } from "./time-words.js";

const LINK = /^(?:,?\s+(?:to|that|about)|:|\s+[-–—])\s+/i; // between a time and the note after it
const QUOTED = /"[^"]*"|“[^“”]*”|`[^`]*`/g;

/**
 * The note around a phrase, or null if some of its words may belong to the time.
 * @param {string} text @param {import("./time-phrases.js").Phrase} phrase
 */
function noteAround(text, phrase) {
  const [before, after] = [text.slice(0, phrase.start).trimEnd(), text.slice(phrase.end).replace(/^[.!]*\s*$/, "")];
  const link = LINK.exec(after)?.[0] ?? "";
  const rest = after.slice(link.length).replace(/^,?\s*/, "");
  const [previous = "", next = ""] = [before.split(/\s/).at(-1), rest.split(/\s/, 1)[0]];
  if (mayQualify(previous) || speaksOfTime(`${before} … ${rest}`) || (!namesDay(phrase) && mayNameDay(`${before} ${rest}`))) return null;
  if (link) {
    if (/^\d/.test(next) || (/to|[-–—]/i.test(link) && mayQualify(next))) return null; // "at 10 to 5", "at 9 - ten"
  } else if (rest) {
    // Unknown words may follow only a time that comes first, and only if they look like no place and no counted things.
    const isOpen = /(?:^|\s)(?:at|the) +\S+$/i.test(text.slice(0, phrase.end)) && !/\d ?[ap]\.?m\.?$|:\d\d$|noon$/i.test(text.slice(0, phrase.end));
    if (before || isOpen || mayQualify(next) || beginsWithZone(rest) || !/^[\p{Ll}\p{Lo}"“`]/u.test(rest)) return null;
  }
  return before && rest ? before + link + rest : before.replace(/(?<![,\s])[,\s]*[,–—-]$/, "") || rest;
}

/**
 * Splits the text into a note and its time.
 * `at` or `repeat` is given only if all that the text says about a time was understood. Otherwise those words stay in the note, and
 * `isUnclear` is true.
 * @param {string} typed
 * @returns {{ note: string, at?: Date, repeat?: import("../protocol.js").Repeat, isUnclear: boolean }}
 */
export function parseReminder(typed, now = new Date()) {
  const text = typed.trim().replace(/^me(\s+|$)/i, "");
  const found = phrasesIn(text.replace(QUOTED, (quote) => "…".repeat(quote.length)), now);
  // Alone, these are ordinary words: "watch the sun", "book a night".
  const phrases = found.filter(({ start, end }) => !/^(?:sun|sat|wed|morning|afternoon|evening|night)\.?$/i.test(text.slice(start, end)));
  const at = phrases.length === 1 ? timeOf(phrases[0], now) : undefined;
  const repeat = phrases.length === 1 && !mayLimit(text.replace(QUOTED, "")) ? repeatOf(phrases[0]) : undefined;
  const note = at || repeat ? noteAround(text, phrases[0]) : null;
  const bare = (/** @type {string} */ words) => words.replace(/^to\s+/i, "").trim();
  return note === null ? { note: bare(text), isUnclear: phrases.length > 0 || speaksOfTime(text) } : { note: bare(note), ...(at ? { at } : { repeat }), isUnclear: false };
}

/**
 * Splits off the room that the text begins with: "#design", or "here". `room` is empty if it names none of `rooms`.
 * @param {string} typed @param {[string, string][]} rooms Names with their titles. @param {string} here
 */
export function splitRoom(typed, rooms, here) {
  const text = typed.trim();
  const [[words, room] = ["", ""]] = [...rooms.map(([name]) => [`#${name}`, name]), ...rooms.map(([name, title]) => [`#${title}`, name])]
    .concat(rooms.some(([name]) => name === here) ? [["here", here]] : [])
    .filter(([start]) => text.startsWith(start) && !text[start.length]?.trim())
    .sort(([one], [other]) => other.length - one.length);
  return { room, rest: text.slice(words.length) };
}
