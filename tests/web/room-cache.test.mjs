// Rooms are drawn from the cache before a node answers, at the place where they were left, and the answer moves nothing.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { firstFrame } from "../../web/room/first-frame.js";
import { CacheRefresh } from "../../web/state/cache-refresh.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { ROOMS_MAX, TAIL_MAX } from "../../web/state/room-cache.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { FakeChat, fakeStorage } from "./fakes.mjs";
import { settled } from "./page.mjs";

const stored = fakeStorage();
beforeEach(() => stored.clear());

const ids = ({ window }) => window.messages.map(({ ID }) => ID);
const range = (first, last) => Array.from({ length: last - first + 1 }, (_, n) => first + n);

// A live page of an account. "ops" has the messages 1 to `count`, and "hall" the next one. All are read.
async function live(count) {
  const chat = Object.assign(new FakeChat(), { epoch: 1, records: {}, on() {}, setMyRoom: () => new Promise(() => {}) });
  for (let n = 0; n < count; n++) chat.post("ops");
  chat.post("hall");
  chat.myRooms = async (query) => {
    const page = await chat.rooms(query);
    return { ...page, rooms: page.rooms.map((room) => ({ ...room, Joined: true, ReadID: room.LastID, Unread: 0, Mentions: 0, ...chat.records[room.Name] })) };
  };
  const store = new Store();
  const session = new Session(store, chat, new ReadMarks(), () => {});
  session.accountChanged({ ID: 1, User: "me" }, null);
  store.setConnection({ name: "open" }, false);
  session.opened({ Since: 0, Epoch: 1, Ready: true });
  await session.loadRooms();
  return { chat, store, session, timeline: store.timeline };
}

// Does what the view does after a draw, or with `isScrolled` after a scroll.
function stand(timeline, id, { following = false, isScrolled = true } = {}) {
  Object.assign(timeline, { show: null, following, place: { id, offset: -7, isScrolled } });
}

// Leaves "ops" for "hall", as it stands after `use`.
async function left(count, use = () => {}) {
  const world = await live(count);
  await world.session.open("ops");
  await use(world);
  await world.session.open("hall");
  return world;
}

const scrolledUp = async ({ timeline }) => {
  await timeline.loadOlder();
  await timeline.loadOlder();
  stand(timeline, 100);
};

test("a visited room is shown before the answer, with what the stream has told since", async () => {
  const { chat, session, timeline } = await left(3);
  session.edited("ops", chat.edit("ops", 1, "new"));
  chat.delete("ops", 2);
  session.deleted("ops", 2);
  session.reacted("ops", { ID: 3, Emoji: "👍", Added: ["ada"], Removed: [] }, 9);
  const post = chat.post("ops");
  session.receive("ops", post);
  session.open("ops");
  assert.deepEqual(timeline.window.messages.map(({ Message, Reactions }) => [Message, Reactions?.length]), [["new", undefined], ["m3", 1], [post.Message, undefined]]);
  assert.deepEqual([timeline.loading, timeline.show.id, timeline.divider], [false, post.ID, 3]);
});

test("nothing from the cache counts as read until a node has answered", async () => {
  const { chat, store, session, timeline } = await left(3);
  const post = chat.post("ops");
  session.receive("ops", post);
  const opened = session.open("ops");
  timeline.read(post.ID);
  assert.equal(store.rooms.get("ops").unread, 1);
  await opened;
  timeline.read(post.ID);
  assert.equal(store.rooms.get("ops").unread, 0);
});

test("a room opens where it was left, and the answer leaves the view there", async () => {
  const { chat, session, timeline } = await left(300, scrolledUp);
  session.receive("ops", chat.post("ops"));
  const opened = session.open("ops");
  assert.deepEqual([timeline.show.id, timeline.show.offset, timeline.following, timeline.below], [100, -7, false, 1]);
  assert.deepEqual(ids(timeline), range(70, 169));
  stand(timeline, 100, { isScrolled: false });
  await opened;
  assert.deepEqual([timeline.show, timeline.following, ids(timeline)], [null, false, range(50, 149)]);
});

test("the answer replaces only the cached messages that differ, so the other rows are not drawn again", async () => {
  const { chat, session, timeline } = await left(3);
  const messages = chat.messages.bind(chat);
  chat.messages = async (...query) => structuredClone(await messages(...query));
  chat.edit("ops", 2, "new");
  const opened = session.open("ops");
  const cached = timeline.window.messages;
  stand(timeline, 1, { following: true, isScrolled: false });
  await opened;
  assert.deepEqual(timeline.window.messages.map((message, n) => message === cached[n]), [true, false, true]);
});

test("the answer follows a reader who has scrolled on meanwhile", async () => {
  const { session, timeline } = await left(300, scrolledUp);
  const opened = session.open("ops");
  stand(timeline, 140);
  await opened;
  assert.deepEqual([timeline.show, ids(timeline)], [null, range(90, 189)]);
});

test("the place outlasts messages that may have missed a change", async () => {
  const { session, timeline } = await left(300, scrolledUp);
  session.missed(["ops"], Infinity);
  const opened = session.open("ops");
  assert.deepEqual([ids(timeline), timeline.loading], [[], true]);
  await opened;
  assert.deepEqual([timeline.show.id, timeline.show.offset, timeline.following], [100, -7, false]);
});

test("a new mention leaves the place alone, and counts below it", async () => {
  const { chat, session, timeline } = await left(300, scrolledUp);
  const mention = Object.assign(chat.post("ops"), { Message: "@me", Mentions: ["me"] });
  session.receive("ops", mention);
  session.open("ops");
  assert.deepEqual([timeline.show.id, timeline.below], [100, 1]);
});

test("a new direct message leaves the place alone, and counts below it", async () => {
  const { chat, store, session, timeline } = await left(300, scrolledUp);
  store.rooms.get("ops").direct = ["me", "ada"];
  session.receive("ops", chat.post("ops"));
  session.open("ops");
  assert.deepEqual([timeline.show.id, timeline.below], [100, 1]);
});

test("a jump to the first unread message does not return to the place where the room was once left", async () => {
  const { chat, session, timeline } = await left(300, scrolledUp);
  const post = chat.post("ops");
  session.receive("ops", post);
  await session.open("ops");
  await timeline.history.load(0);
  assert.equal(timeline.show.id, post.ID);
});

test("a place from before a reload is loaded, with the unread messages counted below it", async () => {
  const { chat, session, timeline } = await live(300);
  chat.records.ops = { ReadID: 297, Unread: 3 };
  await session.loadRooms();
  session.cache.places.all = [{ room: "ops", thread: 0, place: { id: 100, offset: -7, isScrolled: true } }];
  await session.open("ops");
  assert.deepEqual([timeline.show.id, timeline.show.offset, timeline.following, timeline.below], [100, -7, false, 3]);
  await session.open("hall");
  assert.equal(session.cache.places.of("ops").id, 100, "also if the room is left before its first draw");
});

test("places end with the right to their room, and with the owner of the tab", async () => {
  for (const end of [(store) => store.changed("lost", "ops"), (store) => store.setOwner(2)]) {
    const { store, session } = await left(300, scrolledUp);
    assert.equal(session.cache.places.of("ops").id, 100);
    end(store);
    assert.deepEqual(session.cache.places.all, []);
  }
});

// Shows "ops" at its end, from a cache that lacks `count` messages. Of these, `read` were read on another device.
async function behind(count, read = 0) {
  const world = await left(100);
  const { chat, session, timeline } = world;
  const missed = Array.from({ length: count }, () => chat.post("ops").ID);
  const opened = session.open("ops");
  assert.equal(timeline.show, "end");
  stand(timeline, 90, { following: true, isScrolled: false });
  chat.records.ops = { ReadID: missed[read - 1] ?? 100, Unread: count - read };
  // Its answer is taken before the page's.
  session.recordChanged({ Name: "ops", LastID: missed.at(-1), Joined: true, Mentions: 0, ...chat.records.ops }, chat.index);
  return { ...world, missed, opened };
}

for (const count of [5, 200]) {
  test(`${count} missed messages come below the view, which stays`, async () => {
    const { timeline, missed, opened } = await behind(count);
    await opened;
    assert.deepEqual([timeline.show, timeline.following, timeline.divider], [null, false, 100]);
    assert.ok([90, missed[0]].every((id) => ids(timeline).includes(id)));
  });
}

test("a room that was read on another device goes to its first unread message", async () => {
  const { timeline, missed, opened } = await behind(200, 150);
  await opened;
  assert.equal(timeline.show.id, missed[150]);
});

test("a live message does not carry the view past missed ones", async () => {
  const { chat, session, timeline, missed, opened } = await behind(5);
  session.receive("ops", chat.post("ops"));
  await opened;
  assert.deepEqual([timeline.show.id, timeline.following], [missed[0], false]);
});

test("what retention has removed leaves the cache", async () => {
  const { chat, session, timeline } = await left(5);
  for (const id of [1, 2]) chat.delete("ops", id);
  await session.loadRooms();
  session.open("ops");
  assert.deepEqual(ids(timeline), [3, 4, 5]);
});

test("an open room that was taken away while the stream was down loses its messages", async () => {
  const { chat, session, timeline } = await live(3);
  await session.open("ops");
  session.closed();
  chat.there.delete("ops");
  session.opened({ Since: 4, Epoch: 1, Ready: true, Behind: true });
  await settled();
  assert.deepEqual([ids(timeline), session.cache.toStored()], [[], []]);
});

test("the cache keeps a bounded number of rooms and messages", async () => {
  const { chat, session } = await live(1);
  const rooms = range(1, 200).map((n) => `room-${n}`);
  for (const room of rooms) chat.post(room);
  await session.loadRooms();
  for (const room of rooms) await session.open(room);
  for (let n = 0; n < 200; n++) session.receive("room-199", chat.post("room-199"));
  assert.deepEqual(session.cache.names, rooms.slice(-ROOMS_MAX).reverse());
  assert.equal(session.cache.get("room-199").tail.messages.length, TAIL_MAX);
});

test("a room that was never opened gives way to a livelier one, also after a reload", async () => {
  const { chat, session } = await live(1);
  await session.open("ops");
  const stored = [...session.cache.toStored(), { room: "hall", messages: [], hasOlder: false, fingerprint: "" }];
  session.cache.forget("ops");
  session.cache.restore(stored);
  chat.post("lively");
  await session.loadRooms();
  session.cache.fill(2);
  assert.deepEqual(session.cache.names, ["ops", "lively"]);
});

// Lets the refresh run until it has nothing left to do. Returns the rooms that each request named.
async function refreshed(t, { chat, store, session }) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const requests = [];
  chat.request = async (address) => {
    const rooms = new URLSearchParams(address.split("?")[1]).getAll("room");
    requests.push(rooms);
    const parts = {};
    for (const room of rooms) {
      const { messages, hasOlder, index } = await chat.messages(room, {}, TAIL_MAX);
      parts[room] = { status: room === chat.refused ? 404 : 200, headers: { "x-raft-index": index, ...(hasOlder && { link: "prev" }) }, body: messages };
    }
    return { json: async () => parts };
  };
  new CacheRefresh(store, chat, session);
  await session.loadRooms();
  for (let n = 0; n < 5; n++) {
    t.mock.timers.tick(1000);
    await settled();
  }
  return requests;
}

for (const readID of [290, 20]) {
  test(`an unvisited room with a mention is shown at its first unread message, ${readID + 1} of 300`, async (t) => {
    const world = await live(300);
    world.chat.records.ops = { ReadID: readID, Unread: 300 - readID, Mentions: 1 };
    assert.deepEqual(await refreshed(t, world), [["ops"]]);
    world.session.open("ops");
    assert.deepEqual([world.timeline.show.id, world.timeline.loading], [readID + 1, false]);
  });
}

test("rooms from the device are read again once, which removes what was deleted", async (t) => {
  const world = await live(3);
  const { chat, session } = world;
  const messages = (await chat.messages("ops", {})).messages;
  session.restore([], ["ops", "gone"].map((room) => ({ room, messages, hasOlder: false, fingerprint: "" })));
  chat.delete("ops", 2);
  assert.deepEqual(await refreshed(t, world), [["ops"]]);
  assert.deepEqual(session.cache.toStored().map(({ room, messages }) => [room, messages.map(({ ID }) => ID)]), [["ops", [1, 3]]]);
});

test("a room that the node refuses to read again leaves the cache", async (t) => {
  const world = await left(3);
  world.chat.refused = "ops";
  world.session.cache.missed(["ops"], Infinity);
  await refreshed(t, world);
  assert.deepEqual(world.session.cache.names, ["hall"]);
});

test("a changed room loses its fingerprint, so that a restored node cannot confirm it", async () => {
  const { chat, session } = await left(3);
  session.cache.get("ops").fingerprint = "before";
  session.receive("ops", chat.post("ops"));
  assert.equal(session.cache.get("ops").fingerprint, "");
});

test("the cache drops a lost room, and all rooms for the next account", async () => {
  const { store, session } = await left(3);
  store.changed("lost", "hall");
  assert.deepEqual(session.cache.names, ["ops"]);
  store.setAccount({ ID: 2, User: "next" });
  assert.deepEqual(session.cache.names, []);
});

test("the first frame has few rows, and they fill the view wherever it stands", () => {
  const window = { messages: range(1, 100).map((ID) => ({ ID })), hasOlder: false, hasNewer: false };
  for (const rowPx of [24, 60, 300]) {
    for (const [id, abovePx] of [[Infinity, 600], [1, 150], [50, 150], [50, -7], [99, 150]]) {
      let part;
      const draw = ({ messages }) => {
        part = messages.map(({ ID }) => ID);
        return { above: rowPx * part.filter((ID) => ID < id).length, below: rowPx * part.filter((ID) => ID >= id).length };
      };
      assert.ok(firstFrame(window, id, abovePx, 600 - abovePx, draw));
      const top = Math.max(0, Math.min((id - 1) * rowPx - abovePx, 100 * rowPx - 600));
      const inView = range(Math.floor(top / rowPx) + 1, Math.ceil((top + 600) / rowPx));
      assert.deepEqual(inView.filter((ID) => !part.includes(ID)), [], `${rowPx} ${id}`);
      assert.ok(part.length <= Math.max(inView.length + 5, 14));
    }
  }
});
