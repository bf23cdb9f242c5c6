// Removes from a photo or a video where it was taken. The picture's own bytes stay, and so does its orientation.
//
// Exif and XMP are found by their signatures and blanked in place. So no offset moves, whatever the container, and
// pictures inside the picture are covered too. The server does the same for avatars, in server/core/files/location.py.

import { blankMovie, BOX_HEAD_BYTES, boxAt, textOf } from "./movie-location.js";

// Files are also told by their first bytes: one that was dropped or pasted may have no type, or a wrong name.
const PHOTO = /^(?:ÿØÿ|.PNG|GIF8|RIFF[^]{4}WEBP|II\*\0|MM\0\*|[^]{4}(?:JXL |ftyp(?:hei[cxms]|hev[cx]|m[is]f1|avi[fs])))/;
const MOVIE = /^[^]{4}(?:ftyp|moov|mdat|wide|free|skip)/;
const MOVIE_METADATA = ["moov", "meta", "udta", "uuid"];
// PNG's texts that have a position in another form: compressed, in hexadecimal, or one tag each.
const UNREADABLE_CHUNK = /^(?:\w{4}Raw profile type (?:exif|APP1|xmp)|\w{2}Xtexif:GPS|iTXtXML:com\.adobe\.xmp\0[^\0]|zTXtXML:com\.adobe\.xmp)/;
// In JPEG, PNG, WebP, HEIF, and a TIFF file itself.
const TIFF = /(?:Exif\0\0|eXIf|EXIF[^]{4}|\0{4}|^)(?=II\*\0|MM\0\*)/g;
const XMP = /(?<=[\s<][\w-]{1,20}:(?:GPS|Gps)\w{1,30}(?:=["']|>))[^"'<>]{1,100}/g;
const CLIP = /[^]{4}moov(?=[^]{4}(?:mvhd|udta|meta|trak))/g; // of a motion photo
const GPS_TAG = 0x8825;
const GPS_TAG_MAX = 0x1f;
const PADDING_TAG = 0xea1c;
const VALUE_MAX_BYTES = 4096;
const ENTRY_BYTES = 12;
const TYPE_BYTES = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8];
const SPACE = 0x20;

/** @param {Uint8Array} tiff From its header on. @returns {boolean} Whether it had a position. Throws RangeError. */
function blankExif(tiff) {
  const view = new DataView(tiff.buffer, tiff.byteOffset, tiff.length);
  const isLittle = tiff[0] === "I".charCodeAt(0);
  const short = (/** @type {number} */ at) => view.getUint16(at, isLittle);
  const long = (/** @type {number} */ at) => view.getUint32(at, isLittle);
  const entries = (/** @type {number} */ at) => Array.from({ length: short(at) }, (_, n) => at + 2 + n * ENTRY_BYTES);
  const pointer = entries(long(4)).find((at) => short(at) === GPS_TAG);
  const directory = pointer ? long(pointer + 8) : 0;
  const fields = directory ? entries(directory) : [];
  const sizeOf = (/** @type {number} */ at) => long(at + 4) * TYPE_BYTES[short(at + 2)];
  const isGps = (/** @type {number} */ at) =>
    (short(at) <= GPS_TAG_MAX || short(at) === PADDING_TAG) && TYPE_BYTES[short(at + 2)] > 0 && sizeOf(at) <= VALUE_MAX_BYTES;
  // An editor can leave a pointer that leads into the picture. Tag 0 is only the format's version.
  if (!fields.every(isGps) || !fields.some((at) => short(at))) return false;
  const values = fields.filter((at) => sizeOf(at) > 4).map((at) => [long(at + 8), sizeOf(at)]);
  for (const [start, size] of values) tiff.fill(0, start, start + size);
  tiff.fill(0, directory, directory + 2 + fields.length * ENTRY_BYTES);
  return true;
}

/** @param {Uint8Array} bytes @returns {boolean} Whether anything was blanked. */
function blank(bytes) {
  const text = textOf(bytes);
  let isChanged = false;
  for (const { 0: signature, index } of text.matchAll(TIFF)) {
    const isInJpeg = bytes[index - 4] === 0xff && bytes[index - 3] === 0xe1;
    const end = isInJpeg ? index - 2 + bytes[index - 2] * 256 + bytes[index - 1] : bytes.length;
    try {
      isChanged = blankExif(bytes.subarray(index + signature.length, end)) || isChanged;
    } catch {
      // It is cut off, so no program reads it.
    }
  }
  for (const { 0: value, index } of /:(GPS|Gps)/.test(text) ? text.matchAll(XMP) : []) {
    bytes.fill(SPACE, index, index + value.length);
    isChanged ||= value.trim() !== "";
  }
  for (const { index } of text.includes("moov") ? text.matchAll(CLIP) : []) isChanged = blankMovie(bytes.subarray(index)) || isChanged;
  return isChanged;
}

/** @param {Uint8Array} bytes */
function crc32(bytes) {
  let sum = ~0;
  for (const byte of bytes) {
    sum ^= byte;
    for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (sum & 1 ? 0xedb88320 : 0);
  }
  return ~sum;
}

/** Returns null if no chunk has a position. @param {Uint8Array<ArrayBuffer>} png */
function chunksWithoutLocation(png) {
  const [view, kept] = [new DataView(png.buffer), [png.subarray(0, 8)]];
  let isChanged = false;
  for (let at = 8, end; at < png.length; at = end) {
    end = at + 4 <= png.length ? at + 12 + view.getUint32(at) : png.length;
    const [chunk, head] = [png.subarray(at, end), textOf(png.subarray(at + 4, at + 40))];
    const isLeftOut = UNREADABLE_CHUNK.test(head);
    const isBlanked = !isLeftOut && /^(eXIf|iTXt|tEXt)/.test(head) && blank(chunk);
    if (isBlanked && end <= png.length) view.setInt32(end - 4, crc32(chunk.subarray(4, -4)));
    if (!isLeftOut) kept.push(chunk);
    isChanged ||= isLeftOut || isBlanked;
  }
  return isChanged ? kept : null;
}

/** @param {{ name?: string, type: string }} file */
export const isPhoto = ({ name = "", type }) => /^image\/(?!svg)/.test(type) || /\.(hei[cf]|avif|jpe?g)$/i.test(name);

/** Reads only the boxes that describe the movie, because its frames can be many. @param {Blob} movie */
async function movieWithoutLocation(movie) {
  const read = async (/** @type {number} */ at, /** @type {number} */ size) => new Uint8Array(await movie.slice(at, at + size).arrayBuffer());
  const parts = [];
  let taken = 0;
  for (let at = 0, box; (box = boxAt(await read(at, BOX_HEAD_BYTES), movie.size - at)); at += box.size) {
    const bytes = MOVIE_METADATA.includes(box.type) && (await read(at, box.size));
    if (!bytes || ![blankMovie(bytes), blank(bytes)].includes(true)) continue;
    parts.push(movie.slice(taken, at), bytes);
    taken = at + box.size;
  }
  return parts.length ? new Blob([...parts, movie.slice(taken)], { type: movie.type }) : null;
}

/** Resolves to null if it names no place, or is neither a photo nor a video. @param {Blob} file */
export async function withoutLocation(file) {
  const head = textOf(new Uint8Array(await file.slice(0, BOX_HEAD_BYTES).arrayBuffer()));
  if (PHOTO.test(head) || isPhoto(file)) return photoWithoutLocation(file);
  return MOVIE.test(head) ? movieWithoutLocation(file) : null;
}

/** @param {Blob} photo */
async function photoWithoutLocation(photo) {
  const bytes = new Uint8Array(await photo.arrayBuffer());
  const isPng = textOf(bytes.subarray(1, 4)) === "PNG";
  const parts = isPng ? chunksWithoutLocation(bytes) : blank(bytes) && [bytes];
  return parts ? new Blob(parts, { type: photo.type }) : null;
}
