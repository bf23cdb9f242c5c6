// What a tab asks of its stream: the rooms and people that it shows, and whether it is the one to notify.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { claims } from "../../web/state/claims.js";
import { Focus } from "../../web/state/focus.js";
import { Store } from "../../web/state/store.js";
import { World } from "./fakes.mjs";

function tab(t, hello = { Focus: true, Claims: true }) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const world = new World();
  const chat = new RaftChat({ nodes: "http://a:1", token: "secret", io: world.io });
  const store = new Store();
  new Focus(store, chat, { openRooms: ["hall"], missed() {}, cache: { names: [] } });
  const claim = claims(chat);
  const greet = () => {
    world.socket.opens();
    world.socket.says({ Hello: { Epoch: 1, Since: 10, ...hello } });
  };
  const shown = () => {
    t.mock.timers.tick(100);
    return world.socket.sent.splice(0).flatMap((frame) => frame.Show ?? []);
  };
  chat.start();
  greet();
  return { world, chat, store, claim, greet, shown };
}

const draw = (store, count) => Array.from({ length: count }, (_, number) => store.online.has(`person${number}`));

test("what is drawn together is asked for once, and again on a new socket", (t) => {
  const { world, chat, store, greet, shown } = tab(t);
  assert.deepEqual(shown(), [{ Rooms: ["hall"], People: [] }]);
  const all = [{ Rooms: ["hall", "ops"], People: ["person0", "person1"] }];
  for (const expected of [all, []]) {
    draw(store, 2);
    store.changed("shown", "ops");
    assert.deepEqual(shown(), expected);
  }
  chat.setFlag("other", true);
  assert.deepEqual(world.socket.url.searchParams.getAll("show"), ["hall", "ops"]);
  greet();
  assert.deepEqual(shown(), all);
});

test("people who have left the screen make room, and a screen with too many gets everything", (t) => {
  const { world, store, shown } = tab(t);
  let onScreen = 3;
  store.on("presence", () => draw(store, onScreen));
  shown();
  draw(store, 1001);
  assert.deepEqual([...shown(), ...shown()].map(({ People }) => People.length), [3]);
  t.mock.timers.tick(60_000);
  draw(store, (onScreen = 1001));
  assert.deepEqual([...shown(), ...shown()], []);
  assert.equal(world.socket.url.searchParams.has("focus"), false);
});

test("a claim gets its own answer, and none if its socket is replaced", async (t) => {
  const { world, chat, claim, greet } = tab(t);
  const answers = [claim("hall", 7), claim("hall", 8)];
  world.socket.says({ Claimed: { ID: 8, Notify: false } });
  chat.setFlag("other", true);
  greet();
  assert.deepEqual([await Promise.all(answers), world.requests.length], [[null, false], 0]);
});

test("an older node gets neither frame, and is asked by a request", (t) => {
  const { world, store, claim } = tab(t, {});
  world.socket.sent.length = 0;
  draw(store, 2);
  claim("hall", 7);
  t.mock.timers.tick(100);
  assert.deepEqual([world.socket.sent, world.requests.length], [[], 1]);
});
