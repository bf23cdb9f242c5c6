// Numbers with their units, as people read them.

import { locale, tc, tn } from "./i18n.js";

// Translators: The symbol for bytes, as in "512 B".
export const SIZE_UNITS = { B: tc("unit", "B"), KiB: tc("unit", "KiB"), MiB: tc("unit", "MiB"), GiB: tc("unit", "GiB"), TiB: tc("unit", "TiB") };
const UNITS = Object.values(SIZE_UNITS);
const number = new Intl.NumberFormat(locale);
const [whole, tenths] = [0, 1].map((digits) =>
  new Intl.NumberFormat(locale, { minimumFractionDigits: digits, maximumFractionDigits: digits, useGrouping: false }));

export function sizeText(bytes) {
  let unit = 0;
  let size = bytes;
  for (; size >= 1024 && unit < UNITS.length - 1; unit++) size /= 1024;
  // A no-break space keeps the number and its unit on one line.
  return `${(unit && size < 10 ? tenths : whole).format(size)}\u00a0${UNITS[unit]}`;
}

export const byteLength = (text) => new TextEncoder().encode(text).length;
export const numberText = (count) => number.format(count);
export const messagesText = (count) => tn("{count} message", "{count} messages", count);
export const durationText = (count, unit) => count.toLocaleString(locale, { style: "unit", unit, unitDisplay: "long" });
