// What the page knows after a login, a logout and a node that was behind; and what a browser has kept for its next life.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { StoredOutbox } from "../../web/state/outbox.js";
import { Problem, RaftChat } from "../../web/raftchat.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { FakeChat, fakeStorage, World } from "./fakes.mjs";
import { settled } from "./page.mjs";

const stored = fakeStorage();
beforeEach(() => stored.clear());

const ADA = { ID: 7, User: "ada", Role: "member" };

function page(...rooms) {
  const chat = new FakeChat();
  for (const room of rooms) chat.post(room);
  const store = new Store();
  const session = new Session(store, chat, new ReadMarks(), () => {});
  return { chat, store, session, listed: () => [...store.rooms.keys()].sort() };
}

for (const next of [null, { ID: 8, User: "bob", Role: "member" }]) {
  test(`of the private rooms of whoever was here, ${next ? "the next one" : "a guest"} sees nothing, not even their names`, async () => {
    const { chat, store, session, listed } = page("public", "board");
    const rooms = chat.rooms.bind(chat);
    chat.myRooms = async (query) => {
      const found = await rooms(query);
      return { ...found, rooms: found.rooms.map((room) => (room.Name === "board" ? { ...room, Role: "owner" } : room)) };
    };
    session.accountChanged(ADA);
    await session.loadRooms();
    await session.open("board");
    assert.deepEqual([listed(), store.timeline.window.messages.length], [["board", "public"], 1]);
    // What is asked for anew may take its time.
    chat.rooms = chat.myRooms = () => new Promise(() => {});
    session.accountChanged(next);
    assert.deepEqual([listed(), store.timeline.window.messages.length], [["public"], 0]);
  });
}

test("what others said while the node was behind is there once it has caught up", async () => {
  const { chat, store, session } = page("here");
  session.setReady(true);
  await session.open("here");
  session.setReady(false);
  // No stream has told of it.
  const missed = chat.post("here");
  session.setReady(true);
  await settled();
  assert.equal(store.timeline.window.last, missed.ID);
});

test("a message that the list of rooms and the stream both tell of is counted once", async () => {
  const { chat, store, session } = page("here", "ops");
  await session.open("here");
  await session.loadRooms();
  const message = chat.post("ops");
  chat.position = message.ID;
  session.receive("ops", message);
  session.receive("ops", message);
  assert.deepEqual([store.rooms.get("ops").unread, store.rooms.get("ops").some], [1, false]);
});

test("a list that is asked for anew goes on where it is, also when the one before it is answered late", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { chat, session } = page("a", "b", "c", "d");
  const asked = [];
  const late = [];
  chat.rooms = async (query) => {
    asked.push(query.after ?? "");
    if (asked.length === 1) await new Promise((resolve) => late.push(resolve));
    return FakeChat.prototype.rooms.call(chat, { limit: 1, ...query });
  };
  const pass = async () => {
    t.mock.timers.tick(1000);
    await settled();
  };
  session.loadRooms();
  await session.loadRooms();
  await pass();
  late[0]();
  await settled();
  for (let n = 0; n < 10; n++) await pass();
  assert.deepEqual(asked, ["", "", "a", "b", "c"]);
});

test("a page that is loaded again sends in the order in which it was written, whatever order the browser has", async () => {
  const outbox = new StoredOutbox("tab");
  const texts = ["one", "two", "three", "four"];
  const keys = ["k9", "k1", "k5", "k3"];
  texts.forEach((text, n) => outbox.save({ key: keys[n], room: "r", user: "ada", text, at: 0, state: "sending" }));
  const inOrder = [...stored].sort(([a], [b]) => (a < b ? -1 : 1));
  stored.clear();
  for (const [name, value] of inOrder) stored.set(name, value);
  const world = new World();
  const chat = new RaftChat({ nodes: ["http://a:1/"], outbox: new StoredOutbox("tab"), io: world.io });
  chat.start();
  const sent = [];
  for (let n = 0; n < texts.length; n++) {
    await world.settle();
    sent.push(JSON.parse(world.request.body).Message);
    world.request.answer(201, { ID: n + 1 });
  }
  assert.deepEqual(sent, texts);
});

test("what was refused for want of a login goes out after the next one, also when the page was loaded again meanwhile", async () => {
  const problem = new Problem("x", { status: 401, code: "token_invalid" });
  const entry = { key: "k1", room: "r", user: "ada", text: "one", at: 0, state: "failed", problem };
  new StoredOutbox("tab").save(entry);
  const world = new World();
  const chat = new RaftChat({ nodes: ["http://a:1/"], outbox: new StoredOutbox("tab"), io: world.io });
  chat.start();
  await world.settle();
  assert.equal(world.requests.length, 0);
  chat.login({ user: "ada", password: "secret words" });
  await world.settle();
  world.request.answer(200, { ...ADA, Token: "rct_x" });
  await world.settle();
  assert.equal(world.request.headers["Idempotency-Key"], "k1");
});
