// The frames for large teams: presence as lists, reactions as differences, and read marks over the socket.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { MessageWindow } from "../../web/state/window.js";
import { ID, World } from "./fakes.mjs";

const RECORD = { Name: "hall", ReadID: 7, LastID: 7 };

function connected(hello = { Compact: true }, options = {}) {
  const world = new World();
  const given = { nodes: "http://a:1", token: "secret", me: true, compact: true, io: world.io, ...options };
  const chat = new RaftChat(given);
  chat.start();
  world.socket.opens();
  world.socket.says({ Hello: { Epoch: 1, Since: 10, ...hello } });
  world.socket.sent.length = 0;
  return { world, chat };
}

const thumbs = (Added, Removed = []) => ({ ID: 1, Emoji: "👍", Added, Removed });
const users = (window) => window.find(1).Reactions?.map(({ Emoji, Count, Users }) => [Emoji, Count, ...Users]);
const page = (window, index, ...Users) => {
  const Reactions = Users.length ? [{ Emoji: "👍", Count: Users.length, Users }] : undefined;
  window.replace([{ ...ID(1), Reactions }], { hasOlder: false, hasNewer: false, index });
};

test("lists of people become presence events, and a difference does not move the position", () => {
  const { world, chat } = connected();
  const told = [];
  for (const event of ["presence", "reacted"]) chat.on(event, (...details) => told.push(details));
  world.socket.says({ Present: { Online: ["ada", "bob"], Offline: ["cy"] } });
  world.socket.says({ RoomName: "hall", Reacted: thumbs(["ada"]), AsOf: 12 });
  assert.deepEqual(told, [["ada", true], ["bob", true], ["cy", false], ["hall", thumbs(["ada"]), 12]]);
  assert.deepEqual([chat.position, world.socket.url.searchParams.get("compact")], [10, "true"]);
});

test("a read mark goes over the socket, and its record is the answer", async () => {
  const { world, chat } = connected();
  const answer = chat.setMyRoom("hall", { ReadID: 7 });
  assert.deepEqual(world.socket.sent, [{ Read: { RoomName: "hall", ID: 7 } }]);
  world.socket.says({ MyRoom: { ...RECORD, ReadID: 6 }, Index: 11 });
  world.socket.says({ MyRoom: { ...RECORD, Name: "other" }, Index: 12 });
  world.socket.says({ MyRoom: RECORD, Index: 13 });
  assert.deepEqual(await answer, { room: RECORD, index: 13 });
  assert.equal(world.requests.length, 0);
});

test("a mark is a request at an older node, and wherever the socket cannot carry it", async () => {
  for (const [{ world, chat }, change, options] of [
    [connected({}), { ReadID: 7 }],
    [connected(undefined, { me: false }), { ReadID: 7 }],
    [connected(undefined, { rooms: ["other"] }), { ReadID: 7 }],
    [connected(), { ReadID: 11 }],
    [connected(), { ReadID: 7, Starred: true }],
    [connected(), { ReadID: 7 }, { back: true }],
    [connected(), { ReadID: 7 }, { keepalive: true }],
  ]) {
    chat.setMyRoom("hall", change, options);
    await world.settle();
    assert.deepEqual([world.socket.sent, JSON.parse(world.request.body)], [[], change]);
  }
});

test("a mark is repeated as a request after a refusal, a broken socket or silence", async () => {
  for (const fail of [
    (world) => world.socket.says({ Error: { code: "overloaded" }, Key: null, Read: { RoomName: "hall", ID: 7 } }),
    (world) => world.socket.breaks(),
    (world) => world.pass(5000),
  ]) {
    const { world, chat } = connected();
    const answer = chat.setMyRoom("hall", { ReadID: 7 });
    await fail(world);
    await world.settle();
    world.request.answer(200, RECORD, { "X-Raft-Index": "13" });
    assert.deepEqual(await answer, { room: RECORD, index: 13 });
  }
});

test("a mark is not repeated after a restore", async () => {
  const { world, chat } = connected();
  const refused = assert.rejects(chat.setMyRoom("hall", { ReadID: 7 }), { passing: true });
  world.socket.says({ Reset: { Reason: "epoch", Since: 3, Epoch: 2 } });
  await world.pass(5000);
  await refused;
  assert.equal(world.requests.length, 0);
});

test("differences add and remove people and emoji, and may be repeated", () => {
  const window = new MessageWindow();
  page(window, 5, "ada");
  for (const index of [6, 7]) assert.ok(window.react(thumbs(["ada", "bob"]), index));
  window.react({ ...thumbs(["cy"]), Emoji: "🎉" }, 8);
  assert.deepEqual(users(window), [["👍", 2, "ada", "bob"], ["🎉", 1, "cy"]]);
  window.react(thumbs([], ["ada", "bob"]), 9);
  window.react({ ...thumbs([], ["cy"]), Emoji: "🎉" }, 10);
  assert.deepEqual(window.find(1), ID(1));
  assert.ok(!window.react({ ...thumbs(["ada"]), ID: 2 }, 11));
});

test("a page that was under way gets the differences that it lacks, and no older ones", () => {
  const window = new MessageWindow();
  window.react(thumbs(["ada"]), 6);
  window.react(thumbs(["bob"]), 8);
  page(window, 5);
  assert.deepEqual(users(window), [["👍", 2, "ada", "bob"]]);
  page(window, 9, "bob");
  assert.deepEqual(users(window), [["👍", 1, "bob"]]);
  window.change(ID(1), 10);
  page(window, 5);
  assert.equal(users(window), undefined);
});

test("changes of the pictures are told as the whole list", () => {
  const { world, chat } = connected();
  const told = [];
  chat.on("pictures", (pictures) => told.push(pictures));
  world.socket.says({ Pictures: { Logo: null, Avatars: { ada: "1", bob: "2" }, MaxUpload: 9 } });
  world.socket.says({ PicturesChanged: { Logo: "4", Avatars: { bob: null, cy: "3" } } });
  assert.deepEqual(told.at(-1), { Logo: "4", Avatars: { ada: "1", cy: "3" }, MaxUpload: 9 });
});
