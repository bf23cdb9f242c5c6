// A photo loses its position, and nothing else.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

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

test("XMP and the clip of a motion photo are blanked", async () => {
  const text = (a, b, c) => `<r exif:GPSLatitude="${a}" t:Make="m"><exif:GPSLongitude>${b}</exif:GPSLongitude>\xa9xyz\0\0\0\0${c}/`;
  assert.deepEqual(await cleaned(bytes(text("1,3N", "1,5W", "+1.5-1.9"))), bytes(text("    ", "    ", "        ")));
});

test("a PNG loses the chunks that have it", async () => {
  const chunk = (type, data) => bytes(`\0\0\0${String.fromCharCode(data.length)}${type}`, data, "crc.");
  const png = (...chunks) => bytes("\x89PNG\r\n\x1a\n", chunk("IHDR", "h"), ...chunks, chunk("tEXt", "Title\0a"), chunk("IEND", ""));
  assert.deepEqual(await cleaned(png(chunk("eXIf", JPEG.subarray(TIFF, PIXELS)), chunk("zTXt", "Raw profile type exif\0z"))), png());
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
