// Cuts a text file into parts that can be read by themselves, and finds their encoding. No DOM.

export const TEXT_PART_BYTES = 512 * 1024;
/** A table costs a browser far more than its text. */
export const TABLE_PART_BYTES = 64 * 1024;
const AHEAD_BYTES = 1024 * 1024;
/** How many bytes a part may exceed its size by, to finish its last line. */
const OVERLAP_BYTES = 4 * 1024;

/** Returns "utf-16le" or "utf-16be" by a file's byte order mark, and otherwise "". @param {Uint8Array} head */
export function utf16Of(head) {
  if (head[0] === 0xff && head[1] === 0xfe) return "utf-16le";
  return head[0] === 0xfe && head[1] === 0xff ? "utf-16be" : "";
}

/** Whether most of what is not ASCII is valid UTF-8. A log may have a few broken characters. @param {Uint8Array} bytes */
export function isUtf8(bytes) {
  const others = new TextDecoder().decode(bytes).replace(/\p{ASCII}+/gu, "");
  return others.replaceAll("\ufffd", "").length * 2 >= others.length;
}

/** Returns the start of the next line, or in a very long line that of a character. @param {Uint8Array} bytes @param {string} utf16 */
function boundary(bytes, utf16) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, OVERLAP_BYTES));
  const step = utf16 ? 2 : 1;
  const unitAt = (/** @type {number} */ n) => (utf16 ? view.getUint16(2 * n, utf16 === "utf-16le") : bytes[n]);
  const units = Array.from({ length: Math.floor(view.byteLength / step) }, (_, n) => unitAt(n));
  const beginsCharacter = (/** @type {number} */ unit) => (utf16 ? (unit & 0xfc00) !== 0xdc00 : (unit & 0xc0) !== 0x80);
  return step * (units.indexOf(10) + 1 || units.indexOf(13) + 1 || Math.max(0, units.findIndex(beginsCharacter)));
}

/** @typedef {Pick<import("./reader.js").Host, "size" | "read">} RemoteFile */

/** @param {number} size @param {number} partBytes */
export const partsIn = (size, partBytes) => Math.max(1, Math.ceil((size - OVERLAP_BYTES) / partBytes));

/** Returns the file for reading from start to end, which then takes few requests. @param {RemoteFile} file @returns {RemoteFile} */
export function readingAhead({ size, read }) {
  let [from, bytes] = [0, /** @type {Uint8Array} */ (new Uint8Array())];
  return {
    size,
    async read(start, end) {
      if (start < from || Math.min(end, size) > from + bytes.length) [from, bytes] = [start, await read(start, Math.max(end, start + AHEAD_BYTES + OVERLAP_BYTES))];
      return bytes.subarray(start - from, end - from);
    },
  };
}

/**
 * Resolves to the bytes of one part. All parts together are the file.
 * @param {RemoteFile} file @param {number} part @param {number} partBytes @param {string} utf16
 */
export async function readPart({ size, read }, part, partBytes, utf16) {
  const bytes = await read(part * partBytes, (part + 1) * partBytes + OVERLAP_BYTES);
  const end = part === partsIn(size, partBytes) - 1 ? bytes.length : partBytes + boundary(bytes.subarray(partBytes), utf16);
  return bytes.subarray(part && boundary(bytes, utf16), end);
}

/** Returns the text with plain line feeds, and without a terminal's colours. @param {Uint8Array} bytes @param {string} encoding */
export const decoded = (bytes, encoding) =>
  // eslint-disable-next-line no-control-regex -- the escape character begins a terminal's codes
  new TextDecoder(encoding).decode(bytes).replace(/\r\r\n|\r\n?/g, "\n").replace(/\x1b\[[\d;]*[mK]/g, "");

/** @param {string} text */
export const isBinary = (text) => text.replace(/[\P{Cc}\s]+/gu, "").length > text.length / 16;
