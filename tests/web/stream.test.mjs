// What the client hears: resuming, failing over, resets, silence. Everything here runs in simulated time.

import assert from "node:assert/strict";
import { test } from "node:test";

import { backoffMs, RaftChat } from "../../web/raftchat.js";
import { ID, World } from "./fakes.mjs";

const A = "http://a:1/";
const B = "http://b:2/";

function client(world, options = {}) {
  const told = [];
  const chat = new RaftChat({ nodes: [A, B], io: world.io, ...options });
  chat.on("message", (room, message) => told.push(`${room}:${message.ID}`));
  chat.on("reset", (reset) => told.push(["reset", reset]));
  return { chat, told };
}

test("it goes on after the last ID on the next node, and repeats nothing", async () => {
  const world = new World();
  const { chat, told } = client(world);
  chat.start();
  assert.equal(world.socket.url.href, "ws://a:1/ws?epoch=0");
  world.socket.opens();
  world.socket.says({ RoomName: "r", Post: ID(5) });
  world.socket.says({ RoomName: "r", Post: ID(9) });
  world.socket.breaks();
  await world.pass(300);
  assert.equal(world.socket.url.host, "b:2");
  assert.equal(world.socket.url.searchParams.get("since"), "9");
  world.socket.opens();
  world.socket.says({ RoomName: "r", Post: ID(9) });
  world.socket.says({ RoomName: "q", Post: ID(12) });
  assert.deepEqual(told, ["r:5", "r:9", "q:12"]);
  assert.equal(chat.position, 12);
});

test("changes that share an index all arrive, and so does the reply after them", () => {
  const world = new World();
  const { chat, told } = client(world, { since: 7, conversation: true });
  chat.on("changed", (room, message, index) => told.push([room, message.ID, index]));
  chat.start();
  assert.equal(world.socket.url.searchParams.get("conversation"), "true");
  world.socket.opens();
  for (const id of [2, 3]) world.socket.says({ RoomName: "r", Changed: ID(id), Index: 8 });
  assert.equal(chat.position, 8);
  world.socket.says({ RoomName: "r", Post: ID(9) });
  assert.deepEqual(told, [["r", 2, 8], ["r", 3, 8], "r:9"]);
});

test("since, epoch and rooms are what it was given", () => {
  const world = new World();
  const { chat, told } = client(world, { since: 7, epoch: 3, rooms: ["x y", "z"] });
  chat.start();
  assert.equal(world.socket.url.search, "?room=x+y&room=z&since=7&epoch=3");
  world.socket.opens();
  world.socket.says({ RoomName: "z", Post: ID(7) });
  world.socket.says({ RoomName: "z", Post: ID(8) });
  assert.deepEqual(told, ["z:8"]);
});

test("a reset is told, and what follows counts from where it says", async () => {
  const world = new World();
  const { chat, told } = client(world, { since: 50, epoch: 1 });
  chat.start();
  world.socket.opens();
  const reset = { Reason: "epoch", Epoch: 9, Since: 2 };
  world.socket.says({ Reset: reset });
  world.socket.says({ RoomName: "r", Post: ID(3) });
  assert.deepEqual(told, [["reset", reset], "r:3"]);
  world.socket.breaks();
  await world.pass(300);
  assert.equal(world.socket.url.search, "?since=3&epoch=9");
});

test("a heartbeat says that nothing is missing up to there, and is no step back", async () => {
  const world = new World();
  const { chat } = client(world, { rooms: ["r"] });
  chat.start();
  world.socket.opens();
  world.socket.says({ Hello: { Epoch: 1, Since: 7 } });
  world.socket.says({ Heartbeat: 9 });
  world.socket.breaks();
  await world.pass(300);
  assert.equal(world.socket.url.search, "?room=r&since=9&epoch=1");
  world.socket.opens();
  world.socket.says({ Heartbeat: 8 });
  assert.equal(chat.position, 9);
});

test("what breaks between Hello and a reset is reset later", async () => {
  const world = new World();
  const { chat, told } = client(world, { since: 50, epoch: 1 });
  chat.start();
  world.socket.opens();
  world.socket.says({ Hello: { Epoch: 9, Since: 60 } });
  world.socket.breaks();
  await world.pass(300);
  assert.equal(world.socket.url.search, "?since=50&epoch=1");
  world.socket.opens();
  const reset = { Reason: "epoch", Epoch: 9, Since: 60 };
  world.socket.says({ Hello: { Epoch: 9, Since: 60 } });
  world.socket.says({ Reset: reset });
  assert.deepEqual([told, chat.position, chat.epoch], [[["reset", reset]], 60, 9]);
});

test("an epoch that was not known is that of the first Hello", () => {
  for (const given of [{ since: 50 }, { since: 50, epoch: 0 }, { epoch: 1 }]) {
    const world = new World();
    const { chat } = client(world, given);
    chat.start();
    world.socket.opens();
    world.socket.says({ Hello: { Epoch: 9, Since: 50 } });
    assert.deepEqual([chat.position, chat.epoch], [50, 9]);
  }
});

test("changes of messages are told once, and the stream goes on after them", async () => {
  const world = new World();
  const { chat, told } = client(world);
  chat.on("edited", (room, message) => told.push(`${room}:${message.ID} edited`));
  chat.on("deleted", (room, id) => told.push(`${room}:${id} deleted`));
  chat.start();
  world.socket.opens();
  world.socket.says({ RoomName: "r", Post: ID(5) });
  world.socket.says({ RoomName: "r", Edited: ID(5), Index: 8 });
  world.socket.says({ RoomName: "r", Deleted: { ID: 5 }, Index: 9 });
  world.socket.breaks();
  await world.pass(300);
  assert.equal(world.socket.url.searchParams.get("since"), "9");
  world.socket.opens();
  world.socket.says({ RoomName: "r", Deleted: { ID: 5 }, Index: 9 });
  assert.deepEqual(told, ["r:5", "r:5 edited", "r:5 deleted"]);
  const edited = chat.edit({ room: "a b", id: 5, text: "new" });
  await world.settle();
  assert.deepEqual([world.request.method, world.request.url.pathname], ["PATCH", "/rooms/a%20b/messages/5"]);
  assert.deepEqual([JSON.parse(world.request.body), world.request.headers["Idempotency-Key"]], [{ Message: "new" }, "key-1"]);
  world.request.answer(200, { ID: 5, EditedAt: "x" });
  assert.deepEqual(await edited, { ID: 5, EditedAt: "x" });
});

test("frames of unknown kinds are left alone", () => {
  const world = new World();
  const { chat, told } = client(world);
  chat.start();
  world.socket.opens();
  world.socket.says({ Presence: { User: "x" } });
  assert.deepEqual(told, []);
});

test("silence is taken for the end of a connection, also while it opens", async () => {
  const world = new World();
  const { chat } = client(world);
  chat.start();
  const first = world.socket;
  await world.pass(8_000);
  assert.ok(first.closed);
  await world.pass(300);
  const second = world.socket;
  assert.notEqual(first, second);
  second.opens();
  await world.pass(25_000);
  second.says({ Heartbeat: 3 });
  await world.pass(59_000);
  assert.ok(!second.closed);
  await world.pass(1_000);
  assert.ok(second.closed);
  first.says({ RoomName: "r", Post: ID(1) });
  assert.equal(chat.position === 1, false, "a socket that was given up says nothing any more");
});

test("full jitter: from nothing to a ceiling that doubles up to a bound", () => {
  assert.equal(backoffMs(0, () => 0), 0);
  assert.deepEqual([0, 1, 2, 5, 6, 1000].map((n) => backoffMs(n, () => 1)), [300, 600, 1200, 9600, 10_000, 10_000]);
});

test("waits get longer until a node speaks, and wake ends one", async () => {
  const world = new World();
  const { chat } = client(world);
  chat.start();
  for (const delay of [300, 600, 1200]) {
    const before = world.sockets.length;
    world.socket.breaks();
    await world.pass(delay - 1);
    assert.equal(world.sockets.length, before);
    await world.pass(1);
    assert.equal(world.sockets.length, before + 1);
  }
  world.socket.breaks();
  const before = world.sockets.length;
  chat.wake();
  chat.wake();
  assert.equal(world.sockets.length, before + 1);
  world.socket.opens();
  world.socket.says({ Heartbeat: 1 });
  world.socket.breaks();
  await world.pass(300);
  assert.equal(world.sockets.length, before + 2);
});

test("a connection that has slept through a heartbeat is not trusted by whoever wakes it", async () => {
  const world = new World();
  let slept = 0; // timers sleep, too
  world.io.now = () => world.time + slept;
  const { chat } = client(world);
  chat.start();
  world.socket.opens();
  const socket = world.socket;
  socket.says({ RoomName: "r", Post: ID(5) });
  await world.pass(30_000);
  chat.wake();
  assert.equal(world.socket, socket);
  slept = 3600_000;
  chat.wake();
  assert.ok(socket.closed);
  assert.deepEqual([world.sockets.length, world.socket.url.href], [2, "ws://a:1/ws?since=5"]);
  chat.wake();
  assert.equal(world.sockets.length, 2);
});

test("after a time without network no connection is believed, however lately it spoke", async () => {
  const world = new World();
  const { chat } = client(world);
  chat.start();
  world.socket.opens();
  const socket = world.socket;
  socket.says({ RoomName: "r", Post: ID(5) });
  chat.wake(true);
  assert.ok(socket.closed);
  assert.deepEqual([world.sockets.length, world.socket.url.href], [2, "ws://a:1/ws?since=5"]);
});

test("a listener for frames turns their flag on, also on a stream that is open", async () => {
  const world = new World();
  const { chat } = client(world, { since: 7 });
  chat.start();
  const [first, heard] = [world.socket, []];
  const stop = chat.onFrame("stars", "Starred", (frame) => heard.push(frame));
  const second = world.socket;
  assert.deepEqual([first, second].map(({ url }) => url.searchParams.get("stars")), [null, "true"]);
  chat.onFrame("stars", "Unstarred", () => {});
  assert.equal(world.socket, second);
  for (const frame of [{ RoomName: "a", Starred: false }, { RoomName: "a", Topic: "Starred" }]) second.says(frame);
  stop();
  second.says({ RoomName: "b", Starred: true });
  assert.deepEqual(heard, [{ RoomName: "a", Starred: false }]);
});
