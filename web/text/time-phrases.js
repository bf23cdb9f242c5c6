// Finds English phrases for a time in a text, such as "on 1 April at 9am", and works out the time in this browser's zone.
// A phrase is a row of parts. One that is impossible or has passed has no time. One that can be read in two ways has only a guess.

import { locale } from "./i18n.js";
import { fieldValue, inMinutes, MORNING_HOUR } from "./times.js";
import { DAYS, firstWorkday, workdays } from "./workdays.js";

/**
 * What the parts of a phrase say. Each field may be given once.
 * @typedef {object} Said
 * @property {number} [minutes] From now.
 * @property {Date} [day] Its noon, which every day has.
 * @property {Date} [likelyDay] Stands in for a `day` that can be read in two ways.
 * @property {number} [weekday] From 0 for Sunday.
 * @property {string} [which] The word before the weekday: "this", "next", "coming" or "".
 * @property {number} [week] 0 for this week, 1 for the next.
 * @property {{ hour: number, minute: number, isExact: boolean, isDigital?: boolean }} [clock] Unless it is exact, it may be 12 hours later.
 * @property {string} [period] A key of PERIODS.
 * @property {Rule} [repeat]
 * @property {{ unit: string, interval: number }} [cycle] A repetition whose day the other fields give, or else today does.
 * @property {number} [nth] Which `weekday` of the month it is: 1 to 4, or -1 for the last.
 */
/** @typedef {Omit<import("../protocol.js").Repeat, "Time">} Rule */
/** @typedef {{ start: number, end: number, parts: Said[] }} Phrase */

export const WEEKDAY = "(?:(?:sun|mon|tues|wednes|thurs|fri|satur)day|sun|mon|tues?|wed|thu(?:rs?)?|fri|sat)";
export const MONTH = "(?:january|february|march|april|may|june|july|august|september|october|november|december|jan|feb|mar|apr|jun|jul|aug|sept?|oct|nov|dec)";
export const COUNTS = /* untranslated */ "one two three four five six seven eight nine ten eleven twelve".split(" ");
const WEEKDAYS = /* untranslated */ "sun mon tue wed thu fri sat".split(" ");
const MONTHS = /* untranslated */ "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");
const NUMBERS = new Map([...COUNTS.map((word, n) => /** @type {const} */ ([word, n + 1])), ...Object.entries({ a: 1, an: 1, fifteen: 15, twenty: 20, thirty: 30 })]);
/** @type {Record<string, [number, number, number]>} The usual, the first and the last hour. Without a usual one, it needs a clock time. */
const PERIODS = {
  morning: [MORNING_HOUR, 1, 11], afternoon: [15, 12, 18], evening: [18, 16, 23], night: [20, 18, 24],
  // Other languages divide the day differently.
  dawn: [NaN, 0, 6], noon: [12, 11, 15], day: [14, 11, 17], pm: [15, 12, 23], afterMidday: [18, 13, 23], late: [NaN, 21, 24],
};
/** A day without a year that passed so recently is more likely a mistake than meant for next year. */
const JUST_PASSED_DAYS = 31;

const AMOUNT = String.raw`(?:\d{1,4}(?:\.\d\d?)? ?|(?:${[...NUMBERS.keys()].join("|")}) )`;
const SHORT_SPAN = /* untranslated */ `(?:half an hour|${AMOUNT}(?:hours?|hrs?|h)(?: and a half|(?:,? and |,? ?)${AMOUNT}(?:minutes?|mins?|m))?|${AMOUNT}(?:minutes?|mins?|m))`;
const LONG_SPAN = `${AMOUNT}(?:days?|d|weeks?|wks?|w|months?|years?)`;
const ORDINAL = String.raw`(\d\d?)(?:st|nd|rd|th)?`;
const YEAR = String.raw`(?:,? (\d{4}))?`;
const AT = "(?:at |@ ?)";
const HOUR = String.raw`(\d\d?|${COUNTS.join("|")})`;
const EVERY = "(?:on )?(?:every|each)";
const AND = "(?:,? and |, | & )";
const PLURAL_DAY = "(?:sun|mon|tues|wednes|thurs|fri|satur)days";
const MONTH_DAY = String.raw`the (?:(3[01]|[12]\d|[1-9])(?:st|nd|rd|th)|last day)`;
const NO_ADJECTIVE = String.raw`(?<!(?:\b(?:the|an?|my|our|your)|['’]s)\s+)`; // as in "the daily report"
const WEEKDAY_LIST = `${WEEKDAY}s?(?:${AND}${WEEKDAY}s?){0,6}`;
const NTH = "(first|1st|second|2nd|third|3rd|fourth|4th|last)";
const EVERY_NTH = String.raw`${EVERY} (other|second|2nd|third|3rd|fourth|4th|\d\d?|${COUNTS.join("|")})`;
/** @type {Record<string, [string, number] | undefined>} */
const CYCLES = { weekly: ["week", 1], biweekly: ["week", 2], fortnightly: ["week", 2], monthly: ["month", 1], quarterly: ["month", 3], yearly: ["year", 1], annually: ["year", 1] };
export const NTHS = [1, 2, 3, 4, -1];
export const INTERVAL_MAX = 52;
export const NOWHEN = new Date(NaN);

/** @param {string} text */
const numberOf = (text) => NUMBERS.get(text.trim()) ?? Number(text);

/** @param {Date} from @param {number} days */
export const daysAfter = (from, days) => new Date(from.getFullYear(), from.getMonth(), from.getDate() + days, 12);

/** Noon of that day, or an invalid date if there is no such day. @param {number} year @param {number} month From 0. @param {number} day */
function dayOf(year, month, day) {
  const date = new Date(year, month, day, 12);
  return date.getDate() === day && year >= 1000 ? date : NOWHEN;
}

/** @param {number} day @param {Date} now */
export const nextDayOfMonth = (day, now) => dayOf(now.getFullYear(), now.getMonth() + Number(day < now.getDate()), day);

/** Without a year, the next such day. @param {string | undefined} year @param {number} month From 0. @param {string} day @param {Date} now */
export function dateOf(year, month, day, now) {
  if (month < 0 || month > 11) return NOWHEN;
  if (year) return dayOf(Number(year), month, Number(day));
  const dates = [-1, 0, 1].map((years) => dayOf(now.getFullYear() + years, month, Number(day)));
  return dates.find((date) => date >= daysAfter(now, -JUST_PASSED_DAYS)) ?? NOWHEN;
}

/** @param {string} span @returns {Said} */
function minutesOf(span) {
  const amounts = [...span.matchAll(new RegExp(`(${AMOUNT})(h(?!alf)|m)`, "g"))];
  const minutes = amounts.reduce((sum, [, amount, unit]) => sum + numberOf(amount) * (unit === "h" ? 60 : 1), 0);
  return { minutes: span.startsWith("half") ? 30 : minutes + (span.endsWith("half") ? 30 : 0) };
}

/** @param {string} span @param {Date} now @returns {Said} */
export function daysOf(span, now) {
  const [, amount, unit] = new RegExp(`(${AMOUNT})([dwmy])`).exec(span) ?? [];
  const count = numberOf(amount);
  if (!Number.isInteger(count)) return { day: NOWHEN };
  if (unit === "d" || unit === "w") return { day: daysAfter(now, count * (unit === "w" ? 7 : 1)) };
  return { day: dayOf(now.getFullYear(), now.getMonth() + count * (unit === "y" ? 12 : 1), now.getDate()) };
}

/** @param {string} hours @param {string} [minutes] @param {string} [half] "a" or "p". */
export function clockOf(hours, minutes = "0", half = "") {
  const [typed, minute] = [numberOf(hours), Number(minutes)];
  const isPossible = minute < 60 && (half ? typed >= 1 && typed <= 12 : typed < 24);
  const hour = !isPossible ? NaN : half ? (typed % 12) + (half === "p" ? 12 : 0) : typed;
  return { clock: { hour, minute, isExact: Boolean(half) || typed > 12 || hours[0] === "0" } };
}

/** @param {string[]} found @returns {Said} */
const weekly = ([words]) => ({ repeat: { Every: "week", Days: DAYS.filter((day) => words.includes(day.slice(0, 3))) } });

/** @param {string[]} found @returns {Said} */
const monthly = ([, day = "31"]) => ({ repeat: { Every: "month", Day: Number(day) } });

/** @param {string} word "other", "third", "3rd", "three" or "3". */
const ordinalOf = (word) => ({ first: 1, other: 2, second: 2, third: 3, fourth: 4, last: -1 })[word] ?? NUMBERS.get(word) ?? parseInt(word);

/** @param {string} unit @param {number} interval @param {string} [weekdays] @returns {Said} */
const cycleOf = (unit, interval, weekdays) => ({ cycle: { unit, interval }, ...(weekdays && weekly([weekdays])) });

/** @param {string[]} found @returns {Said} */
const nthWeekday = ([, nth, name]) => ({ nth: ordinalOf(nth), weekday: WEEKDAYS.indexOf(name.slice(0, 3)) });

/** 13/4 and 4/13 are the same day, but 1/4 is guessed by the locale. @param {string[]} found @param {Date} now @returns {Said} */
function slashedDate([, one, two, year], now) {
  const isClear = Number(one) > 12 || Number(two) > 12 || Number(one) === Number(two);
  const first = new Intl.DateTimeFormat(locale).formatToParts(now).find(({ type }) => type === "day" || type === "month");
  const [month, day] = (isClear ? Number(one) > 12 : first?.type === "day") ? [two, one] : [one, two];
  const date = dateOf(year, Number(month) - 1, day, now);
  return isClear ? { day: date } : { day: NOWHEN, likelyDay: date };
}

/** @type {[string, (found: string[], now: Date) => Said][]} Where several match, the first counts. */
const FORMS = /* untranslated */ [
  [`${EVERY} day|${NO_ADJECTIVE}(?:everyday|daily)`, () => ({ repeat: { Every: "day" } })],
  [`${EVERY} (morning|afternoon|evening|night)`, ([, period]) => ({ repeat: { Every: "day" }, period })],
  [`${EVERY} (?:week|work|working |business )day|(?:on )?(?:week|work)days|on (?:working|business) days`, () => ({ repeat: { Every: "week", Days: workdays() } })],
  [`${EVERY} (?:mon|monday)(?: to | through |-)(?:fri|friday)`, () => ({ repeat: { Every: "week", Days: DAYS.slice(0, 5) } })],
  [`(?:(?:on )?(?:the )?|${EVERY} )${NTH} (${WEEKDAY}) (?:of|in) (?:the|every|each) month`, (found) => ({ ...cycleOf("month", 1), ...nthWeekday(found) })],
  [`${EVERY} (first|1st|last) (${WEEKDAY})`, (found) => ({ ...cycleOf("month", 1), ...nthWeekday(found) })],
  [`on the ${NTH} (${WEEKDAY})`, nthWeekday],
  [`${EVERY_NTH} (?:weeks? on )?(${WEEKDAY_LIST})`, ([, count, days]) => cycleOf("week", ordinalOf(count), days)],
  [`${EVERY_NTH} (day|week|month)s?`, ([, count, unit]) => cycleOf(unit, ordinalOf(count))],
  [`(?:(?:${EVERY} week|${NO_ADJECTIVE}weekly) on|${EVERY}) ${WEEKDAY_LIST}`, weekly],
  [`(?:on )?${PLURAL_DAY}(?:${AND}${PLURAL_DAY}){0,6}`, weekly],
  [`(?:${EVERY} month|${NO_ADJECTIVE}monthly) on ${MONTH_DAY}`, monthly],
  [`(?:on )?${MONTH_DAY} (?:of )?${EVERY} month`, monthly],
  [`${EVERY} (?:(week|month|year)|(fortnight)|quarter)`, ([, unit, two]) => (unit ? cycleOf(unit, 1) : two ? cycleOf("week", 2) : cycleOf("month", 3))],
  [`${NO_ADJECTIVE}(?:${Object.keys(CYCLES).join("|")})(?! (?!(?:on|at|to|starting|from)\\b)[a-z])`, ([word]) => cycleOf(...(CYCLES[word] ?? ["", 0]))],
  [`${EVERY} (?=${ORDINAL} (?:of )?${MONTH}|${MONTH} \\d)(?:${ORDINAL} (?:of )?)?(${MONTH})(?: ${ORDINAL})?`, ([, , one, month, two], now) => (
    { ...cycleOf("year", 1), day: dateOf(undefined, MONTHS.indexOf(month.slice(0, 3)), one ?? two, now) }
  )],
  [`in (${SHORT_SPAN})(?: from now)?|(${SHORT_SPAN}) from now`, ([, one, two]) => minutesOf(one ?? two)],
  [`in (${LONG_SPAN})(?: from (?:now|today))?|(${LONG_SPAN}) from (?:now|today)`, ([, one, two], now) => daysOf(one ?? two, now)],
  ["(?:the )?day after tomorrow", (_, now) => ({ day: daysAfter(now, 2) })],
  ["(today)|tomorrow|tmrw", ([, today], now) => ({ day: daysAfter(now, today ? 0 : 1) })],
  ["tonight|this (morning|afternoon|evening)", ([, period = "night"], now) => ({ day: daysAfter(now, 0), period })],
  ["(?:in the |at )?(morning|afternoon|evening|night)", ([, period]) => ({ period })],
  ["(?:(next)|this) week", ([, next]) => ({ week: next ? 1 : 0 })],
  [
    String.raw`(?:on |at )?(\d{4})-(\d\d)-(\d\d)(?:t(\d\d):(\d\d)(?::00)?)?`,
    ([, year, month, day, hours, minutes], now) => ({ day: dateOf(year, Number(month) - 1, day, now), ...(hours && clockOf(`0${hours}`, minutes)) }),
  ],
  [String.raw`(?:on )?(?:the )?${ORDINAL}\.? ?(?:of )?(${MONTH})\.?${YEAR}`, ([, day, month, year], now) => ({ day: dateOf(year, MONTHS.indexOf(month.slice(0, 3)), day, now) })],
  [String.raw`(?:on )?(${MONTH})\.? (?:the )?${ORDINAL}${YEAR}`, ([, month, day, year], now) => ({ day: dateOf(year, MONTHS.indexOf(month.slice(0, 3)), day, now) })],
  // Where dates have dots, the day comes first.
  [String.raw`(?:on )?(\d\d?)\.(\d\d?)\.(\d{4})`, ([, day, month, year], now) => ({ day: dateOf(year, Number(month) - 1, day, now) })],
  [String.raw`(?:on )?(\d\d?)/(\d\d?)/(\d{4})`, slashedDate],
  [String.raw`on (\d\d?)/(\d\d?)`, slashedDate],
  [String.raw`(?:on |(?<=day ))the (\d\d?)(?:st|nd|rd|th)`, ([, day], now) => ({ day: nextDayOfMonth(Number(day), now) })],
  [String.raw`(?:on )?(?:(?:this )?(this|next|coming) )?(${WEEKDAY})\.?`, ([, which = "", name]) => ({ which, weekday: WEEKDAYS.indexOf(name.slice(0, 3)) })],
  [`${AT}?(?:12 )?(?:noon|midday|(midnight))`, ([, midnight]) => ({ clock: { hour: midnight ? 24 : 12, minute: 0, isExact: true } })],
  [String.raw`${AT}?${HOUR}(?:[:.](\d\d))? ?([ap])(?:m|\.m\.?)`, ([, hours, minutes, half]) => clockOf(hours, minutes, half)],
  [String.raw`${AT}?(\d\d?):(\d\d)`, ([, hours, minutes]) => clockOf(hours, minutes)],
  [`${AT}?${HOUR} o['’]?clock`, ([, hours]) => clockOf(hours)],
  [String.raw`at ${HOUR}(?:\.(\d\d))?`, ([, hours, minutes]) => clockOf(hours, minutes)],
];
// A part is whole words: not the start of "9:30:15", "Monday's" or "9am-ish".
const PARTS = FORMS.map(([form, read]) => ({ pattern: new RegExp(String.raw`(?:${form.replaceAll(/ (?!\?)/g, " +")})(?=[,.!?:;]*(?:\s|$))`, "y"), read }));

/** The phrases for a time, in the order of the text. @param {string} text @param {Date} now @returns {Phrase[]} */
export function phrasesIn(text, now) {
  // Both keep the length.
  const lower = text.replace(/[A-Z]/g, (letter) => letter.toLowerCase()).replace(/\s/g, " ");
  /** @type {Phrase[]} */
  const phrases = [];
  for (const { index: start } of lower.matchAll(/\S+/g)) {
    const last = phrases.at(-1);
    if (last && start < last.end) continue;
    for (const { pattern, read } of PARTS) {
      pattern.lastIndex = start;
      const found = pattern.exec(lower);
      if (!found) continue;
      const [end, said] = [pattern.lastIndex, read(found, now)];
      if (last && /^,? +$/.test(lower.slice(last.end, start))) {
        last.end = end;
        last.parts.push(said);
      } else phrases.push({ start, end, parts: [said] });
      break;
    }
  }
  return phrases;
}

/** What the parts say together, or undefined if they say something twice. @param {Said[]} parts */
function joined(parts) {
  /** @type {Said} */
  const said = Object.assign({}, ...parts);
  return parts.flatMap(Object.keys).length > Object.keys(said).length ? undefined : said;
}

/** The day that is named, or undefined. A week begins with its first working day. @param {Said} said @param {Date} now @param {boolean} guesses */
function dayIn({ day: sureDay, likelyDay, weekday, which, week }, now, guesses) {
  const [day, first] = [(guesses && likelyDay) || sureDay, firstWorkday()];
  if (day) return week === undefined && (weekday ?? day.getDay()) === day.getDay() ? day : NOWHEN;
  const sinceFirst = (/** @type {number} */ number) => (number + 7 - first) % 7;
  const inThisWeek = sinceFirst(weekday ?? first) - sinceFirst(now.getDay());
  if (week !== undefined) return week || weekday !== undefined ? daysAfter(now, inThisWeek + 7 * week) : NOWHEN;
  if (weekday === undefined) return undefined;
  // On a Monday, people disagree whether "next Friday" is in 4 days or in 11.
  if (which === "next" && inThisWeek > 0) return guesses ? daysAfter(now, inThisWeek + 7) : NOWHEN;
  return daysAfter(now, inThisWeek > 0 || (!inThisWeek && which === "this") ? inThisWeek : inThisWeek + 7);
}

/** The hour that is meant, from 0 to 24. NaN if it is impossible or ambiguous. @param {Said} said @param {boolean} guesses */
function hourIn({ clock, period }, guesses) {
  const [usual, first, last] = period ? PERIODS[period] : [MORNING_HOUR, 0, 24];
  if (!clock) return usual;
  // Nobody means "at 3" in the night, but people both get up and dine at 6:30.
  if (!clock.isExact && !period && clock.hour === 6 && clock.minute) return guesses ? clock.hour : NaN;
  const hours = clock.isExact ? [clock.hour] : !period && clock.hour < 7 ? [clock.hour + 12] : [clock.hour, clock.hour + 12];
  return hours.find((hour) => hour >= first && hour <= last) ?? NaN;
}

/** The time, if the phrase names exactly one and it lies ahead. If it `guesses`, the likelier of two. @param {Pick<Phrase, "parts">} phrase @param {Date} now */
export function timeOf({ parts }, now, guesses = false) {
  const said = joined(parts);
  if (!said || said.repeat || said.cycle || said.nth) return undefined;
  if (said.minutes !== undefined) return parts.length === 1 && said.minutes ? inMinutes(said.minutes, now) : undefined;
  const [day, hour, minute] = [dayIn(said, now, guesses), hourIn(said, guesses), said.clock?.minute ?? 0];
  // "Friday at midnight" may be its start or its end.
  if (!guesses && hour === 24 && day && !said.period && +day !== +daysAfter(now, 0)) return undefined;
  const on = (/** @type {Date} */ date) => new Date(date.getFullYear(), date.getMonth(), date.getDate(), hour, minute);
  const at = on(day ?? daysAfter(now, on(now) > now ? 0 : 1));
  // The clocks skip an hour when daylight saving begins.
  return at > now && at.getHours() === hour % 24 && at.getMinutes() === minute ? at : undefined;
}

/** The days of a cycle's unit on which it comes, or undefined if what was said does not fit that unit. @param {string} unit @param {Said} said @param {Date} now */
function daysInUnit(unit, { repeat, day, weekday, nth }, now) {
  const on = day ?? now;
  const Days = [DAYS[((weekday ?? on.getDay()) + 6) % 7]];
  if (Number.isNaN(+on) || (day && (weekday ?? day.getDay()) !== day.getDay())) return undefined;
  if (repeat) return repeat.Every === unit && weekday === undefined ? repeat : undefined;
  if (nth) return unit === "month" ? { Week: nth, Days } : undefined;
  if (weekday !== undefined && !day && unit !== "week") return undefined;
  return { day: {}, week: { Days }, month: { Day: on.getDate() }, year: { Month: on.getMonth() + 1, Day: on.getDate() } }[unit];
}

/** @param {NonNullable<Said["cycle"]>} cycle @param {Said} said @param {Date} now */
function ruleOf(cycle, said, now) {
  const isWeeks = cycle.unit === "day" && cycle.interval % 7 === 0;
  const [unit, interval] = isWeeks ? ["week", cycle.interval / 7] : [cycle.unit, cycle.interval];
  const days = daysInUnit(unit, said, now);
  if (!days || said.which || "week" in said || "minutes" in said || !Number.isInteger(interval)) return undefined;
  if (interval === 1) return said.day && (unit === "day" || unit === "week") ? undefined : /** @type {Rule} */ ({ Every: unit, ...days });
  if (interval < 1 || interval > INTERVAL_MAX || unit === "year") return undefined;
  // Without a start, the server takes the next day that fits.
  const start = said.day ?? (unit === "day" || said.repeat || "weekday" in said ? null : now);
  return /** @type {Rule} */ ({ ...days, Every: `${unit}s`, Interval: interval, ...(start && { Start: fieldValue(start).slice(0, 10) }) });
}

/** The rule, if the phrase is one repetition. `guesses` as in `timeOf`. @param {Pick<Phrase, "parts">} phrase @param {Date} now */
export function repeatOf(phrase, now, guesses = false) {
  const said = joined(phrase.parts);
  if (!said) return undefined;
  const rule = said.cycle ? ruleOf(said.cycle, said, now) : !namesDay(phrase) && said.repeat;
  const [hour, minute] = [hourIn(said, guesses), said.clock?.minute ?? 0];
  return rule && hour < 24 ? { ...rule, Time: [hour, minute].map((part) => String(part).padStart(2, "0")).join(":") } : undefined;
}

/** Whether it is a span from now, such as "in 30 minutes", to which no other word can add. @param {Phrase} phrase */
export const isSpan = ({ parts }) => parts.some((said) => "minutes" in said);

/** @param {Pick<Phrase, "parts">} phrase */
export const namesDay = ({ parts }) => parts.some((said) => "day" in said || "weekday" in said || "week" in said || "minutes" in said);

/** @param {Phrase} phrase */
export const namesHour = ({ parts }) => parts.some((said) => "clock" in said || "minutes" in said);
