// Tells whether the words around a phrase for a time may belong to it. It errs towards yes: then the time is
// offered as a guess, and the user is asked to check it.

import { COUNTS, MONTH, WEEKDAY } from "./time-phrases.js";

const LANGUAGES = /* untranslated */ "cs da de el es fi fr hi it ja ko nb nl pl pt ru sv tr uk zh".split(" ");
const UNIT = "(?:sec(?:ond)?|min(?:ute)?|hour|hr|day|week(?:day|end)?|fortnight|month|quarter|year)s?";
const REPEATED = "everyday|(?:bi)?(?:hour|dai|night|week|fortnight|month|quarter|year)ly|annually";
const ZONE = "utc|gmt|[ecmp][sd]?t|[cew]es?t|[bijk]st|a[ecw][sd]t|nz[sd]t|msk|sgt|hkt|pacific|eastern|central|mountain|local|time|zone|timezone";

/** @param {string[]} patterns */
const anyWord = (...patterns) => new RegExp(String.raw`(?<![\p{L}\p{N}])(?:${patterns.join("|")})(?![\p{L}\p{N}]|['’]s)`, "iu");

const ANYWHERE = anyWord(
  "(?:sun|mon|tues|wednes|thurs|fri|satur)days?|today|tomorrow|tonight|yesterday|noon|midnight|o['’]?clock|eo[dwmy]|utc|gmt",
  `(?<!(?:the|an?|my|our|your|['’]s) )(?:${REPEATED})`, // but "the weekly report"
  "at (?:dawn|dusk|sunrise|sunset|breakfast|lunch(?:time)?|dinner|bedtime)|in (?:spring|summer|autumn|fall|winter|q[1-4]|a (?:few|couple))",
  String.raw`(?:every|each|next|last|this|following|per|other|in|of|the(?! (?:hours|minutes))|an?|\d+|${COUNTS.join("|")}) ?${UNIT}`,
  String.raw`(?:every|each) \S+ ${UNIT}|(?:every|each) (?:morning|afternoon|evening|night|${WEEKDAY})`,
  String.raw`(?:in|of|on|next|early|mid|late|\d\w{0,3}\.?)[ -]?${MONTH}|${MONTH}\.? \d+|in 20\d\d|on the \d+\w*`,
  String.raw`\d+(?:[:.]\d\d)? ?(?:[ap]\.?m|h|uhr)|\d\d?[:h]\d\d`,
  String.raw`(?<!\.)\d\d?[./]\d\d?[./](?:\d\d|\d{4})?(?!\.)|on \d\d?[-./]\d\d?|\d+-\d\d?-\d+(?:t\d+)?`,
);
const BESIDE = anyWord(
  `${WEEKDAY}|${MONTH}|${UNIT}|${ZONE}|${COUNTS.join("|")}`,
  `every|each|${REPEATED}|repeat(?:ing)?|twice|starting|beginning`,
  "next|last|this|coming|following|first|third|fourth|other|half|past|early|late|later|earlier|ago|mornings?|afternoons?|evenings?|nights?",
  "before|after|until|till?|by|from|since|between|within|for|of|or|and|not|except|around|ish|the|a|an",
  String.raw`\d\d?(?:st|nd|rd|th)?|[012]\d\d\d|\d[03]0`,
);
// A phrase that begins with one of these is changed by few words before it: not by "PR 1234", "my hours" or "do this".
const OWN_START = /^(?:in|at|on|every|each|today|tonight|tomorrow)\b/i;
const HARMLESS_BEFORE = new RegExp(String.raw`^(?:this|first|time|local|(?:minute|hour|second)s?|#?\d{1,4})$`, "i");
const BEFORE_NUMBER = /^(?:at|by|around|about|to|past|until|till|before|after|from|on|the|half|\d+|)$/i;
const NAMED_ZONE = new RegExp(String.raw`\b(?:utc|gmt|[ecmp][sd]t|cest?|cet|[bijk]st|msk|brt|mes?z|pacific|eastern|timezone)\b|\d ?[ap]?m? \+\d\d|\d ?[ap]?m? (?:\S+ ){1,3}time\b`, "i");
// A day that is named in another way: "on payday at 9" is not the next 9 o'clock.
const OTHER_DAY = anyWord(String.raw`(?:on|in) \d+|\p{L}*days?|christmas|xmas|easter|eve|thanksgiving|halloween|weekend|week|month|when|once|after|before|tom+or+ow|tmr|tmw|2morrow`);
// An hour that is named in another way: "at 6p tomorrow" is not at the usual hour. Other languages' words for "at" count too.
const OTHER_HOUR = anyWord(
  String.raw`(?:at|around|um|gegen|à|vers|las?|às|в|к|около|الساعة) ~?\d\S*|@ ?\d\S*|\d{1,4}(?:[ap][a-z]?|-?ish)`,
  String.raw`(?:at|around|by) (?:(?:${COUNTS.join("|")}|noon)(?:ish)?|half|quarter|\p{L}+time)|(?:um|gegen) (?:halb|viertel)`,
  "cob|(?:close|start) of (?:business|play)|(?:first|last) thing",
);
const LIMITING = anyWord(String.raw`until|till?|through|during|while|except|excluding|unless|but|only|starting|beginning|ending|twice|times|\d+x|alternat\w+|odd|even|most|weekends`);
const MISSPELT = /* untranslated */ "monday tuesday wednesday thursday friday saturday sunday tomorrow tonight".split(" ");
// These are English words or names too.
const ENGLISH = /^(august|april|september|november|may|mars|domingo|julio|marco|ayer|dun|ma|hier)$/;

/** @type {Set<string> | undefined} */
let foreign;

/** The names of days and months in common languages and in this browser's, from the browser's own data. */
function foreignWords() {
  if (foreign) return foreign;
  const names = [...LANGUAGES, ...(globalThis.navigator?.languages ?? [])].filter((language) => !language.startsWith("en")).flatMap((language) => {
    const near = new Intl.RelativeTimeFormat(language, { numeric: "auto" });
    const dates = new Intl.DateTimeFormat(language, { weekday: "long", month: "long", day: "numeric" });
    const parts = Array.from({ length: 12 }, (_, n) => dates.formatToParts(new Date(2001, 0, 1 + 31 * n))).flat();
    const named = parts.filter(({ type }) => type === "weekday" || type === "month").map(({ value }) => value.replace("-feira", ""));
    return [...named, ...[0, 1, 2].map((days) => near.format(days, "day")), near.format(1, "week"), near.format(1, "month")];
  });
  return (foreign = new Set(names.map(folded).filter((name) => !/\d/.test(name) && !ENGLISH.test(name))));
}

/** In lower case, and without accents, which people often leave out. @param {string} text */
const folded = (text) => text.toLowerCase().normalize("NFD").replace(/[\u0300-\u036f]/g, "").replaceAll("’", "'");

/** @param {string} text */
const wordsOf = (text) => folded(text).match(/[\p{L}\p{M}']+/gu) ?? [];

/** @param {string} text */
function hasForeignDate(text) {
  const [whole, words] = [folded(text), ` ${wordsOf(text).join(" ")} `];
  // Some scripts put no space between words.
  return /\d ?[月日時点월일시]/.test(text) || [...foreignWords()].some((name) => (name >= "\u0e00" ? whole.includes(name) : words.includes(` ${name} `)));
}

/** Whether one letter was added, left out, changed or moved. @param {string} typed @param {string} word */
export function isNearly(typed, word) {
  if (Math.abs(typed.length - word.length) > 1 || typed[0] !== word[0]) return false;
  const shortened = (/** @type {string} */ text) => [text, ...[...text].map((_, n) => text.slice(0, n) + text.slice(n + 1))];
  return shortened(typed).some((each) => shortened(word).includes(each));
}

/** Whether a text says something about a time. Words in quotation marks or backticks do not count. @param {string} text */
export function speaksOfTime(text) {
  const own = text.replace(/"[^"]*"|“[^“”]*”|`[^`]*`|https?:\/\/\S+/g, "…").replace(/\s+/g, " ");
  return ANYWHERE.test(own) || hasForeignDate(own) || wordsOf(own).some((typed) => MISSPELT.some((word) => isNearly(typed, word)));
}

/** Whether this word, right before or after a phrase, may change its meaning. @param {string} word */
export const mayQualify = (word) => !/["”`]$|^["“`]|:\/\//.test(word) && BESIDE.test(word);

/** Whether the end of a text may change the meaning of the phrase after it. @param {string} before @param {string} phrase */
export function mayQualifyNext(before, phrase) {
  const [last = "", earlier = ""] = before.trim().split(/\s+/).reverse();
  const isHarmless = OWN_START.test(phrase) && HARMLESS_BEFORE.test(last) && !(/\d/.test(last) && BEFORE_NUMBER.test(earlier));
  return !isHarmless && mayQualify(last);
}

/** @param {string} text */
const startOf = (text) => `${wordsOf(text.slice(0, 100)).join("_")}_`;

/** @param {string} start */
const isCity = (start) => Intl.supportedValuesOf("timeZone").some((zone) => start.startsWith(`${zone.split("/").at(-1)?.toLowerCase()}_`));

/** Whether a text begins with a place or a time zone: "in Tokyo", "singapore", "india standard time". @param {string} text */
export const beginsWithZone = (text) => isCity(startOf(text)) || /^(?:in|on|at)_|^(?:[^_]+_){1,2}time_/.test(startOf(text));

/** Whether a text surely names a time zone, or a city `after` its time. @param {string} text @param {string} after */
export const namesZone = (text, after) => NAMED_ZONE.test(text.replace(/\s+/g, " ")) || isCity(startOf(after).replace(/^in_/, ""));

/** Whether a text may limit a repetition: "until the launch", "three times". @param {string} text */
export const mayLimit = (text) => LIMITING.test(text);

/** Whether a text may name a day in words that are not understood. @param {string} text */
export const mayNameDay = (text) => OTHER_DAY.test(text);

/** Whether a text may name an hour in words that are not understood. @param {string} text */
export const mayNameHour = (text) => OTHER_HOUR.test(text.replace(/\s+/g, " "));
