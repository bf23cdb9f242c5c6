// Numbers with their units, as people read them.

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];
const number = new Intl.NumberFormat();

export function sizeText(bytes) {
  let unit = 0;
  let size = bytes;
  for (; size >= 1024 && unit < UNITS.length - 1; unit++) size /= 1024;
  // A no-break space keeps the number and its unit on one line.
  return `${unit && size < 10 ? size.toFixed(1) : Math.round(size)}\u00a0${UNITS[unit]}`;
}

export const byteLength = (text) => new TextEncoder().encode(text).length;
export const numberText = (count) => number.format(count);
export const countText = (count, noun) => `${numberText(count)} ${noun}${count === 1 ? "" : "s"}`;
export const messagesText = (count) => countText(count, "message");
