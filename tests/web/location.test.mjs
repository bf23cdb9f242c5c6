// A photo or a video loses its position, and nothing else.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { crc32 } from "node:zlib";

import { withoutLocation } from "../../web/files/location.js";
import { DEEP } from "./deep.mjs";

const JPEG = readFileSync(new URL("../browser/photo-gps.jpg", import.meta.url));
const [TIFF, GPS, PIXELS] = [30, 68, 170]; // where they begin in that file
const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part, "latin1")));
const cleaned = async (data) => {
  const made = await withoutLocation(new Blob([data]));
  return made && Buffer.from(await made.arrayBuffer());
};

test("only the directory of the position changes, in each container", async () => {
  const expected = Buffer.from(JPEG).fill(0, GPS, PIXELS);
  assert.deepEqual(await cleaned(JPEG), expected);
  assert.equal(await cleaned(expected), null);
  for (const before of ["RIFF....WEBPEXIF\x8c\0\0\0", "....ftypheic....mdat\0\0\0\x06Exif\0\0", "....ftypavif\0\0\0\0", ""]) {
    assert.deepEqual(await cleaned(bytes(before, JPEG.subarray(TIFF))), bytes(before, expected.subarray(TIFF)));
  }
});

test("a photo with unknown first bytes is told by its type or name", async () => {
  for (const [before, name, type] of [["FUJIFILMCCD-RAW ", "a.raf", "image/x-fuji-raf"], ["\0\0\0\x0cftypmif2", "a.heic", ""]]) {
    const made = await withoutLocation(new File([bytes(before, JPEG)], name, { type }));
    assert.deepEqual(made && Buffer.from(await made.arrayBuffer()), bytes(before, await cleaned(JPEG)));
  }
});

const PLACE = "+48.8577+002.2950/";
const number = (value) => Buffer.from(Uint32Array.of(value).buffer).reverse();
const box = (type, ...parts) => bytes(number(8 + bytes(...parts).length), type, ...parts);
const moov = (...boxes) => box("moov", box("mvhd", "header"), ...boxes);
const item = (type, value) => box(type, box("data", number(1), number(0), value));
const xmp = (place) => `<r exif:GPSLatitude="${place}" t:Make="m"><exif:GPSLongitude>${place}</exif:GPSLongitude>`;
const keyed = (version, place) => box(
  "meta", version, box("hdlr", "mdta"),
  box("keys", number(0), number(2), box("mdta", "com.apple.quicktime.make"), box("mdta", "com.apple.quicktime.location.ISO6709")),
  box("ilst", item(number(1), "Apple"), item(number(2), place)),
);
// Each gives its boxes with the position, or as they must be afterwards.
const text = (has) => (has ? PLACE : " ".repeat(PLACE.length));
const own = (type, has) => (has ? box(type, PLACE) : box("free", Buffer.alloc(PLACE.length)));
const MOVIES = {
  iPhone: (has) => moov(keyed("", text(has))),
  "an iPhone's track": (has) => moov(box("trak", keyed("", text(has)))),
  Android: (has) => moov(box("udta", own("\xa9xyz", has), box("name", "kept"))),
  "3GPP": (has) => moov(box("udta", own("loci", has))),
  "a list in MP4": (has) => moov(box("udta", box("meta", number(0), box("ilst", item("\xa9xyz", text(has)), item("\xa9nam", "kept"))))),
  "keys in MP4": (has) => moov(box("udta", keyed(number(0), text(has)))),
  XMP: (has) => box("uuid", xmp(text(has))),
};
// Its size has 64 bits, and its frames happen to look like a position.
const FRAMES = bytes(number(1), "mdat", number(0), number(16 + 34), box("udta", own("\xa9xyz", true)));

for (const [name, made] of Object.entries(MOVIES)) {
  test(`a video loses only its position, before or behind its frames: ${name}`, async () => {
    for (const order of [(has) => [made(has), FRAMES], (has) => [FRAMES, made(has)]]) {
      const movie = (has) => bytes(box("ftyp", "qt  "), ...order(has));
      assert.deepEqual(await cleaned(movie(true)), movie(false));
      assert.equal(await cleaned(movie(false)), null);
      for (let size = 0; size < movie(true).length; size += 5) assert.equal((await cleaned(movie(true).subarray(0, size)))?.length ?? size, size);
    }
  });
}

test("a photo's XMP and the clip of a motion photo are blanked, but no other kind of file is", async () => {
  const photo = (has) => bytes("\xff\xd8\xff", xmp(text(has)), box("ftyp", "mp42"), MOVIES.Android(has));
  assert.deepEqual(await cleaned(photo(true)), photo(false));
  assert.equal(await cleaned(bytes(xmp(PLACE))), null);
});

test("a PNG keeps its orientation, with a valid checksum, and loses the chunks that cannot be blanked", async () => {
  const chunk = (type, data) => bytes(number(data.length), type, data, number(crc32(bytes(type, data))));
  const png = (...chunks) => bytes("\x89PNG\r\n\x1a\n", chunk("IHDR", "h"), ...chunks, chunk("tEXt", "Title\0a"), chunk("IEND", ""));
  const exif = (jpeg) => chunk("eXIf", jpeg.subarray(TIFF, PIXELS));
  assert.deepEqual(await cleaned(png(exif(JPEG), chunk("zTXt", "Raw profile type exif\0z"))), png(exif(await cleaned(JPEG))));
  assert.deepEqual(await cleaned(png(chunk("tEXt", "exif:GPSLatitude\x0048/1"), chunk("iTXt", "XML:com.adobe.xmp\0\x01\0\0\0z"))), png());
  assert.equal(await cleaned(png()), null);
});

test("a pointer that leads into the picture changes nothing there", async () => {
  for (const before of [JPEG.subarray(0, TIFF), ""]) {
    for (let pointer = PIXELS - TIFF; pointer < 4000; pointer += DEEP ? 97 : 970) {
      const tiff = bytes(JPEG.subarray(TIFF), Buffer.alloc(800_000, 1));
      tiff.writeUInt32BE(pointer, GPS - TIFF - 8);
      assert.equal(await cleaned(bytes(before, tiff)), null);
    }
  }
});

test("a file that is cut off anywhere raises nothing", async () => {
  for (let size = 0; size < PIXELS; size++) {
    assert.ok(((await cleaned(JPEG.subarray(0, size)))?.length ?? size) === size);
    await cleaned(bytes("\x89PNG\r\n\x1a\n", JPEG.subarray(0, size)));
  }
});
