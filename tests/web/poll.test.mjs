// A poll's card.

import assert from "node:assert/strict";
import { test } from "node:test";

import { pollView } from "../../web/polls/card.js";

const valuesIn = (view) => (Array.isArray(view) ? view.flatMap(valuesIn) : view?.strings ? valuesIn(view.values) : [view]);

test("somebody with two votes counts as one voter, in the total and in the bars", () => {
  const Poll = { Question: "Lunch?", Multiple: true, Options: [{ Emoji: "1️⃣", Text: "Pizza" }, { Emoji: "2️⃣", Text: "Soup" }] };
  const Reactions = [{ Emoji: "1️⃣", Users: ["ada", "bob"] }, { Emoji: "2️⃣", Users: ["ada"] }];
  const values = valuesIn(pollView({ Poll, Reactions }, 0, { mayReact: true, hasReacted: () => false }));
  assert.deepEqual(values.filter((value) => /^width|voted$/.test(value) && value !== "Who voted"), ["width:100%", "width:50%", "2 people voted"]);
});
