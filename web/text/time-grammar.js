// Finds phrases for a time in a language other than English, by that language's table in web/text/time-tables/.
// time-phrases.js then works out the time, as it does for English.

import { clockOf, dateOf, daysAfter, daysOf, nextDayOfMonth, NOWHEN, NTHS } from "./time-phrases.js";
import { isNearly } from "./time-words.js";
import { DAYS, workdays } from "./workdays.js";

/** @typedef {import("./time-phrases.js").Said} Said */
/**
 * What a form says beyond its slots. Each slot fills the field of its name.
 * @typedef {object} Meaning
 * @property {number} [count] Of `unit`, from now.
 * @property {string} [unit]
 * @property {number} [plus] Is added to `count`.
 * @property {number} [days] From today.
 * @property {number} [hour]
 * @property {number} [shift] Minutes to add: -30 for "halb drei".
 * @property {string} [period]
 * @property {string} [which]
 * @property {number} [week]
 * @property {number} [day] Of the month.
 * @property {"day" | "workday" | "weekday" | "week" | "month"} [every] "weekday" is Monday to Friday in any country.
 * @property {boolean} [isCycle] Then `count` and `unit` say how often it repeats.
 * @property {boolean} [isDigital] Then 3 may well mean the night, so the user is asked.
 * @property {boolean} [isOpen] Its last word may belong to what follows: "в 5 кабинет", "na segunda gaveta".
 * @property {boolean} [isWeak] Alone, it is as likely an ordinary word: "segunda", "一点".
 */
/**
 * A language's words. All but `locales` and `examples` are regular expressions in lower case, in which accents do not count.
 * Commas separate the items of a list.
 * @typedef {object} Table
 * @property {string[]} locales Intl gives their names of months and weekdays.
 * @property {string[]} examples What may follow /remind: one time, and one repetition.
 * @property {[string, Meaning?][]} forms The parts of a phrase, with slots such as {hour}. The longest match counts, then the first.
 * @property {string} units A list, in the order of UNITS.
 * @property {string} [numbers] A list, in the order of NUMBERS. Without it, the language has Chinese numerals and no spaces.
 * @property {string} ordinals For {nth}: a list from the first to the fourth, and the last.
 * @property {string} [weekdays] A list from Monday on, if Intl's are not enough.
 * @property {Record<string, string>} periods By the keys of time-phrases.js.
 * @property {number} afternoonUntil Up to this, a bare hour means the afternoon. From there to 6, the user is asked.
 * @property {boolean} [mayBeginOnSunday] Whether people disagree to which week a Sunday belongs.
 * @property {string} and Between weekdays.
 * @property {string} me
 * @property {string} here
 * @property {string} [particle] May follow a room or a part of a phrase.
 * @property {string} lead Is dropped from the start of a note.
 * @property {string} [trail] Is dropped from its end.
 * @property {string} [closes] How a note may begin after an open form.
 * @property {string} [ordinary] Only looks like a time.
 * @property {string} [clitic] May be joined to the start of any word.
 * @property {string} before Changes the meaning of a phrase that follows it.
 * @property {string} after Changes the meaning of the phrase before it.
 * @property {string} vague Speaks of a time, wherever it stands.
 * @property {string} zone Names a time zone, wherever it stands.
 * @property {string} otherHour May name a time of day.
 * @property {string} otherDay May name a day, or limit a repetition.
 */

const UNITS = ["minute", "hour", "day", "week", "month", "year"];
const NUMBERS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 15, 20, 30, 40, 50];
const HAN = "[〇零一二两三四五六七八九十]";
const SAME = new Map(Object.entries({ "ة": "ه", "ى": "ي", "’": "'", "،": ",", "、": ",", "。": "." }));
const FIGURES = /\d[:/]\d|(?<![\d.])\d\d?[.-]\d\d?(?![.\d])|\d ?[ap]m\b|\b(?:utc|gmt|mes?z|[bijkp]st|[ep]dt|msk|brt)\b/;
const BESIDE_MAX = 40;
/** @type {Table["forms"]} */
const COMMON_FORMS = [["{year}-{mm}-{day}"], ["{hour}:{minute}", { isDigital: true }]];

/** Drops accents and vowel marks, and makes digits and punctuation ASCII. @param {string} text */
const plain = (text) =>
  text.normalize("NFKD").replace(/[\u0300-\u036f\u064b-\u0655]|[\u0640\u061c\u200e\u200f\u2066-\u2069]/g, "").normalize()
    .replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16)).replace(/./g, (each) => SAME.get(each) ?? each);

/** Returns the text as the tables expect it, and where each of its characters came from. @param {string} text */
function fold(text) {
  /** @type {Record<string, string>} */
  const known = {};
  const pieces = [...text.matchAll(/(\s+)|.\p{M}{0,3}/gu)]
    .map(({ 0: typed, 1: space, index }) => ({ at: index, piece: space ? " " : (known[typed] ??= plain(typed).toLowerCase()) }));
  return { folded: pieces.map(({ piece }) => piece).join(""), places: [...pieces.flatMap(({ at, piece }) => Array(piece.length).fill(at)), text.length] };
}

/** Reads a Chinese numeral below 100. Returns NaN for others, such as 三四, "three or four". @param {string} numeral */
function hanNumber(numeral) {
  const digits = numeral.replace(/[^十]/g, (each) => String("〇一二三四五六七八九零一两".indexOf(each) % 10));
  const tens = /^(\d)?十(\d)?$/.exec(digits);
  return tens ? 10 * Number(tens[1] ?? 1) + Number(tens[2] ?? 0) : Number(/^0?\d$/.exec(digits)?.[0]);
}

/** @param {string[]} patterns @param {string} word */
const indexIn = (patterns, word) => patterns.findIndex((pattern) => new RegExp(`^(?:${plain(pattern)})$`, "u").test(word));

/** @param {string[]} locales @param {"month" | "weekday"} type @param {("long" | "short")[]} widths */
function namesOf(locales, type, widths) {
  // Beside a day, a month has the grammatical case of a date. 2001 began on a Monday.
  const formats = locales.flatMap((locale) => widths.map((width) => new Intl.DateTimeFormat(locale, { [type]: width, day: "numeric", calendar: "gregory" })));
  return Array.from({ length: type === "month" ? 12 : 7 }, (_, n) => (type === "month" ? new Date(2001, n) : new Date(2001, 0, 1 + n)))
    .map((date) => formats.map((format) => format.formatToParts(date).find((part) => part.type === type)?.value).join("|").toLowerCase().replaceAll(".", ""));
}

export class TimeGrammar {
  #numbers;
  #weekdays;
  #dayWords;
  #months;
  #forms;
  #patterns;

  /** @param {Table} table */
  constructor(table) {
    const { locales, numbers, particle = "", clitic = "", trail = "$", closes = "", ordinary = "(?!)" } = (this.table = table);
    this.isSpaced = Boolean(numbers);
    this.#numbers = numbers?.split(",") ?? [`${HAN}{1,3}`];
    this.#weekdays = table.weekdays?.split(",") ?? namesOf(locales, "weekday", ["long"]);
    this.#months = namesOf(locales, "month", ["long", "short"]);
    const near = new Intl.RelativeTimeFormat(locales[0], { numeric: "auto" });
    const days = numbers ? [...namesOf(locales.slice(0, 1), "weekday", ["long"]), near.format(1, "day"), near.format(2, "day")] : [];
    this.#dayWords = days.map((name) => plain(name).split("-")[0]);
    // The highest first, because the word for 12 may begin with that for 2.
    const [number, weekday] = [[...this.#numbers].reverse().join("|"), `(?:${this.#weekdays.join("|")})`];
    /** @type {Record<string, string>} */
    const slots = {
      count: `[0-9]{1,4}(?:[.,]5)?|${number}`, unit: table.units.replaceAll(",", "|"),
      hour: `[0-9]{1,2}|${number}`, minute: `[0-9]{2}|[0-9](?= ?(?:分|min))|${number}`, to: `[0-9]{1,2}|${number}`, half: "[ap]",
      day: `[0-9]{1,2}|${number}`, mm: `[0-9]{1,2}|${HAN}{1,2}`, month: this.#months.join("|"), year: "[0-9]{4}",
      nth: table.ordinals.replaceAll(",", "|"), period: Object.values(table.periods).join("|"), weekday, weekdays: `${weekday}s?(?:(?:, ?|${table.and})${weekday}s?){0,6}`,
    };
    const [start, end] = numbers ? [String.raw`(?<![\p{L}\d])(?:${clitic})?`, String.raw`(?![\p{L}\d])`] : ["", ""];
    /** @param {string} source @param {string} flags */
    const compile = (source, flags = "") => new RegExp(plain(source.replace(/\{([a-z]+)\}/g, (_, slot) => `(?${flags === "y" ? `<${slot}>` : ":"}${slots[slot]})`)), `u${flags}`);
    const formEnd = numbers ? "(?=[,.!?:;]*(?: |$))" : `(?!(?<=[0-9])[0-9])(?: ?(?:${particle}))?`;
    this.#forms = [...table.forms, ...COMMON_FORMS].map(([form, meaning = {}]) => ({ pattern: compile(`(?:${form})${formEnd}`, "y"), meaning }));
    const timeWords = numbers ? `{unit}|{weekday}s?|${namesOf(locales, "month", ["long"]).join("|")}` : "{count} ?{unit}";
    this.#patterns = {
      ordinary: compile(`${start}(?:${ordinary})${end}`, "g"),
      hours: compile(numbers ? `(?<!(?:[0-9]|${start}(?:${number})) ?)${start}(?:${table.units.split(",").slice(0, 2).join("|")})${end}` : "(?!)", "g"),
      zone: compile(`${start}(?:${table.zone})${end}`),
      me: compile(`^ ?(?:${table.me})${numbers ? "(?:[,:]? |$)" : "[, ]*"}`),
      here: compile(`^(?:${table.here})${numbers ? "(?= |$)" : ""}`),
      particle: compile(`^ ?(?:${particle})`),
      lead: compile(`^[,:;–— -]*(?:(?:${table.lead})${numbers ? "(?: |(?<='))" : "[,: ]*"})?`),
      trail: compile(`[,:;–— -]{0,3}(?:${start}(?:${trail})[.!]?)?$`),
      closes: compile(`^(?:[,:]|[.!]*$| ?(?:${table.lead}|${closes})${end})`),
      before: compile(`(?:${start}(?:${table.before})|(?<![#0-9a-z])[0-9]{1,2}[.o]?(?: ?-)?|${start}(?:${number})|[~百千]) ?$`),
      // The word for one is an article too.
      after: compile(`^,? ?(?:(?:${table.after}|${this.#numbers.slice(numbers ? 1 : 0).join("|")})${end}|[~(+]|[-–:.]? ?[0-9])`),
      vague: compile(`${start}(?:${table.vague}|${table.zone}|${timeWords}|{period})${end}`),
      otherHour: compile(`${start}(?:${[table.otherHour, ...this.#numbers.slice(1)].join("|")}${numbers ? "|[012]?[0-9](?:[03]0)?" : ""})${end}`),
      otherDay: compile(`${start}(?:${table.otherDay})${end}`),
    };
  }

  /** @param {"before" | "after" | "closes" | "otherHour" | "zone"} kind @param {string} text */
  has(kind, text) {
    return this.#patterns[kind].test(fold(kind === "before" ? text.trimEnd().slice(-BESIDE_MAX) : text).folded);
  }

  /** @param {"me" | "here" | "particle" | "lead" | "trail"} kind @param {string} text */
  without(kind, text) {
    const { folded, places } = fold(text);
    const found = this.#patterns[kind].exec(folded);
    return found?.[0] ? text.slice(0, places[found.index]) + text.slice(places[found.index + found[0].length]) : text;
  }

  /** Whether a text may name a day in words that are misspelt or not understood. @param {string} text */
  mayNameDay(text) {
    const { folded } = fold(text);
    return this.#patterns.otherDay.test(folded) || folded.split(/[ ,.]/).some((typed) => this.#dayWords.some((word) => isNearly(typed, word)));
  }

  /**
   * Blanks the words that only look like a time, or "hours" and "minutes" without a number. The length stays.
   * @param {string} text @param {"ordinary" | "hours"} kind
   */
  masked(text, kind = "ordinary") {
    const [{ folded, places }, characters] = [fold(text), text.split("")];
    for (const { 0: words, index } of folded.matchAll(this.#patterns[kind])) characters.fill("_", places[index], places[index + words.length]);
    return characters.join("");
  }

  /** Whether a text says anything about a time, understood or not. @param {string} text @param {Date} now */
  speaksOfTime(text, now) {
    const { folded } = fold(text);
    return FIGURES.test(folded) || this.#patterns.vague.test(folded) || this.phrasesIn(text, now).length > 0;
  }

  /** The phrases for a time, in the order of the text. @param {string} text @param {Date} now */
  phrasesIn(text, now) {
    const { folded, places } = fold(text);
    /** @type {(import("./time-phrases.js").Phrase & Pick<Meaning, "isOpen" | "isWeak">)[]} */
    const phrases = [];
    for (const { index: start } of folded.matchAll(this.isSpaced ? /[^ ]+/g : /\d+|[^ ]/gu)) {
      const last = phrases.at(-1);
      if (last && start < last.end) continue;
      const [longest] = this.#forms.flatMap(({ pattern, meaning }) => {
        pattern.lastIndex = start;
        const found = pattern.exec(folded);
        return found ? [{ end: pattern.lastIndex, slots: found.groups ?? {}, meaning }] : [];
      }).sort((a, b) => b.end - a.end);
      if (!longest) continue;
      const [{ end, meaning: { isOpen, isWeak } }, said] = [longest, this.#read(longest.slots, longest.meaning, now)];
      if (last && /^[,の的]? ?$/.test(folded.slice(last.end, start))) Object.assign(last, { end, isOpen, isWeak: false }).parts.push(said);
      else phrases.push({ start, end, isOpen, isWeak, parts: [said] });
    }
    return phrases.map((phrase) => ({ ...phrase, start: places[phrase.start], end: places[phrase.end] }));
  }

  /** Whether speakers would read a phrase in two ways, although English has a rule for it. @param {Said[]} parts @param {Date} now */
  isAmbiguous(parts, now) {
    /** @type {Said} */
    const { clock, period, week, weekday } = Object.assign({}, ...parts);
    if (this.table.mayBeginOnSunday && week !== undefined && (weekday === 0 || now.getDay() === 0)) return true;
    if (!clock || clock.isExact || period) return false;
    if (clock.hour < 7) return clock.isDigital || clock.hour > this.table.afternoonUntil;
    // At six in the evening, "at 8" may be in two hours or tomorrow.
    const minutesAgo = (now.getHours() - clock.hour) * 60 + now.getMinutes() - clock.minute;
    return parts.length === 1 && !clock.isDigital && clock.hour < 12 && minutesAgo >= 0 && minutesAgo < 12 * 60;
  }

  /** @param {string | undefined} word */
  #number(word) {
    if (word === undefined) return undefined;
    return /\d/.test(word) ? Number(word.replace(",", ".")) : this.isSpaced ? NUMBERS[indexIn(this.#numbers, word)] : hanNumber(word);
  }

  /** @param {Record<string, string>} slots @param {Meaning} meaning @param {Date} now @returns {Said} */
  #read(slots, meaning, now) {
    const { units, periods, ordinals } = this.table;
    const unit = slots.unit ? UNITS[indexIn(units.split(","), slots.unit)] : meaning.unit;
    const count = (this.#number(slots.count) ?? meaning.count ?? 1) + (meaning.plus ?? 0);
    const cycle = meaning.isCycle && unit ? { unit, interval: count } : undefined;
    if (!cycle && (unit === "minute" || unit === "hour")) return { minutes: count * (unit === "hour" ? 60 : 1) + (this.#number(slots.minute) ?? 0) };
    if (!cycle && unit) return Number.isInteger(count) ? daysOf(`${count} ${unit}`, now) : { day: NOWHEN };
    const said = {
      period: slots.period ? Object.keys(periods)[indexIn(Object.values(periods), slots.period)] : meaning.period,
      weekday: slots.weekday && (indexIn(this.#weekdays, slots.weekday) + 1) % 7,
      cycle,
      nth: slots.nth && NTHS[indexIn(ordinals.split(","), slots.nth)],
      which: meaning.which,
      week: meaning.week,
      clock: this.#clock(slots, meaning),
      ...(meaning.every ? this.#repeat(slots, meaning) : { day: this.#day(slots, meaning, now) }),
    };
    return Object.fromEntries(Object.entries(said).filter(([, value]) => value !== undefined));
  }

  /** @param {Record<string, string>} slots @param {Meaning} meaning @returns {Said["clock"]} */
  #clock(slots, { hour: fixed, shift = 0, isDigital }) {
    const hours = /^\d/.test(slots.hour) ? slots.hour : this.#number(slots.hour) ?? fixed;
    if (hours === undefined) return undefined;
    const { hour, minute, isExact } = fixed === 24 ? { hour: 24, minute: 0, isExact: true } : clockOf(`${hours}`, `${this.#number(slots.minute) ?? 0}`, slots.half).clock;
    const minutes = hour * 60 + minute + shift - (this.#number(slots.to) ?? 0);
    // A quarter to one is 12:45.
    return { hour: minutes < 60 && !isExact ? 12 : Math.floor(minutes / 60), minute: minutes % 60, isExact, isDigital: isDigital && /\d/.test(slots.hour) };
  }

  /** @param {Record<string, string>} slots @param {Meaning} meaning @param {Date} now */
  #day(slots, { days }, now) {
    const [day, month] = [this.#number(slots.day), slots.month ? indexIn(this.#months, slots.month) + 1 : this.#number(slots.mm)];
    if (day === undefined) return days === undefined ? undefined : daysAfter(now, days);
    return month === undefined ? nextDayOfMonth(day, now) : dateOf(slots.year, month - 1, `${day}`, now);
  }

  /** @param {Record<string, string>} slots @param {Meaning} meaning @returns {Said} */
  #repeat(slots, { every, day }) {
    const Day = this.#number(slots.day) ?? day ?? NaN;
    if (every === "month") return Day >= 1 && Day <= 31 ? { repeat: { Every: every, Day } } : { day: NOWHEN };
    if (every === "day") return { repeat: { Every: every } };
    // Word by word, because 月曜日 ends with the sign for Sunday.
    const named = slots.weekdays?.match(new RegExp(plain(this.#weekdays.join("|")), "gu"))?.map((word) => indexIn(this.#weekdays, word));
    return { repeat: { Every: "week", Days: named ? DAYS.filter((_, n) => named.includes(n)) : every === "workday" ? workdays() : DAYS.slice(0, 5) } };
  }
}
