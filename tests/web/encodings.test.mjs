// Which encoding the reader takes for a file that is not Unicode, with the detector that nodes serve.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { inflateRawSync } from "node:zlib";

import { ENCODINGS, likeliestEncoding, usualEncoding } from "../../web/reader/encodings.js";

function loadDetector() {
  const folder = new URL("../../src/raftchat/server/drivers/web_bundle/libraries/", import.meta.url);
  const archive = readFileSync(new URL(readdirSync(folder).find((name) => name.startsWith("jschardet")), folder));
  // In a ZIP file, a member's compressed bytes follow its name.
  const member = "dist/jschardet.min.js";
  return new Function(`${inflateRawSync(archive.subarray(archive.indexOf(member) + member.length))}; return jschardet;`)();
}

const detector = loadDetector();
const TABLES = {
  shift_jis: ["果物,箱の数\r\n桃,3\r\nみかん,8\r\n", "89ca95a82c94a082cc90940d0a938d2c330d0a82dd82a982f12c380d0a"],
  "euc-jp": ["果物,箱の数\r\n桃,3\r\nみかん,8\r\n", "b2cccaaa2cc8a2a4cebff40d0ac5ed2c330d0aa4dfa4aba4f32c380d0a"],
  gb18030: ["名称,数量\n苹果,12\n梨,7\n", "c3fbb3c62ccafdc1bf0ac6bbb9fb2c31320ac0e62c370a"],
  big5: ["名稱,數量\n蘋果,12\n梨,7\n", "a657bad92cbcc6b6710ac4abaa472c31320ab1f92c370a"],
  "euc-kr": ["품명,수량\n사과,12\n배,7\n", "c7b0b8ed2cbcf6b7ae0abbe7b0fa2c31320ab9e82c370a"],
  "windows-1251": ["Товар;Цена\nЯблоки;12\n", "d2eee2e0f03bd6e5ede00adfe1ebeeeae83b31320a"],
  "windows-1256": ["الاسم,الكمية\nتفاح,12\n", "c7e1c7d3e32cc7e1dfe3edc90acaddc7cd2c31320a"],
  "windows-1253": ["Όνομα;Τιμή\nΜήλα;12\n", "bcedefece13bd4e9ecde0accdeebe13b31320a"],
  "windows-1250": ["Nazwa;Ilość\nJabłka;12\nŻółć;1", "4e617a77613b496c6f9ce60a4a6162b36b613b31320aaff3b3e63b31"],
  "windows-1252": ["Nom;Prénom\nLefèvre;Hélène", "4e6f6d3b5072e96e6f6d0a4c6566e87672653b48e96ce86e65"],
};

for (const [encoding, [text, hex]] of Object.entries(TABLES)) {
  test(`a short table in ${encoding} is recognised on an English and on a Japanese page`, () => {
    const bytes = Buffer.from(hex, "hex");
    assert.equal(new TextDecoder(encoding).decode(bytes), text);
    for (const language of ["en", "ja"]) assert.equal(likeliestEncoding(detector, bytes, usualEncoding([language])), encoding);
  });
}

test("many lines of ASCII do not hide the encoding of the lines after them", () => {
  const bytes = Buffer.concat([Buffer.from("1,2,none\n".repeat(30_000)), Buffer.from(TABLES["windows-1251"][1], "hex")]);
  assert.equal(likeliestEncoding(detector, bytes, "windows-1252"), "windows-1251");
});

test("the usual encoding is that of the first language that has its own", () => {
  const usual = [["ja"], ["zh-Hans"], ["zh-TW"], ["en", "pl-PL", "ru"], ["de"], ["arn"]].map(usualEncoding);
  assert.deepEqual(usual, ["shift_jis", "gb18030", "big5", "windows-1250", "windows-1252", "windows-1252"]);
});

test("each encoding on offer can be decoded", () => {
  for (const name of Object.keys(ENCODINGS)) assert.equal(new TextDecoder(name).encoding, name);
});
