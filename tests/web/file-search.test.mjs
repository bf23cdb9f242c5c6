// What a search in a file finds, and which characters it marks.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Pattern } from "../../web/reader/pattern.js";

const found = (query, text) => [...new Pattern(query).spansIn(text)].map(([start, end]) => text.slice(start, end));

for (const [query, text, marked] of [
  ["Zurich", "é Zürich, ZURICH, Zu\u0308rich, Zuerich", ["Zürich", "ZURICH", "Zu\u0308rich"]],
  ["zürich", "Zurich Zuerich ZÜRICH", ["Zurich", "Zuerich", "ZÜRICH"]],
  ["Zuerich", "Zürich Zurich Zuerich", ["Zürich", "Zuerich"]],
  ["cafe", "😀 Cafe\u0301 café!", ["Cafe\u0301", "café"]],
  ["strasse 5", "Maß, Straße\u00a05", ["Straße\u00a05"]],
  ["s", "ß!", ["ß"]],
  ["conf", "con\ufb01g con\u00adfig", ["con\ufb01", "con\u00adf"]],
  ["istanbul lodz", "İstanbulŁódź", ["İstanbulŁódź"]],
  ["елка", "Ёлка", ["Ёлка"]],
  ["ｶﾞｲﾄﾞ 12", "カイト12 ガイド１２", ["ガイド１２"]],
  ["하", "한 하", ["하"]],
  ["a.c (€", "abc (€ a.c (€", ["a.c (€"]],
  ["\u0301", "e\u0301", []],
]) {
  test(`a search in a file for ${JSON.stringify(query)} marks ${JSON.stringify(marked)}`, () => {
    assert.deepEqual(found(query, text), marked);
  });
}
