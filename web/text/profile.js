// A profile's status and time zone in words.

import { locale, t } from "./i18n.js";
import { whenText } from "./when-text.js";

const EMOJI = /^\p{ExtPict}[\ufe0f\p{EMod}]?(?:\u200d\p{ExtPict}[\ufe0f\p{EMod}]?){0,3}|^\p{RI}{2}/u;
// Chromium still reports these names.
const RENAMED = /* untranslated */ new Map(Object.entries({
  Calcutta: "Kolkata", Katmandu: "Kathmandu", Kiev: "Kyiv", Rangoon: "Yangon", Saigon: "Ho Chi Minh City",
}));

/** The emoji that a status begins with, or "". @param {string} [status] */
export const statusEmoji = (status = "") => EMOJI.exec(status)?.[0] ?? "";

/** "until Mon 9:00". Empty if the status has no end. @param {{ StatusUntil?: string }} person */
export const statusEnd = ({ StatusUntil }) => (StatusUntil ? t("until {time}", { time: whenText(new Date(StatusUntil)) }) : "");

/** "11:46 in Tallinn", or "8:46 UTC". Empty if the browser does not know the zone. @param {string | undefined} timeZone */
export function localTime(timeZone, now = new Date()) {
  if (!timeZone) return "";
  try {
    const city = timeZone.slice(timeZone.lastIndexOf("/") + 1).replaceAll("_", " ");
    const isPlace = timeZone.includes("/") && !timeZone.startsWith("Etc/");
    if (!isPlace) return now.toLocaleTimeString(locale, { hour: "numeric", minute: "2-digit", timeZoneName: "short", timeZone });
    // Translators: A person's local time: "11:46 in Tallinn". The city's name is in English.
    return t("{time} in {city}", { time: now.toLocaleTimeString(locale, { timeStyle: "short", timeZone }), city: RENAMED.get(city) ?? city });
  } catch {
    return "";
  }
}
