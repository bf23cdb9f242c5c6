// Times ahead, in this browser's time zone. Days are counted on the calendar, so daylight saving moves no hour.

import { t } from "./i18n.js";
import { firstWorkday } from "./workdays.js";

export const MORNING_HOUR = 9;

/** @param {number} minutes */
export const inMinutes = (minutes, now = new Date()) => new Date(Math.ceil(now.getTime() / 60_000 + minutes) * 60_000);

/** @param {number} days @param {number} hour */
export const inDays = (days, hour = MORNING_HOUR, now = new Date()) => new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, hour);

/** The morning on which the next working week begins. */
export const nextWeek = (now = new Date()) => inDays(((firstWorkday() - now.getDay() + 6) % 7) + 1, MORNING_HOUR, now);

/** @returns {[string, Date][]} */
export function quickTimes(now = new Date()) {
  const isEarly = now.getHours() < MORNING_HOUR - 1;
  return [
    [t("In 1 hour"), inMinutes(60, now)],
    isEarly ? [t("This morning"), inDays(0, MORNING_HOUR, now)] : [t("Tomorrow"), inDays(1, MORNING_HOUR, now)],
    [t("Next week"), nextWeek(now)],
  ];
}

/** As the value of an <input type="datetime-local">. @param {Date | null} time */
export const fieldValue = (time) => (time ? new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16) : "");
