// Removes from an MP4 or QuickTime movie where it was taken. It is blanked in place, so no offset moves.

export const BOX_HEAD_BYTES = 16;
const CONTAINERS = ["moov", "trak", "udta", "meta", "ilst"];
const PLACES = ["©xyz", "loci"]; // as Android and ffmpeg write it
const PLACE_KEY = /location|gps/i; // such as an iPhone's com.apple.quicktime.location.ISO6709
const DEPTH_MAX = 6;
const SPACE = 0x20;

/** One character for each byte. @param {Uint8Array} bytes */
export const textOf = (bytes) => new TextDecoder("latin1").decode(bytes);

/**
 * Reads the head of the box that these bytes begin with. Returns null if they begin none.
 * @param {Uint8Array} bytes @param {number} left How many bytes its parent has from there on.
 */
export function boxAt(bytes, left) {
  if (bytes.length < 8) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const start = view.getUint32(0) === 1 && bytes.length >= BOX_HEAD_BYTES ? BOX_HEAD_BYTES : 8;
  const size = start > 8 ? Number(view.getBigUint64(8)) : view.getUint32(0) || left;
  return size < start ? null : { type: textOf(bytes.subarray(4, 8)), number: view.getUint32(4), start, size: Math.min(size, left) };
}

/** @param {Uint8Array} bytes */
function* boxesIn(bytes) {
  for (let at = 0, box; (box = boxAt(bytes.subarray(at), bytes.length - at)); at += box.size) {
    yield { ...box, whole: bytes.subarray(at, at + box.size), body: bytes.subarray(at + box.start, at + box.size) };
  }
}

/** Apple's lists number their items by a table of keys, so an item stays and loses its value. @param {Uint8Array} item */
function blankItem(item) {
  const values = [...boxesIn(item)].filter(({ type }) => type === "data").map(({ body }) => body.subarray(8));
  const hadValue = values.some((value) => value.some((byte) => byte !== SPACE));
  for (const value of values) value.fill(SPACE);
  return hadValue;
}

/**
 * @param {Uint8Array} bytes A sequence of boxes.
 * @param {string[]} [parents] The types of the boxes around them.
 * @param {string[]} [keys] The names of a list's items.
 * @returns {boolean} Whether they had a position.
 */
export function blankMovie(bytes, parents = [], keys = []) {
  const boxes = [...boxesIn(bytes)];
  const table = boxes.find(({ type }) => type === "keys");
  const names = table ? [...boxesIn(table.body.subarray(8))].map(({ body }) => textOf(body)) : keys;
  return boxes.map(({ type, number, whole, body }) => {
    if (parents.at(-1) === "ilst") return (PLACES.includes(type) || PLACE_KEY.test(keys[number - 1] ?? "")) && blankItem(body);
    if (PLACES.includes(type)) {
      whole.set(new TextEncoder().encode("free"), 4);
      body.fill(0);
      return true;
    }
    // In MP4 this box begins with a version, and in QuickTime it does not.
    const skipped = type === "meta" && !body.subarray(0, 4).some(Boolean) ? 4 : 0;
    return CONTAINERS.includes(type) && parents.length < DEPTH_MAX && blankMovie(body.subarray(skipped), [...parents, type], names);
  }).includes(true);
}
