// What the composer says of those whom a draft is for.

import assert from "node:assert/strict";
import { test } from "node:test";

import { noteFor } from "../../web/urgent/composer-note.js";

const PEOPLE = { awake: { Paused: false }, asleep: { Paused: true }, refusing: { Paused: true, NotRung: "refuses" } };
const known = { of: (user) => PEOPLE[user] };

test("the composer offers urgency only if it would ring somebody who has paused", () => {
  assert.equal(noteFor(["awake", "unknown"], known, false), null);
  assert.deepEqual(noteFor(["awake", "asleep"], known, false), { text: "Notifications are paused for asleep", offers: true });
  assert.equal(noteFor(["refusing"], known, false).offers, false);
});

test("an urgent draft is warned of nobody, of a crowd, and of those who refuse", () => {
  const crowd = Array.from({ length: 11 }, (_, n) => `person${n}`);
  assert.match(noteFor([], known, true).text, /^Mention/);
  assert.match(noteFor(crowd, { of: assert.fail }, true).text, /at most 10/);
  assert.equal(noteFor(["asleep", "refusing"], known, true).text, "Urgent messages refused: refusing");
  assert.equal(noteFor(["asleep"], known, true), null);
});
