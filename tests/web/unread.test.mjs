// What is unread: counted as it comes, and settled by what somebody has seen, in whichever tab.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { ReadMarks } from "../../web/state/read-marks.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { FakeChat, fakeStorage } from "./fakes.mjs";
import { settled } from "./page.mjs";

const stored = fakeStorage();
beforeEach((t) => {
  stored.clear();
  t.mock.timers.enable({ apis: ["setTimeout"] });
});

async function recounted(t) {
  t.mock.timers.tick(1000);
  await settled();
}

// A tab that has the room "here" open and is heard to tell `arrived`; `hear` is the stream.
async function tab(chat, { user = "", open = "here", now } = {}) {
  const store = new Store({ user });
  const marks = new ReadMarks();
  const session = new Session(store, chat, marks, () => {}, now);
  const arrived = [];
  store.on("arrived", ({ message, own }) => own || arrived.push(message.ID));
  const hear = (room, message) => {
    chat.position = message.ID;
    session.receive(room, message);
  };
  const badge = (room) => [store.rooms.get(room)?.unread, store.rooms.get(room)?.some];
  session.setReady(true);
  await session.open(open);
  await session.loadRooms();
  return { store, session, marks, arrived, hear, badge };
}

test("a room whose last message was deleted is read by whoever has seen what is left", async () => {
  const chat = new FakeChat();
  chat.post("here");
  const first = await tab(chat);
  chat.position = chat.index;
  first.hear("ops", chat.post("ops"));
  const last = chat.post("ops");
  first.hear("ops", last);
  chat.delete("ops", last.ID);
  assert.deepEqual(first.badge("ops"), [2, false]);
  await first.session.open("ops");
  first.store.timeline.read(first.store.timeline.window.last);
  assert.deepEqual(first.badge("ops"), [0, false]);
  assert.deepEqual((await tab(chat)).badge("ops"), [0, false]);
});

test("one that is deleted while it is in view, or is the only one, leaves nothing unread either", async () => {
  const chat = new FakeChat();
  chat.post("here");
  const { session, hear, badge } = await tab(chat);
  const last = chat.post("here");
  hear("here", last);
  chat.delete("here", last.ID);
  session.deleted("here", last.ID);
  assert.deepEqual(badge("here"), [0, false]);
  const only = chat.post("ops");
  hear("ops", only);
  chat.delete("ops", only.ID);
  await session.open("ops");
  assert.deepEqual(badge("ops"), [0, false]);
});

test("what the list of rooms knows before the stream tells it is counted all the same", async () => {
  const chat = new FakeChat();
  chat.post("here");
  chat.post("ops");
  const { session, arrived, hear, badge } = await tab(chat);
  hear("here", chat.post("here"));
  const missed = [chat.post("ops"), chat.post("never opened"), chat.post("ops")];
  session.opened();
  await settled();
  assert.deepEqual([badge("ops"), badge("never opened")], [[0, false], [0, false]]);
  hear("ops", missed[0]);
  hear("never opened", missed[1]);
  hear("ops", missed[2]);
  assert.deepEqual([badge("ops"), badge("never opened")], [[2, false], [1, false]]);
  assert.deepEqual(arrived.slice(1), missed.map(({ ID }) => ID));
  session.opened();
  await settled();
  assert.deepEqual([badge("ops"), badge("never opened")], [[2, false], [1, false]]);
});

test("what came between the list of rooms and the stream is counted", async (t) => {
  const chat = new FakeChat();
  chat.post("here");
  const { session, badge } = await tab(chat);
  chat.post("ops");
  chat.position = chat.index;
  session.opened();
  await settled();
  await recounted(t);
  assert.deepEqual(badge("ops"), [1, false]);
});

test("in a room that nobody has opened, what came after the first visit is unread, also after a reload", async (t) => {
  const chat = new FakeChat();
  chat.post("here");
  chat.post("old");
  const { badge, hear } = await tab(chat);
  assert.deepEqual(badge("old"), [0, false]);
  hear("ops", chat.post("ops"));
  hear("old", chat.post("old"));
  const again = await tab(chat);
  await recounted(t);
  assert.deepEqual([again.badge("ops"), again.badge("old")], [[1, false], [1, false]]);
  await again.session.open("old");
  assert.deepEqual([again.store.timeline.following, again.store.timeline.divider], [false, 2]);
});

test("tabs keep each other's marks, and what is read in one is read in all", async () => {
  const chat = new FakeChat();
  for (const room of ["here", "ops", "dev"]) chat.post(room);
  const [one, two] = [await tab(chat), await tab(chat)];
  for (const room of ["ops", "dev"]) {
    const message = chat.post(room);
    for (const each of [one, two]) each.hear(room, message);
  }
  await one.session.open("ops");
  one.store.timeline.read(one.store.timeline.window.last);
  await two.session.open("dev");
  two.store.timeline.read(two.store.timeline.window.last);
  assert.deepEqual([two.badge("ops"), one.badge("dev")], [[1, false], [1, false]]);
  // As the browser tells of what another tab has stored.
  for (const each of [one, two]) each.session.readElsewhere();
  assert.deepEqual([two.badge("ops"), one.badge("dev")], [[0, false], [0, false]]);
  const three = await tab(chat);
  assert.deepEqual([three.badge("ops"), three.badge("dev")], [[0, false], [0, false]]);
});

test("one's own message from elsewhere is no news, and what is old is counted but not told", async () => {
  const chat = new FakeChat();
  chat.post("here");
  chat.post("ops");
  const time = Date.parse("2026-01-31T20:00:00Z");
  const { session, store, arrived, hear, badge } = await tab(chat, { user: "Ada", now: () => time });
  const late = chat.post("ops", "bob", "2026-01-31T12:00:00Z");
  hear("ops", chat.post("ops", "Ada", "2026-01-31T19:59:00Z"));
  assert.deepEqual([badge("ops"), arrived], [[0, false], []]);
  assert.deepEqual((await tab(chat)).badge("ops"), [0, false], "nor after a reload");
  hear("ops", { ...late, ID: (chat.index += 1) });
  assert.deepEqual([badge("ops"), arrived], [[1, false], []]);
  const news = chat.post("ops", "bob", "2026-01-31T19:59:00Z");
  hear("ops", news);
  assert.deepEqual([badge("ops"), arrived], [[2, false], [news.ID]]);
  // An account's name is its own, whatever a guest calls himself.
  session.accountChanged({ ID: 1, User: "bob" });
  const before = badge("ops");
  hear("ops", chat.post("ops", "bob", "2026-01-31T19:59:00Z"));
  assert.deepEqual([badge("ops"), arrived.length, store.name], [before, 1, "bob"]);
});

for (const first of ["the answer", "the stream"]) {
  test(`one's own message that goes out late leaves what others wrote before it unread (${first} comes first)`, async () => {
    const chat = new FakeChat();
    chat.post("here");
    chat.post("ops");
    const { session, store, arrived, hear, badge } = await tab(chat, { user: "Ada", open: "ops" });
    store.timeline.read(store.timeline.window.last);
    const entry = { key: "k", room: "ops", user: "Ada", text: "late", state: "sending", problem: null };
    session.outboxChanged(entry);
    await session.open("here");
    // Whoever was called Ada then is heard of under that name.
    store.setUser("Zoe");
    const others = [chat.post("ops", "bob"), chat.post("ops", "bob")];
    const own = { ...chat.post("ops", "Ada"), Message: "late" };
    const sent = () => session.outboxChanged(Object.assign(entry, { state: "sent", ...own }));
    if (first === "the answer") sent();
    for (const message of [...others, own]) hear("ops", message);
    if (first === "the stream") sent();
    assert.deepEqual([badge("ops"), arrived], [[2, false], others.map(({ ID }) => ID)]);
    await session.open("ops");
    assert.equal(store.timeline.divider, 2);
  });
}

test("where everything else was read, one's own message leaves nothing unread", async () => {
  const chat = new FakeChat();
  chat.post("here");
  const { session, hear, badge } = await tab(chat, { user: "Ada" });
  const own = chat.post("ops", "Ada");
  session.outboxChanged({ key: "k", room: "ops", user: "Ada", text: own.Message, state: "sent", ...own });
  hear("ops", own);
  session.opened();
  await settled();
  assert.deepEqual([badge("ops"), (await tab(chat)).badge("ops")], [[0, false], [0, false]]);
});

test("marks: they only rise, and those that were set longest ago are forgotten as read", () => {
  const marks = new ReadMarks("seen", 2);
  marks.set("a", 1);
  marks.set("b", 2);
  marks.set("a", 4);
  marks.set("a", 3);
  marks.set("c", 5);
  const again = new ReadMarks("seen", 2);
  assert.deepEqual(["a", "b", "c"].map((room) => [again.get(room), again.upTo(room)]), [[4, 4], [0, 2], [5, 5]]);
});

test("marks of another life of the cluster are worth nothing, whichever tab hears of it first", () => {
  const [one, two] = [new ReadMarks(), new ReadMarks()];
  one.visit(1, 10);
  one.set("r", 50);
  two.set("r", 60);
  one.restored(7);
  one.set("r", 3);
  assert.equal(two.get("r"), 60);
  two.restored(7);
  assert.deepEqual([two.get("r"), new ReadMarks().get("r")], [3, 3]);
  // While nobody looked.
  const later = new ReadMarks();
  later.visit(9, 2);
  assert.deepEqual([later.get("r"), later.upTo("r")], [0, 2]);
  later.visit(9, 5);
  assert.equal(later.upTo("r"), 2);
});
