// How a reminder repeats, in words.

import { isolated, listText, locale, t, tn } from "../text/i18n.js";
import { DAYS, ownZone, workdays } from "../text/workdays.js";

/** @typedef {import("../protocol.js").Repeat} Repeat */

export const LAST_DAY = 31;
const clock = new Intl.DateTimeFormat(locale, { timeStyle: "short", timeZone: "UTC" });

/** 2001 began on a Monday. @param {typeof DAYS[number]} day @param {"long" | "short"} weekday */
export const dayName = (day, weekday = "long") => new Date(2001, 0, 1 + DAYS.indexOf(day)).toLocaleDateString(locale, { weekday });

/** @param {number} month From 1. @param {number} [day] */
export const dateName = (month, day) =>
  new Date(2000, month - 1, day ?? 1).toLocaleDateString(locale, { month: "long", day: day ? "numeric" : undefined, calendar: "gregory" });

/** @param {number} week 1 to 4, or -1. @param {string} weekday */
export const nthText = (week, weekday) => [
  // Translators: Of a month. {weekday} is in its dictionary form, and may have any gender.
  t("first {weekday}", { weekday }), t("second {weekday}", { weekday }), t("third {weekday}", { weekday }), t("fourth {weekday}", { weekday }),
][week - 1] ?? t("last {weekday}", { weekday });

/** Whether the rule names the working days of its time zone. @param {Repeat} repeat */
export const isOnWorkdays = ({ Every, Days, TimeZone }) => Every === "week" && String(Days) === String(workdays(TimeZone));

/** @param {Repeat} repeat @param {string} time */
function ruleText(repeat, time) {
  const { Every, Days = [], Day, Week, Month, Interval: count = 1 } = repeat;
  const days = listText(Days.map((day) => dayName(day)));
  if (Every === "day") return t("Every day at {time}", { time });
  if (Every === "days") return tn("Every {count} day at {time}", "Every {count} days at {time}", count, { time });
  if (isOnWorkdays(repeat)) return t("Every weekday at {time}", { time });
  // Translators: {days} is one or more weekdays in their dictionary form. If that does not fit, write "Weekly ({days}) at {time}".
  if (Every === "week") return t("Every {days} at {time}", { days, time });
  if (Every === "weeks") return tn("Every {count} week ({days}) at {time}", "Every {count} weeks ({days}) at {time}", count, { days, time });
  if (Every === "month" && Day) {
    return Day === LAST_DAY ? t("Every month on the last day at {time}", { time }) : t("Every month on day {number} at {time}", { number: Day, time });
  }
  const day = Week ? nthText(Week, days) : t("day {number}", { number: Day ?? 0 });
  if (Month) return t("Every year ({day}) at {time}", { day: Week ? `${dateName(Month)}: ${day}` : dateName(Month, Day), time });
  if (Every === "month") return t("Every month ({day}) at {time}", { day, time });
  return tn("Every {count} month ({day}) at {time}", "Every {count} months ({day}) at {time}", count, { day, time });
}

/** Returns the rule in words, such as "Every weekday at 9:00". It names a time zone that is not this browser's. @param {Repeat} repeat */
export function repeatText(repeat) {
  const { Time, TimeZone = ownZone() } = repeat;
  const rule = ruleText(repeat, clock.format(new Date(`2000-01-01T${Time}Z`)));
  return TimeZone === ownZone() ? rule : `${rule} (${isolated(TimeZone.replaceAll("_", " "))})`;
}
