// The parts of a room that need no document: the order of rows, stored edits and the emoji search.

import assert from "node:assert/strict";
import { test } from "node:test";

import { findEmoji } from "../../web/room/emoji.js";
import { emojiLabels } from "../../web/room/emoji-labels.js";
import { dayLabel, layOut } from "../../web/room/layout.js";
import { writeEdit, readEdit } from "../../web/state/drafts.js";
import { fakeStorage } from "./fakes.mjs";

await emojiLabels.load();

const at = (day, hour, minute) => new Date(2027, 0, day, hour, minute);
const NOW = at(1, 0, 30);

function days(dates, { divider = null, marks = [], outbox = [] } = {}) {
  const messages = dates.map((date, n) => ({ ID: n + 1, User: "u", PostedAt: date.toISOString() }));
  return layOut({ room: "r", window: { messages }, divider, marks }, outbox, NOW);
}

test("a new day, a line or five minutes end a group", () => {
  const dates = [at(0, 23, 58), at(0, 23, 59), ...[0, 1, 2, 3, 8].map((minute) => at(1, 0, minute))];
  const shown = days(dates, { divider: 3, marks: [{ after: 4, text: "x" }] }).map(({ date, rows }) =>
    [dayLabel(date, NOW), ...rows.map(({ key, line, grouped }) => line ?? (grouped ? `+${key}` : key))].join(" "),
  );
  assert.deepEqual(shown, ["Yesterday m1 +m2", "Today m3 divider m4 mark m5 +m6 m7"]);
  assert.match(dayLabel(at(-1, 23, 59), NOW), /2026/);
  assert.equal(days(dates, { divider: 0 })[0].rows[0].line, "divider");
});

test("a day that comes twice has two keys", () => {
  assert.equal(new Set(days([at(0, 1, 0), at(1, 0, 0), at(0, 2, 0)]).map(({ key }) => key)).size, 3);
});

test("a message that is being sent can be discarded once any message waits for a retry", () => {
  const held = (...outbox) => days([], { outbox })[0].rows.map((row) => row.held);
  const entry = { key: "k", room: "r", user: "u", text: "t", state: "sending", problem: null };
  const waits = { ...entry, key: "l", problem: { message: "x" } };
  assert.deepEqual(held(entry), [false]);
  assert.deepEqual(held(entry, waits), [true, true]);
  assert.deepEqual(held(entry, { ...waits, room: "another" }), [true]);
  assert.deepEqual(held(entry, { ...waits, state: "failed" }), [false, true]);
});

test("a stored edit belongs to one account and one room", () => {
  fakeStorage();
  const edit = { id: 9, text: "" };
  writeEdit(1, "r", edit);
  assert.deepEqual([readEdit(1, "r"), readEdit(2, "r"), readEdit(0, "r"), readEdit(1, "s")], [edit, null, null, null]);
});

test("the emoji search puts the closest name first", () => {
  const found = ["heart", ":+1:", "Thumbs_down", "car", "(("].map((query) => findEmoji(query)[0]?.emoji);
  assert.deepEqual(found, ["❤️", "👍", "👎", "🚗", undefined]);
});
