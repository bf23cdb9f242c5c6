// The boxes of a note's checklist, and its draft.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { withBox } from "../../web/note/checklist.js";
import { RoomNote } from "../../web/note/room-note.js";
import { eraseAll, roomsWithUnsent } from "../../web/state/erasing.js";

beforeEach(() => {
  const stored = new Map();
  globalThis.localStorage = { getItem: (name) => stored.get(name) ?? null, setItem: (name, value) => stored.set(name, value), removeItem: (name) => stored.delete(name) };
  Object.defineProperties(localStorage, { length: { get: () => stored.size }, key: { value: (n) => [...stored.keys()][n] } });
});

/** An account's note of the room "hall". Its changes fail with `failures`, one after the other, and then succeed. */
async function opened(text, { failures = [], owner = 1 } = {}) {
  const sent = [];
  const setNote = async (room, Text, { base }) => {
    sent.push([Text, base]);
    if (failures.length) throw failures.shift();
    return { Text: (text = Text) };
  };
  const model = new RoomNote({ note: async () => ({ Text: text }), setNote }, owner, "hall", () => {});
  await model.load();
  return { model, sent };
}

const conflict = (theirs) => ({ code: "note_conflict", values: { their_lines: theirs, with_yours: "mine", current: theirs } });

test("a tick changes its own box, and nothing that only looks like one", () => {
  const lines = ["say [ ] this", "```", "- [ ] code", "```", "- [ ] one [x] word", "  - [X] two", "> 1. [ ] three"];
  const text = lines.join("\n");
  assert.equal(withBox(text, 0, true), text.replace("[ ] one", "[x] one"));
  assert.equal(withBox(text, 1, false), text.replace("[X] two", "[ ] two"));
  assert.equal(withBox(text, 2, true), text.replace("[ ] three", "[x] three"));
  assert.equal(withBox("- [ ] only", 0, true), "- [x] only");
});

test("quick ticks show at once, and each is sent as a change of one line", async () => {
  const { model, sent } = await opened("- [ ] a\n- [ ] b");
  model.tick(0, true);
  const saved = model.tick(1, true);
  assert.equal(model.text, "- [x] a\n- [x] b");
  await saved;
  assert.deepEqual(sent, [["- [x] a\n- [ ] b", "- [ ] a\n- [ ] b"], ["- [x] a\n- [x] b", "- [x] a\n- [ ] b"]]);
});

test("a tick that fails is taken back, with its reason", async () => {
  const { model } = await opened("- [ ] a", { failures: [conflict("- [ ] b")] });
  await model.tick(0, true);
  assert.deepEqual([model.text, model.error], ["- [ ] a", "Somebody has just changed this line. Check it, and try again."]);
});

test("a draft outlasts a failed save and a reload with its base, for its account only, until a logout", async () => {
  const { model } = await opened("old", { failures: [new Error("No leader.")] });
  model.edit();
  model.type("mine");
  assert.deepEqual([await model.save(), model.error], [false, "No leader."]);
  const again = (await opened("theirs")).model;
  assert.deepEqual([again.draft, again.isOvertaken], [{ text: "mine", original: "old" }, true]);
  assert.equal((await opened("old", { owner: 2 })).model.draft, null);
  assert.deepEqual(roomsWithUnsent(1), ["hall"]);
  eraseAll();
  assert.equal((await opened("old")).model.draft, null);
});

test("keeping one's own lines overwrites only the lines that were shown", async () => {
  const { model, sent } = await opened("old", { failures: ["seen", "unseen", "unseen"].map(conflict) });
  model.edit({ text: "mine", original: "old" });
  await model.save();
  assert.deepEqual([await model.save("with_yours"), model.conflict.their_lines], [false, "unseen"]);
  assert.deepEqual([await model.save("with_yours"), sent.at(-1), sent.length], [true, ["mine", "unseen"], 4]);
  assert.equal((await opened("mine")).model.draft, null);
});

test("saving in one tab leaves the draft of another", async () => {
  const [one, other] = [(await opened("old")).model, (await opened("old")).model];
  one.edit({ text: "one", original: "old" });
  other.edit({ text: "other", original: "old" });
  await one.save();
  assert.equal((await opened("one")).model.draft.text, "other");
});
