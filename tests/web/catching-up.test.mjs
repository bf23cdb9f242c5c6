// The inbox's conversations, and what a search makes of words and code.

import assert from "node:assert/strict";
import { test } from "node:test";

import { conversationsOf, messagesOf } from "../../web/inbox/conversations.js";
import { Listing } from "../../web/inbox/listing.js";
import { snippet } from "../../web/text/snippet.js";
import { corrector } from "../../web/text/suggestion.js";
import { withOtherForms } from "../../web/text/word-forms.js";

const item = (ID, RoomName, more = {}) => ({ RoomName, Post: { ID, ...more }, Read: false });
const ids = (items) => items.map((each) => (each.Post ?? each).ID);

test("a conversation has every item that its read mark covers", () => {
  const items = [item(5, "a"), item(6, "a", { Thread: 1 }), item(7, "a", { Thread: 2 }), item(8, "b"), item(9, "a", { Thread: 1, ThreadOnly: true })];
  const found = conversationsOf(items.toReversed()).map(({ room, thread, items }) => [room, thread, ids(items)]);
  assert.deepEqual(found, [["a", 1, [6, 9]], ["b", 0, [8]], ["a", 0, [5, 6, 7]]]);
});

test("new messages follow the one before them, or stand alone", () => {
  const [items, loaded] = [[2, 5, 30].map((ID) => item(ID, "a")), [3, 4, 5, 6].map((ID) => ({ ID }))];
  assert.deepEqual(ids(messagesOf(items, loaded, 5, () => true)), [4, 5, 6, 30]);
  assert.deepEqual(ids(messagesOf(items, loaded, 5, () => false)), [5, 30]);
  assert.equal(messagesOf(items, loaded, 5, () => false)[0], loaded[2]);
});

test("a listing misses nothing, however much comes between two readings", async () => {
  for (const arrived of [1, 99, 100, 101, 250]) {
    let all = Array.from({ length: 130 }, (_, n) => n + 1);
    const inbox = async ({ limit, before }) => {
      const older = all.filter((id) => id < (before ?? Infinity)).reverse();
      return { results: older.slice(0, limit).map((id) => item(id, "a")), next: older.length > limit ? older[limit - 1] : null, index: all.at(-1) };
    };
    const listing = new Listing({ inbox }, true);
    await listing.refresh();
    await listing.extend(1);
    all = [...all.slice(0, arrived > 1 ? 130 : 129), ...Array.from({ length: arrived }, (_, n) => 131 + n)];
    await listing.refresh();
    await listing.extend(1);
    assert.deepEqual(ids([...listing.items.values()].filter(({ Read }) => !Read)).sort((a, b) => a - b), all, `${arrived} came`);
  }
});

test("an answer under way brings back no deleted message, and none of a lost room", async () => {
  const listing = new Listing({ inbox: async () => ({ results: [item(1, "a"), item(2, "lost"), item(3, "unlisted")], index: 3 }) }, true);
  listing.keepRooms(new Map([["a"], ["lost"]]));
  const reading = listing.refresh();
  listing.amend(1, null);
  await reading;
  listing.keepRooms(new Map([["a"]]));
  assert.deepEqual([...listing.items.keys()], [3]);
});

test("other forms of a word share its beginning", () => {
  assert.equal(withOtherForms("Invoices policies boxes stopped deploying "), "invoice* polic* box* stop* deploy*");
  assert.equal(withOtherForms('from:james "two words" -cats logs'), 'from:james "two words" -cats log*');
  for (const text of ["status", "class", "is", "string", "red", "day", "größes", "invoices*", "from: james", "-mentions: emily"]) assert.equal(withOtherForms(text), "");
});

test("the suggestion has the fewest and most frequent corrections, and leaves quotes and filters alone", () => {
  const both = { meting: "meeting", notes: "votes" };
  const offers = [both, both, both, { meting: "melting" }, { meting: "meeting" }, { meting: "Meeting" }];
  const correct = corrector(offers.map((Corrections) => ({ Corrections })), () => true);
  assert.equal(correct?.('in:meting "a meting b" meting* notes'), 'in:meting "a meting b" meeting* notes');
  assert.equal(corrector([{}], () => true), null);
});

test("the suggestion corrects all typos that it can, and no word that was found", () => {
  const rows = [{ Corrections: { meting: "melting" }, Lacks: ["notse"] }, { Corrections: { meting: "meeting", notse: "notes" }, Lacks: [] }];
  assert.equal(corrector(rows, () => true)?.("meting notse"), "meeting notes");
  assert.equal(corrector([{ Corrections: { printer: "pointer" }, Lacks: ["spooler"] }], (word) => word === "spooler"), null);
});

test("a snippet keeps the lines of code around its match", () => {
  const Message = `intro\n\`\`\`\n${"  before\n".repeat(9)}  if hit:\n${"    after\n".repeat(9)}\`\`\``;
  const parts = snippet({ Post: { Message }, Marks: [[Message.indexOf("hit"), Message.indexOf("hit") + 3]] });
  assert.equal(parts.map(({ text }) => text).join(""), `…\n  if hit:${"\n    after".repeat(4)}…`);
  assert.ok(parts.every(({ block }) => block));
});
