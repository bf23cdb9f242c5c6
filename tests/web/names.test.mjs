// Names as people write them: what looks the same is the same to the page, whatever the bytes.

import assert from "node:assert/strict";
import { test } from "node:test";

import { lookalikeKey, resolveName, cleanName } from "../../web/text/names.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { FakeChat, fakeStorage } from "./fakes.mjs";

fakeStorage();

const COMPOSED = "caf\u00e9 du coin";
const DECOMPOSED = "cafe\u0301 du coin";
const ALIKE = [
  COMPOSED,
  DECOMPOSED,
  `${COMPOSED}\u00a0`,
  `\u3000 ${COMPOSED}\t`,
  "caf\u00e9\u00a0du\u2009coin",
  "caf\u00e9  du coin",
  "CAF\u00c9 DU COIN",
  "Cafe\u0301 Du Coin",
  `\ufeff${COMPOSED}\u200b`,
  `\u2068${COMPOSED}\u2069`,
];

test("what looks the same is one name, what does not is another", () => {
  for (const name of ALIKE) {
    assert.equal(lookalikeKey(name), lookalikeKey(COMPOSED), JSON.stringify(name));
    assert.equal(resolveName(["general", COMPOSED], name), COMPOSED);
    assert.equal(resolveName(["general", DECOMPOSED], name), DECOMPOSED);
  }
  for (const [one, other] of [["cafe", "café"], ["x2", "x²"], ["a b", "ab"], ["a-b", "a_b"], ["ops", "ορs"], ["❤️", "💙"]]) {
    assert.notEqual(lookalikeKey(one), lookalikeKey(other));
    assert.equal(resolveName([one], other), undefined);
  }
  assert.equal(lookalikeKey("STRASSE"), lookalikeKey("Straße"));
  assert.equal(lookalikeKey("❤️"), lookalikeKey("❤"));
  assert.equal(lookalikeKey("ΟΔΟΣ"), lookalikeKey("οδος"));
});

test("of several, the one that is written so counts, then one that differs in what nobody sees", () => {
  const there = ["Ops", "OPS", "ops"];
  for (const name of there) assert.equal(resolveName(there, name), name);
  assert.equal(resolveName(there, " ops "), "ops");
  assert.equal(resolveName([COMPOSED.toUpperCase(), DECOMPOSED], COMPOSED), DECOMPOSED);
  assert.equal(resolveName(new Map([["Ops", 1]]).keys(), "ops"), "Ops");
});

test("quotes and hyphens are those of any keyboard, and case counts before the order", () => {
  for (const [there, typed] of [["x-y", "x\u2011y"], ["Bob's room", "Bob\u2019s room"], ["\u201ca\u201d", '"a"'], ["x\u2013y", "x-y"], ["a'b", "a`b"]]) {
    assert.equal(resolveName(["general", there.toUpperCase(), there], typed), there);
  }
});

test("a new name is written as most would write it, and keeps what shapes its letters", () => {
  for (const name of ALIKE.slice(0, 6)) assert.equal(cleanName(name), COMPOSED);
  for (const name of ["می‌خواهم", "👩‍💻", "🏴󠁧󠁢󠁥󠁮󠁧󠁿", "Ada Lovelace", "❤️"]) assert.equal(cleanName(name), name);
  assert.equal(cleanName(" \u00a0\u200b"), "");
});

async function opened(room, rooms) {
  const chat = new FakeChat();
  for (const name of rooms) chat.post(name);
  const store = new Store();
  const heard = [];
  store.on("resolved", (there) => heard.push(there));
  const session = new Session(store, chat, new ReadMarks(), () => {});
  store.ready = true;
  return { chat, store, heard, session, open: () => session.open(room) };
}

const settled = () => new Promise(setImmediate);

for (const listFirst of [true, false]) {
  test(`a link leads to the room that is there, ${listFirst ? "also" : "whichever is known first:"} the list or the page`, async () => {
    const { heard, session, open } = await opened(DECOMPOSED, ["general", COMPOSED]);
    for (const step of listFirst ? [() => session.loadRooms(), open] : [open, () => session.loadRooms()]) {
      await step();
      await settled();
    }
    assert.deepEqual(heard, [COMPOSED]);
  });
}

test("a room that is there, and one that nothing looks like, are opened as they are", async () => {
  for (const [room, rooms] of [[DECOMPOSED, [COMPOSED, DECOMPOSED]], ["new", ["general"]], ["a/b", []]]) {
    const { heard, session, open } = await opened(room, rooms);
    await session.loadRooms();
    await open();
    await settled();
    assert.deepEqual(heard, []);
  }
});

test("whoever is in a room stays there when it is removed, though another looks like it", async () => {
  const { chat, store, heard, session, open } = await opened("Ops", ["ops", "Ops"]);
  await session.loadRooms();
  await open();
  chat.there.delete("Ops");
  await session.roomRemoved("Ops");
  await session.loadRooms();
  await settled();
  assert.deepEqual([heard, store.room], [[], "Ops"]);
});

test("a room beyond those that are listed is looked for as others may have written it", async () => {
  const { chat, store, session } = await opened("general", ["general"]);
  await session.loadRooms();
  store.roomsAfter = "general";
  for (const name of [DECOMPOSED, "ops"]) chat.post(name);
  assert.equal(await session.named(COMPOSED), DECOMPOSED);
  assert.equal(await session.named("OPS"), "ops");
  assert.equal(await session.named("  brand new "), "brand new");
});
