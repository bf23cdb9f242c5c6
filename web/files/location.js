// Removes from a photo where it was taken. The picture's own bytes stay, and so does its orientation.
//
// Exif and XMP are found by their signatures and blanked in place. So no offset moves, whatever the container, and
// pictures inside the picture are covered too.

// In JPEG, PNG, WebP, HEIF, and a TIFF file itself.
const TIFF = /(?:Exif\0\0|eXIf|EXIF[^]{4}|\0{4}|^)(?=II\*\0|MM\0\*)/g;
const XMP = /(?<=[\s<][\w-]{1,20}:(?:GPS|Gps)\w{1,30}(?:=["']|>))[^"'<>]{1,100}/g;
const MOTION = /(?<=©xyz[^]{4})[+-][\d.+-]{5,40}/g; // the clip of a motion photo
const GPS_TAG = 0x8825;
const GPS_TAG_MAX = 0x1f;
const PADDING_TAG = 0xea1c;
const VALUE_MAX_BYTES = 4096;
const ENTRY_BYTES = 12;
const TYPE_BYTES = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8];
const SPACE = 0x20;

/** One character for each byte. @param {Uint8Array} bytes */
const textOf = (bytes) => new TextDecoder("latin1").decode(bytes);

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
  for (const pattern of [/:(GPS|Gps)/.test(text) && XMP, text.includes("©xyz") && MOTION]) {
    for (const { 0: value, index } of pattern ? text.matchAll(pattern) : []) {
      bytes.fill(SPACE, index, index + value.length);
      isChanged ||= value.trim() !== "";
    }
  }
  return isChanged;
}

/** A chunk has a checksum, so it is left out whole. @param {Uint8Array<ArrayBuffer>} png */
function chunksWithoutLocation(png) {
  const [view, kept] = [new DataView(png.buffer), [png.subarray(0, 8)]];
  for (let at = 8, end; at < png.length; at = end) {
    end = at + 4 <= png.length ? at + 12 + view.getUint32(at) : png.length;
    const [chunk, head] = [png.subarray(at, end), textOf(png.subarray(at + 4, at + 40))];
    const isMetadata = /^(eXIf|iTXt|tEXt)/.test(head);
    // Some programs store Exif as compressed text.
    if (!/^\w{4}Raw profile type (exif|APP1|xmp)/.test(head) && !(isMetadata && blank(chunk))) kept.push(chunk);
  }
  return kept;
}

/** @param {{ name?: string, type: string }} file */
export const isPhoto = ({ name = "", type }) => /^image\/(?!svg)/.test(type) || /\.(hei[cf]|avif|jpe?g)$/i.test(name);

/** Resolves to null if it names no place. @param {Blob} photo */
export async function withoutLocation(photo) {
  const bytes = new Uint8Array(await photo.arrayBuffer());
  const isPng = textOf(bytes.subarray(1, 4)) === "PNG";
  const made = new Blob(isPng ? chunksWithoutLocation(bytes) : blank(bytes) ? [bytes] : [], { type: photo.type });
  return (isPng ? made.size < photo.size : made.size > 0) ? made : null;
}
