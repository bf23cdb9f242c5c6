// The parts and encodings of text files in the reader.

import assert from "node:assert/strict";
import { test } from "node:test";

import { decoded, isUtf8, partsIn, readingAhead, readPart, TABLE_PART_BYTES, utf16Of } from "../../web/reader/decoding.js";

test("the parts of a file add up to its text, also if it is one long line", async () => {
  for (const text of ["Grüße 😀 from 上海\n".repeat(9000), "a b😀上e".repeat(30_000)]) {
    const littleEndian = Buffer.from(`\ufeff${text}`, "utf16le");
    for (const bytes of [Buffer.from(text), littleEndian, Buffer.from(littleEndian).swap16()]) {
      const file = { size: bytes.length, read: async (start, end) => bytes.subarray(start, end) };
      const utf16 = utf16Of(bytes.subarray(0, 2));
      const parts = await Promise.all(Array.from({ length: partsIn(file.size, TABLE_PART_BYTES) }, (_, n) => readPart(file, n, TABLE_PART_BYTES, utf16)));
      assert.ok(parts.length > 2);
      assert.ok(parts.map((part) => decoded(part, utf16 || "utf-8")).join("") === text);
    }
  }
});

test("one broken character does not turn UTF-8 into another encoding", () => {
  assert.equal(isUtf8(Buffer.from("Grüße, Zoë").subarray(0, -1)), true);
  assert.equal(isUtf8(Buffer.from("Grüße, Zoë", "latin1")), false);
});

test("reading ahead gives the same parts with a request for each megabyte", async (t) => {
  const bytes = Buffer.from("a line of a table\n".repeat(150_000));
  const read = t.mock.fn(async (start, end) => bytes.subarray(start, end));
  const [file, parts] = [readingAhead({ size: bytes.length, read }), []];
  for (let n = 0; n < partsIn(file.size, TABLE_PART_BYTES); n++) parts.push(await readPart(file, n, TABLE_PART_BYTES, ""));
  assert.ok(Buffer.concat(parts).equals(bytes));
  assert.equal(read.mock.callCount(), 3);
});
