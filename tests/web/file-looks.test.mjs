// How unusual pictures, documents and voice notes are shown.

import assert from "node:assert/strict";
import { test } from "node:test";

import { mayMove } from "../../web/files/animation.js";
import { groundFor } from "../../web/files/ground.js";
import { boxOf } from "../../web/files/kinds.js";
import { previewSize } from "../../web/files/previews.js";
import { signOf } from "../../web/files/signs.js";
import { levelsOf } from "../../web/voice/waveform.js";

const PIXELS = { ".": [0, 0, 0, 0], B: [0, 0, 0, 255], W: [255, 255, 255, 255] };
const picture = (...rows) => ({ width: rows[0].length, data: [...rows.join("")].flatMap((each) => PIXELS[each]) });

test("a transparent picture gets the ground that contrasts with its edges", () => {
  assert.equal(groundFor(picture("....", ".BB.", "....")), "light");
  assert.equal(groundFor(picture("....", ".WW.", "....")), "dark");
  const whiteBoxWithArrow = [".........", ...Array(2).fill(".WWWW...."), ".WWWWBBB.", ...Array(2).fill(".WWWW....")];
  assert.equal(groundFor(picture(...whiteBoxWithArrow)), "light");
  assert.equal(groundFor(picture("BW", "WB")), "");
});

test("a long picture keeps a legible short side, within what WebP holds", () => {
  assert.deepEqual(previewSize(4000, 3000), [1600, 1200]);
  assert.deepEqual(previewSize(1440, 12_000), [720, 6000]);
  assert.deepEqual(previewSize(9000, 500), [9000, 500]);
  assert.deepEqual(previewSize(1, 64_000), [1, 16_000]);
  assert.deepEqual(boxOf({ Width: 1440, Height: 12_000 }), [200, 300]);
});

test("animations are told from still pictures in each format", async () => {
  const moves = (text) => mayMove(new Blob([Buffer.from(text, "latin1")]));
  const [png, webp] = ["\x89PNG\r\n\x1a\n\0\0\0\rIHDR", "RIFF\x90\n\0\0WEBPVP8X\n\0\0\0"];
  for (const head of ["GIF89a", `${png}acTL....IDAT`, `${webp}\x12`, `${webp}\x02`, "\0\0\0,ftypavis"]) assert.equal(await moves(head), true, head);
  for (const head of [`${png}IDAT....acTL`, `${webp}\x10`, "\0\0\0,ftypavif", "\xff\xd8\xff"]) assert.equal(await moves(head), false, head);
});

test("each family of documents has its icon, by type or by name", () => {
  const signs = { "a.PDF": "pdf", "a.xlsx": "table", "a.pptx": "poll", "a.docx": "text", "a.log.1": "text", "a.tar.gz": "archive", "a.py": "code", "a.pdf.exe": "file" };
  for (const [Name, sign] of Object.entries(signs)) assert.equal(signOf({ Name, Type: "application/octet-stream" }), sign);
  assert.equal(signOf({ Name: "a.csv", Type: "text/csv" }), "table");
  assert.equal(signOf({ Name: "logo", Type: "image/svg+xml" }), "image");
});

test("a waveform is scaled to its loudest stretch, but silence stays flat", () => {
  const speech = new Float32Array(3200).fill(0.4, 0, 100).fill(-0.2, 100, 200);
  assert.deepEqual(levelsOf(speech).slice(0, 3), [100, 50, 0]);
  assert.equal(Math.max(...levelsOf(new Float32Array(3200).fill(0.0002))), 1);
  assert.deepEqual(levelsOf(new Float32Array()), Array(32).fill(0));
});
