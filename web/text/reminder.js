// Reads what follows /remind as Slack's users type it: "me to water the plants tomorrow at 9am".
// Only English, and only a time at the start or the end. The dialog shows the result before anything is saved.

import { inDays, inMinutes, MORNING_HOUR } from "./times.js";

const WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
const UNIT_MINUTES = { m: 1, h: 60 };
const UNIT_DAYS = { d: 1, w: 7 };
const DELAY = String.raw`in (\d{1,4}|an?) ?(mins?|minutes?|hours?|days?|weeks?)`;
const DAY = `(?:on |next )?(today|tomorrow|${WEEKDAYS.join("|")})`;
const CLOCK = String.raw`at (\d\d?)(?::([0-5]\d))? ?(am|pm)?`;
const WHEN = `(?:${DELAY}|${DAY}(?: ${CLOCK})?|${CLOCK}(?: ${DAY})?)`;
const AT_START = new RegExp(String.raw`^${WHEN}(?:\s+(?:to|that|about)\s+|$)`, "i");
const AT_END = new RegExp(String.raw`\s${WHEN}$`, "i");

/** @param {string} phrase In lower case. @param {Date} now */
function timeOf(phrase, now) {
  const [, amount, unit] = new RegExp(DELAY).exec(phrase) ?? [];
  if (amount) {
    const [count, letter] = [amount.startsWith("a") ? 1 : Number(amount), unit[0]];
    if (letter === "m" || letter === "h") return inMinutes(count * UNIT_MINUTES[letter], now);
    return inDays(count * UNIT_DAYS[/** @type {"d" | "w"} */ (letter)], MORNING_HOUR, now);
  }
  const [, day] = new RegExp(DAY).exec(phrase) ?? [];
  const [, hours, minutes, half] = new RegExp(CLOCK).exec(phrase) ?? [];
  if (Number(hours) > (half ? 12 : 23)) return null;
  // Nobody means "at 3" in the night.
  const isAfternoon = half ? half === "pm" : !minutes && Number(hours) < 7;
  const hour = hours ? (half ? Number(hours) % 12 : Number(hours)) + (isAfternoon ? 12 : 0) : MORNING_HOUR;
  const on = (/** @type {number} */ days) => new Date(inDays(days, hour, now).setMinutes(Number(minutes ?? 0)));
  if (!day) return on(on(0) > now ? 0 : 1);
  return on(WEEKDAYS.includes(day) ? ((WEEKDAYS.indexOf(day) - now.getDay() + 6) % 7) + 1 : Number(day === "tomorrow"));
}

/** A time that is not understood, has passed or repeats stays in the note. @param {string} typed */
export function parseReminder(typed, now = new Date()) {
  const text = typed.trim().replace(/^me(\s+|$)/i, "");
  const found = /\bevery\b/i.test(text) ? null : (AT_START.exec(text) ?? AT_END.exec(text));
  const at = found && timeOf(found[0].toLowerCase(), now);
  const isAhead = found && at && at > now;
  const note = isAhead ? text.slice(0, found.index) + text.slice(found.index + found[0].length) : text;
  return { note: note.replace(/^to\s+/i, "").trim(), at: isAhead ? at : undefined };
}
