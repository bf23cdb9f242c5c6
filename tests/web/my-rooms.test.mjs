// An account's unread counts and marks, when answers and frames come late, twice or never.

import assert from "node:assert/strict";
import { afterEach, beforeEach, mock, test } from "node:test";

import { Problem, RaftChat } from "../../web/raftchat.js";
import { mentions } from "../../web/state/mentions.js";
import { migrateStorage } from "../../web/state/migration.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { Session } from "../../web/state/session.js";
import { write } from "../../web/state/storage.js";
import { Store } from "../../web/state/store.js";
import { FakeChat, fakeStorage, World } from "./fakes.mjs";

const TEXTS = [{ Message: "hi", Mentions: undefined }, { Message: "@zoe", Mentions: ["zoe"] }];
const ZOE = { ID: 7, User: "zoe", Role: "member" };
const stored = fakeStorage();
beforeEach(() => {
  stored.clear();
  mock.timers.enable({ apis: ["setTimeout"] });
});
afterEach(() => mock.timers.reset());

async function pass(ms = 0) {
  mock.timers.tick(ms);
  await new Promise(setImmediate);
}

// A cluster with /me/rooms, and three messages in each of these rooms.
class Cluster extends FakeChat {
  epoch = 1;
  records = new Map();
  frames = []; // functions of a session
  refusal = null;
  deliver = (answer) => answer;

  constructor(...rooms) {
    super();
    for (const room of rooms) for (let n = 0; n < 3; n++) this.post(room);
  }

  record(Name) {
    const { messages, last: LastID } = this.there.get(Name);
    const record = { Name, FirstID: 1, LastID, Joined: true, ReadID: 0, ...this.records.get(Name) };
    const unread = messages.filter(({ ID, User }) => ID > record.ReadID && User !== "zoe");
    return { ...record, Unread: unread.length, Mentions: unread.filter(({ Message }) => Message === "@zoe").length };
  }

  async myRooms({ prefix = "" }) {
    const names = [...this.there.keys()].filter((name) => name.startsWith(prefix));
    return this.deliver({ rooms: names.map((name) => this.record(name)), more: false, index: this.index });
  }

  async setMyRoom(name, change, { back }) {
    if (this.refusal) throw this.refusal;
    const ReadID = back ? change.ReadID : Math.max(change.ReadID ?? 0, this.record(name).ReadID);
    this.records.set(name, { ...this.records.get(name), ...change, ReadID });
    const [room, index] = [this.record(name), ++this.index];
    this.tell((session) => session.recordChanged(room, index));
    return this.deliver({ room, index });
  }

  tell(frame) {
    const { index } = this;
    this.frames.push((session) => {
      this.position = index;
      frame(session);
    });
  }
}

async function tab(chat, account = ZOE) {
  migrateStorage();
  const store = new Store();
  const session = new Session(store, chat, new ReadMarks(), () => {});
  const identified = Promise.resolve().then(() => account && session.accountChanged(account));
  chat.position = await session.start(identified, Boolean(account));
  session.opened({ Since: chat.position, Epoch: chat.epoch, Ready: true });
  await pass();
  return { store, session, unread: () => [...store.rooms.values()].map(({ unread }) => unread) };
}

for (const account of [ZOE, null]) {
  test(`${account ? "an account's" : "a guest's"} counts end as the log has them, in any order of events`, async () => {
    for (let seed = 1; seed <= 40; seed++) {
      let state = seed * 7919;
      const below = (n) => (state = (state * 48271) % 2147483647) % n;
      const pick = (all) => all[below(all.length || 1)];
      stored.clear();
      const chat = new Cluster("a", "b");
      const { store, session } = await tab(chat, account);
      store.setUser("zoe");
      const answers = [];
      chat.deliver = (answer) => new Promise((resolve) => answers.push(() => resolve(answer)));
      for (const name of ["rooms", "messages"]) {
        chat[name] = (...given) => FakeChat.prototype[name].apply(chat, given).then(chat.deliver);
      }
      const post = (room) => {
        const message = Object.assign(chat.post(room, pick(["ada", "bob", "zoe"])), pick(TEXTS));
        chat.tell(() => session.receive(room, message));
      };
      const edit = (room, id) => {
        const message = Object.assign(chat.edit(room, id, ""), pick(TEXTS));
        chat.tell(() => session.edited(room, message));
      };
      const remove = (room, id) => {
        chat.delete(room, id);
        chat.tell(() => session.deleted(room, id));
      };
      const frame = () => chat.frames.shift()?.(session);
      const answer = () => answers.splice(below(answers.length || 1), 1)[0]?.();
      const steps = [
        ...[post, post, edit, remove, frame, frame, frame, frame, answer, answer],
        () => session.loadRooms(),
        (room) => session.markRead(room),
        (room, id) => id <= store.rooms.get(room).lastID && session.markUnread(room, id),
        (room, ReadID) => account && chat.setMyRoom(room, { ReadID }, { back: true }),
      ];
      for (let n = 0; n < 60; n++) {
        const room = pick(["a", "b"]);
        const id = pick(chat.there.get(room).messages)?.ID;
        (id ? pick(steps) : post)(room, id);
        await pass(100);
      }
      do {
        pick([frame, answer])();
        await pass();
        await pass(1000);
      } while (answers.length || chat.frames.length);
      for (const [name, room] of store.rooms) {
        if (!account) chat.records.set(name, { ReadID: room.readID });
        const { Unread, Mentions, ReadID } = chat.record(name);
        assert.deepEqual([seed, room.unread, room.mentions, room.readID], [seed, Unread, Mentions, ReadID]);
      }
    }
  });
}

test("a mark survives a failed node and a closed tab, but not a restore", async () => {
  for (const [then, expected] of [["retry", 3], ["reopen", 3], ["restore", 0], ["restore unseen", 0]]) {
    stored.clear();
    const chat = new Cluster("a");
    let page = await tab(chat);
    chat.refusal = new Problem("no leader", { status: 503 });
    page.session.markRead("a");
    await pass();
    assert.deepEqual(page.unread(), [0]);
    chat.refusal = null;
    if (then !== "retry") page.session.closed();
    if (then.startsWith("restore")) chat.epoch = 2;
    if (then === "restore") page.session.reset({ Reason: "epoch", Epoch: 2 });
    else if (then !== "retry") page = await tab(chat);
    await pass(500);
    assert.deepEqual([then, chat.record("a").ReadID, page.unread()], [then, expected, [3 - expected]]);
  }
});

test("the released page's marks are carried over once, for their account and epoch; a guest's are not", async () => {
  for (const [owner, epoch, expected] of [[7, 2, [0, 1, 3]], [8, 2, [3, 3, 3]], [7, 1, [3, 3, 3]]]) {
    stored.clear();
    write("owner", owner);
    write("seen", { epoch, from: 3, rooms: [["b", 5]] });
    const chat = Object.assign(new Cluster("a", "b", "c"), { epoch: 2 });
    (await tab(chat, null)).session.markRead("c");
    const { session, unread } = await tab(chat);
    assert.deepEqual(unread(), expected);
    await session.markUnread("a", 1);
    assert.equal((await tab(chat)).unread()[0], 3);
  }
});

test("a change of a room that the node refuses is undone", async () => {
  const chat = new Cluster("a");
  const later = await tab(chat);
  await later.session.setRoom("a", { Starred: true });
  chat.refusal = new Problem("no", { status: 403 });
  await assert.rejects(later.session.setRoom("a", { Starred: false }), chat.refusal);
  assert.equal(later.store.rooms.get("a").starred, true);
});

test("a room that is marked as unread elsewhere stays so in view; a second timeline lives until closed", async () => {
  const chat = new Cluster("a");
  const { store, session, unread } = await tab(chat);
  const other = session.openTimeline("a", 1);
  await session.open("a");
  assert.equal(store.timeline.divider, 0);
  store.timeline.read(3);
  await pass();
  await chat.setMyRoom("a", { ReadID: 1 }, { back: true });
  for (const frame of chat.frames) frame(session);
  session.receive("a", chat.post("a"));
  store.timeline.read(6);
  assert.deepEqual([unread(), store.timeline.divider, other.window.last], [[3], 1, 6]);
  other.close();
  session.receive("a", chat.post("a"));
  await store.timeline.toEnd();
  store.timeline.read(7);
  assert.deepEqual([unread(), other.window.last], [[0], 0]);
});

test("a room that was deleted elsewhere goes when it is read; nothing is read while the mark is unknown", async () => {
  const chat = new Cluster("a", "b");
  const { session, unread } = await tab(chat);
  chat.there.delete("a");
  chat.refusal = new Problem("gone", { status: 404, code: "room_not_found" });
  await session.open("a");
  await pass();
  assert.deepEqual(unread(), [3]);
  Object.assign(chat, { refusal: null, myRooms: () => Promise.reject(new Problem("down")) });
  const later = await tab(chat);
  await later.session.open("b");
  later.store.timeline.read(6);
  delete chat.myRooms;
  await later.session.loadRooms();
  assert.deepEqual(later.unread(), [3]);
});

test("a mention is a whole name outside code", () => {
  for (const text of ["@zoeさん", "你好@zoe", "@zoe님"]) assert.ok(mentions(text, "zoe"), text);
  for (const text of ["é@zoe", "@zoeé", "用户@zoe.org"]) assert.ok(!mentions(text, "zoe"), text);
  for (const text of ["@Z.e", "hi @z.e!", "(@here)", "`x` @all"]) assert.ok(mentions(text, "z.e"), text);
  for (const text of ["@zoe", "@z.ey", "a@z.e", "`@all`", "```\n@all\n```"]) assert.ok(!mentions(text, "z.e"), text);
});

test("a silent socket is given up after 12 s only if the node has promised frequent heartbeats", async () => {
  for (const [Heartbeat, patience] of [[5, 12_000], [undefined, 60_000]]) {
    const world = new World();
    new RaftChat({ nodes: ["http://a:1/"], io: world.io, me: true, heartbeat: 5 }).start({ since: 4 });
    const { socket } = world;
    assert.equal(socket.url.search, "?me=true&heartbeat=5&since=4");
    socket.opens();
    socket.says({ Hello: { Epoch: 1, Since: 4, Heartbeat } });
    await world.pass(patience - 1);
    assert.ok(!socket.closed);
    await world.pass(1);
    assert.ok(socket.closed);
  }
});

test("a room that the stream has left out opens at its first unread message", async () => {
  const chat = new Cluster("a");
  chat.records.set("a", { Joined: false, ReadID: 3 });
  const { store, session } = await tab(chat);
  for (let n = 0; n < 200; n++) chat.post("a");
  await session.open("a");
  assert.deepEqual([store.timeline.divider, store.timeline.show], [3, { id: 4, mark: false }]);
});
