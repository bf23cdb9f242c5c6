// Cuts a text file into parts that can be read by themselves, and finds their encoding. No DOM.

export const PART_BYTES = 64 * 1024;
/** How many bytes a part may exceed its size by, to finish its last line. */
export const OVERLAP_BYTES = 4 * 1024;

/** Returns "utf-16le" or "utf-16be" by a file's byte order mark or its zeros, and otherwise "". @param {Uint8Array} head */
export function utf16Of(head) {
  if (head[0] === 0xff && head[1] === 0xfe) return "utf-16le";
  if (head[0] === 0xfe && head[1] === 0xff) return "utf-16be";
  const [even, odd] = [0, 1].map((side) => head.filter((byte, at) => !byte && at % 2 === side).length > head.length / 8);
  if (even === odd) return "";
  return odd ? "utf-16le" : "utf-16be";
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

/** @param {number} size */
export const partsIn = (size) => Math.max(1, Math.ceil((size - OVERLAP_BYTES) / PART_BYTES));

/**
 * Resolves to the bytes of one part. All parts together are the file.
 * @param {Pick<import("./reader.js").Host, "size" | "read">} file @param {number} part @param {string} utf16
 */
export async function readPart({ size, read }, part, utf16) {
  const bytes = await read(part * PART_BYTES, (part + 1) * PART_BYTES + OVERLAP_BYTES);
  const end = part === partsIn(size) - 1 ? bytes.length : PART_BYTES + boundary(bytes.subarray(PART_BYTES), utf16);
  return bytes.subarray(part && boundary(bytes, utf16), end);
}

/** Returns the text with plain line feeds, and without a terminal's colours. @param {Uint8Array} bytes @param {string} encoding */
export const decoded = (bytes, encoding) =>
  // eslint-disable-next-line no-control-regex -- the escape character begins a terminal's codes
  new TextDecoder(encoding).decode(bytes).replace(/\r\r\n|\r\n?/g, "\n").replace(/\x1b\[[\d;]*[mK]/g, "");

/** @param {string} text */
export const isBinary = (text) => text.replace(/[\P{Cc}\s]+/gu, "").length > text.length / 16;
