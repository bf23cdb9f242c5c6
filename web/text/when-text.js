// A time ahead in words. The first load needs this, and nothing of times.js.

import { locale } from "./i18n.js";

const near = new Intl.DateTimeFormat(locale, { weekday: "short", hour: "numeric", minute: "2-digit" });
const far = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" });

/** A weekday within six days, else a date. @param {Date} time */
export const whenText = (time, now = new Date()) =>
  (time > now && time < new Date(now.getFullYear(), now.getMonth(), now.getDate() + 7) ? near : far).format(time);
