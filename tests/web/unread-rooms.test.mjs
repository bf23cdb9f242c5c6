// The inbox's unread rooms and the undoing of its steps, as far as they need no document.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Steps } from "../../web/inbox/steps.js";
import { UnreadRooms } from "../../web/inbox/unread-rooms.js";
import { settled } from "./page.mjs";

const summary = (RoomName, more = {}) => ({ RoomName, ReadID: 2, DoneID: 2, UpTo: 9, Personal: [], Threads: [], Latest: [], ...more });

/** The list of a user who has read each room up to ID 2. A mark ends when the test settles it in `marks`. */
function listOf(...pages) {
  const store = { rooms: new Map(pages.flat().map(({ RoomName }) => [RoomName, { joined: true, readID: 2, doneID: 2, lastID: 20 }])) };
  const [marks, done] = [[], []];
  const setMyRoom = (Name, { ReadID }, { back = false } = {}) => {
    const { promise, resolve, reject } = Promise.withResolvers();
    marks.push({ sent: [Name, ReadID, back], confirm: () => resolve({ room: { Name, ReadID } }), reject });
    return promise;
  };
  const app = {
    store,
    chat: { setMyRoom, unreadRooms: async () => ({ results: pages.shift(), next: null }) },
    session: { recordChanged: ({ Name, ReadID }) => (store.rooms.get(Name).readID = ReadID) },
    inbox: { markDone: async (...mark) => done.push(mark) },
  };
  const rooms = new UnreadRooms(app, () => {});
  return { rooms, store, chat: app.chat, marks, done, shown: () => rooms.unread.map(({ room, shown }) => `${room} ${shown.UpTo}`) };
}

test("clearing a room marks only what its summary covered, and later messages make a new one", async () => {
  const { rooms, marks, shown } = listOf([summary("a")], [summary("a", { UpTo: 20 })], [summary("a", { ReadID: 9, UpTo: 20 })]);
  await rooms.read();
  await rooms.read();
  assert.deepEqual(shown(), ["a 9"]);
  const { confirmed, undo } = rooms.unread[0].clear();
  assert.deepEqual(shown(), []);
  await settled();
  marks[0].confirm();
  await confirmed;
  await rooms.read();
  assert.deepEqual([marks[0].sent, shown()], [["a", 9, false], ["a 20"]]);
  undo();
  assert.deepEqual(shown(), ["a 9"]);
});

test("an undo waits for its step's mark, and leaves done what was done in the inbox", async () => {
  const { rooms, marks, done, shown } = listOf([summary("a", { DoneID: 5 })]);
  await rooms.read();
  const undone = rooms.unread[0].clear().undo();
  await settled();
  assert.equal(marks.length, 1);
  marks[0].confirm();
  await settled();
  assert.deepEqual([marks[1].sent, done, shown()], [["a", 2, true], [], ["a 9"]]);
  marks[1].confirm();
  await undone;
  assert.deepEqual([done, shown()], [[["a", 5]], ["a 9"]]);
});

test("a room that is cleared again while its undo is under way can still be brought back", async () => {
  const { rooms, marks, shown } = listOf([summary("a")]);
  const confirmLast = () => settled().then(() => marks.at(-1).confirm()).then(settled);
  await rooms.read();
  rooms.unread[0].clear().undo();
  await confirmLast();
  rooms.unread[0].clear().undo();
  for (let left = 3; left; left--) await confirmLast();
  assert.deepEqual([marks.map(({ sent }) => sent[1]), shown()], [[9, 2, 9, 2], ["a 9"]]);
});

test("a room whose mark is refused comes back, and its step is gone", async () => {
  const [{ rooms, marks, shown }, failures] = [listOf([summary("a")]), []];
  const steps = new Steps(() => {}, (problem) => failures.push(problem));
  await rooms.read();
  await steps.take("a", Promise.resolve({ text: "Done", ...rooms.unread[0].clear() }));
  await settled();
  marks[0].reject("refused");
  await settled();
  assert.deepEqual([shown(), failures, steps.note], [["a 9"], ["refused"], undefined]);
});

test("a mark is sent again after a failed node, but not after a restore", async ({ mock }) => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const { rooms, chat, marks, shown } = listOf([summary("a")]);
  await rooms.read();
  const refused = assert.rejects(rooms.unread[0].clear().confirmed);
  const fail = async () => {
    await settled();
    marks.at(-1).reject({ passing: true });
    await settled();
    mock.timers.tick(1000);
    await settled();
  };
  await fail();
  assert.deepEqual([marks.length, shown()], [2, []]);
  chat.epoch = 2;
  await fail();
  await refused;
  assert.deepEqual([marks.length, shown()], [2, ["a 9"]]);
});

test("a room goes once it is read, muted or left elsewhere", async () => {
  const { rooms, store, shown } = listOf(["read", "muted", "left", "begun"].map((name) => summary(name)));
  await rooms.read();
  const changes = { read: { readID: 9 }, muted: { notify: "nothing" }, left: { joined: false }, begun: { readID: 8 } };
  for (const [name, change] of Object.entries(changes)) Object.assign(store.rooms.get(name), change);
  assert.deepEqual(shown(), ["begun 9"]);
});

test("deleted and expired messages and lost rooms leave the list, also while it is being read", async () => {
  const thread = { ID: 3, Question: { ID: 3 }, LastReply: { ID: 6 } };
  const { rooms } = listOf([summary("a", { Threads: [thread], Latest: [{ ID: 7 }, { ID: 8 }] }), summary("lost"), summary("later")]);
  const reading = rooms.read();
  rooms.amend("a", 7, null);
  rooms.lose("lost");
  await reading;
  rooms.amend("a", 6, null);
  rooms.expire("a", 3);
  rooms.lose("later");
  const left = summary("a", { Threads: [{ ID: 3, Question: undefined, LastReply: undefined }], Latest: [{ ID: 8 }] });
  assert.deepEqual(rooms.unread.map(({ shown }) => shown), [left]);
});

test("undo takes the latest step even while it is under way, skips mere notes, and keeps a step that fails", async () => {
  const [undone, failures, slow] = [[], [], Promise.withResolvers()];
  const steps = new Steps(() => {}, (problem) => failures.push(problem));
  const failsOnce = async () => (failures.length ? undone.push("first") : Promise.reject(new Error("busy")));
  await steps.take("first", Promise.resolve({ text: "", undo: failsOnce }));
  steps.take("second", slow.promise);
  await steps.take("note", Promise.resolve({ text: "Copied." }));
  const undoing = steps.undo(() => {});
  slow.resolve({ text: "", undo: async () => undone.push("second") });
  const places = [await undoing, await steps.undo(() => {}), await steps.undo(() => {}), await steps.undo(() => {})];
  assert.deepEqual([places, undone, failures.length], [["second", undefined, "first", undefined], ["second", "first"], 1]);
});

test("an undo waits for those before it, unless their places are apart", async () => {
  const [begun, slow, steps] = [[], Promise.withResolvers(), new Steps(() => {}, assert.ifError)];
  const take = (place, undone) => steps.take(place, Promise.resolve({ text: "", undo: async () => undone }));
  await Promise.all([take("inbox"), take("room a"), take("room b", slow.promise)]);
  const areApart = (...places) => !places.includes("inbox");
  const undoing = [1, 2, 3].map(() => steps.undo((place) => begun.push(place), areApart));
  await settled();
  assert.deepEqual([begun, steps.undoing], [["room b", "room a"], ["room b", "inbox"]]);
  slow.resolve();
  assert.deepEqual([await Promise.all(undoing), steps.undoing], [["room b", "room a", "inbox"], []]);
});
