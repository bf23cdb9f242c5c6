// The list of rooms: all of it, however long, and nothing that is gone.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { sorter } from "../../web/frame/rooms.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { FakeChat, fakeStorage } from "./fakes.mjs";
import { settled } from "./page.mjs";

const stored = fakeStorage();
beforeEach(() => stored.clear());

// A cluster that lists two rooms at a time, of which `asked` tells the queries.
function long(t, names) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const chat = new FakeChat();
  for (const name of names) chat.post(name);
  const asked = [];
  chat.rooms = (query) => {
    asked.push(query.after ?? "");
    return FakeChat.prototype.rooms.call(chat, { limit: 2, ...query });
  };
  const store = new Store();
  store.connection = { name: "open" };
  store.ready = true;
  let time = 0;
  const session = new Session(store, chat, new ReadMarks(), () => {}, () => time);
  const wait = async (ms) => {
    time += ms;
    t.mock.timers.tick(ms);
    await settled();
  };
  return { chat, store, session, asked, wait, listed: () => [...store.rooms.keys()].sort() };
}

test("a list of several pages is loaded to its end, one after the other and not at once", async (t) => {
  const { store, session, asked, wait, listed } = long(t, ["a", "b", "c", "d", "e"]);
  await session.loadRooms();
  assert.deepEqual([asked, listed(), store.roomsAfter], [[""], ["a", "b"], "b"]);
  await settled();
  assert.equal(asked.length, 1);
  await wait(1000);
  assert.deepEqual([asked, store.roomsAfter], [["", "b"], "d"]);
  await wait(1000);
  assert.deepEqual([asked, listed(), store.roomsAfter], [["", "b", "d"], ["a", "b", "c", "d", "e"], null]);
  await wait(100_000);
  assert.equal(asked.length, 3);
});

test("a page that cannot be had is tried again, and a list that is loaded anew begins anew", async (t) => {
  const { chat, session, asked, wait, listed } = long(t, ["a", "b", "c", "d", "e"]);
  const { rooms } = chat;
  await session.loadRooms();
  chat.rooms = async () => {
    throw Object.assign(new Error("x"), { status: 400 });
  };
  await wait(1000);
  chat.rooms = rooms;
  await wait(2000);
  assert.deepEqual(asked, ["", "b"]);
  await session.loadRooms();
  await wait(1000);
  await wait(1000);
  await wait(100_000);
  assert.deepEqual([asked, listed()], [["", "b", "", "b", "d"], ["a", "b", "c", "d", "e"]]);
});

test("rooms that are gone leave the list, on whichever page they were; while it is read anew it stays complete", async (t) => {
  const { chat, store, session, wait, listed } = long(t, ["a", "b", "c", "d", "e"]);
  await session.loadRooms();
  await wait(1000);
  await wait(1000);
  for (const name of ["a", "d", "e"]) chat.there.delete(name);
  chat.post("f");
  session.receive("f", chat.post("f"));
  await session.loadRooms();
  assert.deepEqual([listed(), store.roomsAfter], [["b", "c", "d", "e", "f"], null]);
  await wait(1000);
  assert.deepEqual([listed(), store.roomsAfter], [["b", "c", "f"], null]);
});

test("a room that was removed leaves the list of whoever looks for a few minutes", async (t) => {
  const { chat, session, asked, wait, listed } = long(t, ["a", "b"]);
  await session.loadRooms();
  chat.there.delete("a");
  const minutes = async (count) => {
    for (let n = 0; n < count; n++) {
      await wait(60_000);
      session.refreshRooms();
    }
    await settled();
  };
  await minutes(4);
  assert.deepEqual([asked.length, listed()], [1, ["a", "b"]]);
  await minutes(1);
  assert.deepEqual([asked.length, listed()], [2, ["b"]]);
  await minutes(4);
  assert.equal(asked.length, 2);
});

test("of very many rooms, those at the end are found when they are looked for", async (t) => {
  const names = Array.from({ length: 12_000 }, (_, n) => `room-${String(n).padStart(5, "0")}`);
  const { chat, store, session, asked, wait } = long(t, names);
  const few = chat.rooms;
  chat.rooms = (query) => few({ ...query, limit: query.limit ?? 1000 });
  await session.loadRooms();
  for (let n = 0; n < 20; n++) await wait(1000);
  assert.deepEqual([asked.length, store.rooms.size, store.roomsAfter], [10, 10_000, "room-09999"]);
  await session.findRooms("room-117");
  assert.ok(store.rooms.has("room-11799"));
  await session.moreRooms();
  assert.equal(store.roomsAfter, "room-10999");
});

test("names are put in order once, not with every message", () => {
  let compared = 0;
  const sort = sorter((a, b) => {
    compared += 1;
    return a < b ? -1 : Number(a > b);
  });
  const names = new Set(Array.from({ length: 1000 }, (_, n) => `room ${(n * 7919) % 1000}`));
  assert.deepEqual(sort(names), [...names].sort());
  compared = 0;
  sort(names);
  assert.equal(compared, 0);
  names.add("a");
  names.delete("room 5");
  assert.deepEqual(sort(names), [...names].sort());
  assert.ok(compared < 3000, `${compared} comparisons for one that is new`);
});
