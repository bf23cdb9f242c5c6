// Reads what follows /remind as Slack's users type it: "me to water the plants tomorrow at 9am".
// If it is not sure of the time, it offers its best guess. The dialog shows the result before anything is saved.

import { isSpan, namesDay, namesHour, phrasesIn, repeatOf, timeOf } from "./time-phrases.js";
import { beginsWithZone, mayLimit, mayNameDay, mayNameHour, mayQualify, mayQualifyNext, namesZone, speaksOfTime } from "./time-words.js";

/** @typedef {import("./time-grammar.js").TimeGrammar} Grammar */
/** @typedef {import("./time-phrases.js").Phrase} Phrase */
/** @typedef {{ note: string, at?: Date, repeat?: import("../protocol.js").Repeat, isUnclear: boolean }} Reading */

export const ENGLISH_EXAMPLES = /* untranslated */ ["me to call Bob tomorrow at 9am", "here to plan the sprint every Monday at 10am"];
const GUESSED_PHRASES_MAX = 5;
const LINK = /^(?:,?\s+(?:to|that|about)|:|\s+[-–—])\s+/i; // between a time and the note after it
const QUOTED = /"[^"]*"|“[^“”]*”|`[^`]*`/g;
const LITERAL = new RegExp(`${QUOTED.source}|„[^„“]*“|«[^«»]*»|「[^「」]*」|https?:/{2}[!-~]+`, "g");
// A zone, or a place that may stand for one: "EST", "in Tokio", "по Киеву".
const ZONE_AFTER = /^,?\s*(?:[A-Z]{1,3}T\b|(?:in|en|em|à|по)\s+\p{Lu})/u;
const ENGLISH_HALF = /^\s*(?:[pP][mM]\b|AM\b|[ap]\.m|am\b(?!\s+\p{Lu}))/u;
// A time after one of these describes something else: "the Monday meeting", "my 3pm call".
const DESCRIBES = /(?:^|\s)(?:the|an?|my|our|your|his|her|their|for|about)\s+$/i;
const ORDINARY = /^(?:sun|sat|wed|morning|afternoon|evening|night)\.?$/i; // "watch the sun", "book a night"
const SHORT_HALF = /(?:\bat |@ ?)\d\d?(?::\d\d)?[ap]\b/gi; // "at 6a" may also be a place, so it is only a guess
const ENGLISH_ME = /^me(\s+|$)/i;

/** Blanks a part of a text, which keeps its length. @param {string} text @param {{ start: number, end: number }} part */
const blanked = (text, { start, end }) => text.slice(0, start) + "…".repeat(end - start) + text.slice(end);
const bare = (/** @type {string} */ words) => words.replace(/^to\s+/i, "").trim();

/**
 * The note around a phrase, or null if some of its words may belong to the time.
 * @param {string} text @param {Phrase} phrase @param {string} open The text without the words that are known to belong to the note.
 */
function noteAround(text, phrase, open) {
  const [before, after] = [text.slice(0, phrase.start).trimEnd(), text.slice(phrase.end).replace(/^[.!]*\s*$/, "")];
  const link = LINK.exec(after)?.[0] ?? "";
  const rest = after.slice(link.length).replace(/^,?\s*/, "");
  const [next, others] = [rest.split(/\s/, 1)[0], blanked(open, phrase)];
  if (mayQualifyNext(open.slice(0, phrase.start), text.slice(phrase.start))) return null;
  if (!isSpan(phrase) && (speaksOfTime(others) || (!namesDay(phrase) && mayNameDay(others)))) return null;
  if (!namesHour(phrase) && mayNameHour(others)) return null;
  if (link) {
    if (/^\d/.test(next) || (/to|[-–—]/i.test(link) && mayQualify(next))) return null; // "at 10 to 5", "at 9 - ten"
  } else if (rest) {
    // Unknown words may follow only a time that comes first, and only if they look like no place and no counted things.
    const isOpen = /(?:^|\s)(?:at|the) +\S+$/i.test(text.slice(0, phrase.end)) && !/\d ?[ap]\.?m\.?$|:\d\d$|noon$/i.test(text.slice(0, phrase.end));
    if (before || isOpen || mayQualify(next) || beginsWithZone(rest) || !/^[\p{Ll}\p{Lo}"“`]/u.test(rest)) return null;
  }
  return before && rest ? before + link + rest : before.replace(/(?<![,\s])[,\s]*[,–—-]$/, "") || rest;
}

/** The English phrases that may be the reminder's time, and the text with the others blanked. @param {string} text @param {Date} now */
function englishIn(text, now) {
  const found = phrasesIn(text, now).filter(({ start, end }) => !ORDINARY.test(text.slice(start, end)));
  const own = found.filter(({ start }) => !DESCRIBES.test(text.slice(Math.max(0, start - 10), start)));
  return own.length === 1 ? { phrases: own, open: found.filter((each) => each !== own[0]).reduce(blanked, text) } : { phrases: found, open: text };
}

/** @param {string} text @param {Date} now @returns {Reading} */
function inEnglish(text, now) {
  const { phrases, open } = englishIn(text.replace(QUOTED, (quote) => "…".repeat(quote.length)), now);
  const at = phrases.length === 1 ? timeOf(phrases[0], now) : undefined;
  const repeat = phrases.length === 1 && !mayLimit(open) ? repeatOf(phrases[0], now) : undefined;
  const note = at || repeat ? noteAround(text, phrases[0], open) : null;
  return note === null ? { note: bare(text), isUnclear: phrases.length > 0 || speaksOfTime(text) } : { note: bare(note), ...(at ? { at } : { repeat }), isUnclear: false };
}

/** Reads a text whose time is in the grammar's language or in English. @param {string} text @param {Date} now @param {Grammar} grammar @returns {Reading} */
function inEitherLanguage(text, now, grammar) {
  const open = grammar.masked(text.replace(LITERAL, (quote) => "_".repeat(quote.length)));
  const own = grammar.phrasesIn(open, now);
  // "14:00" is a phrase in both. The words around it are then judged in both.
  const english = phrasesIn(open, now).filter(({ start, end }) => !own.some((each) => each.start <= start && end <= each.end));
  const tidy = (/** @type {string} */ words) => bare(grammar.without("trail", grammar.without("lead", words)));
  const hasTime = (/** @type {string} */ words) => grammar.speaksOfTime(words, now) || speaksOfTime(words);
  const unclear = { note: bare(text), isUnclear: true };
  // In "um 9 am Empfang", "9 am" is not English.
  const [phrase, last] = [own[0], english.findLast(({ start }) => !own.some((each) => each.start < start && start < each.end))];
  if (last) {
    // These are a day in German and a year in French.
    const others = `${open.slice(0, last.start)} _ ${open.slice(last.end)}`.replace(/\b(?:tag|an)\b/g, "_");
    const isDoubtful = /^to\s/i.test(text) // Then the note is English too.
      ? grammar.phrasesIn(others, now).length > 0
      : grammar.speaksOfTime(others, now) || grammar.has("before", open.slice(0, last.start)) || (!namesDay(last) && grammar.mayNameDay(others));
    return isDoubtful ? unclear : inEnglish(text, now);
  }
  if (!phrase) return hasTime(open) ? unclear : { note: tidy(text), isUnclear: false };

  const [before, after] = [open.slice(0, phrase.start), open.slice(phrase.end)];
  const [rest, at, repeat] = [`${before} _ ${after}`, timeOf(phrase, now), repeatOf(phrase, now)];
  if (!(at || repeat) || own.length > 1 || phrase.isWeak || grammar.isAmbiguous(phrase.parts, now)) return unclear;
  // Beside a whole time, "my hours" and "PR 12" belong to the note.
  const isWhole = namesHour(phrase) && Boolean(repeat || namesDay(phrase));
  if (!isSpan(phrase) && (grammar.has("zone", rest) || hasTime(isWhole ? grammar.masked(rest, "hours") : rest))) return unclear;
  const isAfterNumber = isSpan(phrase) && grammar.isSpaced && /\p{L} \d+ $/u.test(before.slice(-20)) && /^\p{L}/u.test(open.slice(phrase.start));
  if ((!isAfterNumber && grammar.has("before", before)) || grammar.has("after", after) || ZONE_AFTER.test(after) || ENGLISH_HALF.test(after)) return unclear;
  if (!namesDay(phrase) && (grammar.mayNameDay(rest) || mayNameDay(rest))) return unclear;
  if (!namesHour(phrase) && (grammar.has("otherHour", rest) || mayNameHour(rest))) return unclear;
  if (phrase.isOpen && !grammar.has("closes", after)) return unclear;
  const isEnglishToo = english.length === 0 && phrasesIn(open, now).some(({ start, end }) => start === phrase.start && end === phrase.end);
  if (isEnglishToo && [before.trim().split(/\s/).at(-1) ?? "", after.trim().split(/\s/)[0]].some(mayQualify)) return unclear;
  const [head, tail] = [tidy(text.slice(0, phrase.start)), text.slice(phrase.end).replace(/^[.!。！]*\s*$/, "")];
  return { note: head ? grammar.without("trail", head + tail) : tidy(tail), ...(at ? { at } : { repeat }), isUnclear: false };
}

/**
 * The likeliest time of a text that was not wholly understood: that of all its phrases together, or else of one.
 * There is none if it would only look right: in another zone, or on an unknown day.
 * @param {string} text @param {Date} now @param {Grammar} [grammar]
 */
function guessIn(text, now, grammar) {
  const literal = text.replace(LITERAL, (quote) => "_".repeat(quote.length)).replace(SHORT_HALF, "$&m");
  const open = grammar?.masked(literal) ?? literal;
  const [own, english] = [grammar?.phrasesIn(open, now) ?? [], englishIn(open, now).phrases];
  const overlaps = (/** @type {Phrase} */ one) => (/** @type {Phrase} */ other) => one.start < other.end && other.start < one.end;
  const phrases = [...own, ...english.filter((each) => !own.some(overlaps(each)))].sort((a, b) => b.end - a.end);
  if (phrases.length > GUESSED_PHRASES_MAX) return {};
  const isInZone = phrases.some(({ end }) => namesZone(open, open.slice(end))) || grammar?.has("zone", open);
  const [times, rules] = [phrases.filter((each) => !repeatOf(each, now, true)), phrases.filter((each) => repeatOf(each, now, true))];
  for (const chosen of phrases.length ? [phrases, ...[...rules, ...times].map((each) => [each])] : []) {
    const phrase = { parts: chosen.flatMap(({ parts }) => parts) };
    const [at, repeat, rest] = [timeOf(phrase, now, true), repeatOf(phrase, now, true), chosen.reduce(blanked, open)];
    if (isInZone && !chosen.some(isSpan)) continue;
    if (repeat) return { repeat };
    if (at && (namesDay(phrase) || !(speaksOfTime(rest) || grammar?.speaksOfTime(grammar.masked(rest, "hours"), now)))) return { at };
  }
  return {};
}

/**
 * Splits the text into a note and its time.
 * If not all that it says about a time was understood, `isUnclear` is true, the note keeps every word, and `at` or `repeat` is a guess.
 * @param {string} typed @param {Date} now @param {Grammar} [grammar] That of the page's language. English is always understood.
 * @returns {Reading}
 */
export function parseReminder(typed, now = new Date(), grammar = undefined) {
  const text = (grammar?.without("me", typed) ?? typed).trim().replace(ENGLISH_ME, "");
  const reading = grammar ? inEitherLanguage(text, now, grammar) : inEnglish(text, now);
  return reading.isUnclear ? { ...reading, ...guessIn(text, now, grammar) } : reading;
}

/**
 * Splits off the room that the text begins with: "#design", or "here". `room` is empty if it names none of `rooms`.
 * @param {string} typed @param {[string, string][]} rooms Names with their titles. @param {string} here @param {Grammar} [grammar]
 */
export function splitRoom(typed, rooms, here, grammar) {
  const text = typed.trim().replace(/^＃/, "#");
  const ownHere = text.slice(0, text.length - (grammar?.without("here", text) ?? text).length);
  const afterParticle = (/** @type {string} */ rest) => grammar?.without("particle", rest) ?? rest;
  // Without spaces, a name ends at a particle or a time: #開発部 is not the room 開発.
  const endsName = (/** @type {string} */ rest) =>
    !rest[0]?.trim() || (grammar?.isSpaced === false && (afterParticle(rest) !== rest || grammar.phrasesIn(rest, new Date())[0]?.start === 0));
  const [[words, room] = ["", ""]] = [...rooms.map(([name]) => [`#${name}`, name]), ...rooms.map(([name, title]) => [`#${title}`, name])]
    .concat(rooms.some(([name]) => name === here) ? [[ownHere || "here", here]] : [])
    .filter(([start]) => text.startsWith(start) && (start === ownHere || endsName(text.slice(start.length))))
    .sort(([one], [other]) => other.length - one.length);
  return { room, rest: room ? afterParticle(text.slice(words.length)) : text };
}
