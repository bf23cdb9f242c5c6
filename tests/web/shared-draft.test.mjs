// Two tabs show one draft: its text, what it replies to, and its files.

import assert from "node:assert/strict";
import { test } from "node:test";

import { UnsentFiles } from "../../web/files/unsent.js";
import { readDraft, readOptions } from "../../web/state/drafts.js";
import { eraseOthers } from "../../web/state/erasing.js";
import { StoredDraft } from "../../web/state/stored-draft.js";
import { fakeStorage } from "./fakes.mjs";

/** Returns two tabs. As in a composer, each follows the other's changes, and then saves what it shows. */
function twoTabs() {
  fakeStorage();
  const drafts = [0, 1].map(() => new StoredDraft(7, "general"));
  return drafts.map((draft, n) => ({
    get shown() {
      return draft.known;
    },
    write(change) {
      let before = JSON.stringify(draft.known);
      draft.save({ ...draft.known, ...change });
      for (let turn = 1 - n; before !== (before = readDraft(7, "general")); turn = 1 - turn) {
        drafts[turn].follow();
        drafts[turn].save(drafts[turn].known);
      }
    },
  }));
}

test("an empty composer shows what another tab types, line by line, until that is sent", () => {
  const [first, second] = twoTabs();
  for (const text of ["The new", "The new office", "The new office\nat night", ""]) {
    first.write({ text });
    assert.equal(second.shown.text, text);
  }
});

test("a draft can be continued or shortened in either tab", () => {
  const tabs = twoTabs();
  for (const [n, text] of ["Lunch", "Lunch\nat noon", "Lunch\nat noon?", "Lunch", "Lun", "Lu"].entries()) {
    tabs[n % 2].write({ text });
    assert.deepEqual([tabs[0].shown.text, tabs[1].shown.text, readDraft(7, "general")], [text, text, text]);
  }
});

test("a draft replies to the same message in both tabs", () => {
  const [first, second] = twoTabs();
  first.write({ reply: { replyTo: 5, thread: 5 } });
  first.write({ text: "yes" });
  assert.deepEqual(second.shown.reply, { replyTo: 5, thread: 5 });
  second.write({ reply: null });
  assert.deepEqual([first.shown.text, first.shown.reply], ["yes", null]);
});

for (const text of ["something else", ""]) {
  test(`a text that is replaced by "${text}" stays in the tab where it was typed, and returns to no other`, () => {
    const [first, second] = twoTabs();
    first.write({ text: "a long thought" });
    second.write({ text });
    assert.deepEqual([first.shown.text, second.shown.text], ["a long thought", text]);
    second.write({ text: "" });
    assert.deepEqual([first.shown.text, second.shown.text], ["a long thought", ""]);
  });
}

test("a tab waits for the bytes of a file that another has just attached, but not for those of an old one", async () => {
  fakeStorage();
  const bytes = new Map();
  const blobs = { get: async (id) => bytes.get(id), ids: async () => [], remove() {} };
  const chat = { on() {}, entries: [], upload: async () => ({ Hash: "a1" }) };
  let changed = () => {};
  const unsent = new UnsentFiles({ owner: 7, on() {}, changed: () => changed() }, chat, blobs, { examine: async () => ({}) });
  const outcome = (Local) => new Promise((resolve) => {
    const upload = unsent.uploadOf({ Local, Name: "plan.txt", Type: "text/plain" });
    changed = () => upload.state !== "sending" && resolve(upload.state);
    upload.start();
  });
  const id = `${Date.now()}-1-2`;
  setTimeout(() => bytes.set(id, new Blob(["plan"])), 10);
  assert.equal(await outcome(id), "done");
  assert.equal(await outcome("1-1-2"), "failed");
});

test("a draft has the same options in both tabs, until one removes them", () => {
  const [first, second] = twoTabs();
  first.write({ text: "down", options: ["urgent"] });
  assert.deepEqual(second.shown.options, ["urgent"]);
  second.write({ options: [] });
  assert.deepEqual([first.shown.options, first.shown.text], [[], "down"]);
});

test("a draft's options are erased when another account logs in, and not for its own", () => {
  twoTabs()[0].write({ options: ["urgent"] });
  eraseOthers(7, true);
  assert.deepEqual(readOptions(7, "general"), ["urgent"]);
  eraseOthers(8, false);
  assert.deepEqual(readOptions(7, "general"), []);
});
