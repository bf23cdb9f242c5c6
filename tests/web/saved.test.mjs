// Saved messages without the document: the marks of the open room, and a list that is read again.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { Conversation } from "../../web/state/conversation.js";
import { Finder, SAVED } from "../../web/state/finder.js";
import { Saved } from "../../web/state/saved.js";
import { Store } from "../../web/state/store.js";
import { World } from "./fakes.mjs";

const HELLO = { Hello: { Epoch: 1, Since: 0 } };
const frame = (ID, On, RoomName = "ops") => ({ Saved: { RoomName, ID, On } });

// An account's page in the room "ops", whose stream has said Hello.
function page() {
  const [world, store] = [new World(), new Store()];
  const chat = new RaftChat({ nodes: "http://a:1", saved: true, io: world.io });
  const saved = new Saved(store, chat, new Conversation(store, chat, {}));
  chat.on("state", (state) => store.setConnection(state, false));
  store.setAccount({ ID: 1, User: "ada" });
  store.setRoom("ops");
  chat.start();
  world.socket.opens();
  world.socket.says(HELLO);
  const answer = async (...given) => {
    await world.settle();
    world.request.answer(...given);
    await world.settle();
  };
  return { world, store, saved, answer, marked: () => [1, 2, 3].filter((id) => saved.has(id)) };
}

test("a change that arrives while the saved IDs are read is not lost", async () => {
  const { world, answer, marked } = page();
  assert.equal(world.socket.url.searchParams.get("saved"), "true");
  assert.deepEqual(world.requests.map(({ url }) => url.pathname), ["/me/saved/ops"]);
  for (const each of [frame(1, false), frame(3, true), frame(1, true, "hall")]) world.socket.says(each);
  await answer(200, [1, 2]);
  assert.deepEqual(marked(), [2, 3]);
});

test("the saved IDs are read again after a reconnect", async () => {
  const { world, answer, marked } = page();
  await answer(200, [1]);
  world.socket.says(HELLO);
  await answer(200, [2]);
  assert.deepEqual(marked(), [2]);
});

test("the next account does not get a late answer to the previous one", async () => {
  const { store, answer, marked } = page();
  store.setAccount({ ID: 2, User: "bob" });
  await answer(200, [1]);
  assert.deepEqual(marked(), []);
  await answer(200, [2]);
  assert.deepEqual(marked(), [2]);
});

test("a save shows without a frame, but does not undo a later change from another device", async () => {
  const { world, saved, answer, marked } = page();
  await answer(200, []);
  await Promise.all([saved.set("ops", 1, true), answer(204)]);
  const done = saved.set("ops", 2, true);
  for (const on of [true, false]) world.socket.says(frame(2, on));
  await Promise.all([done, answer(204)]);
  assert.deepEqual(marked(), [1]);
});

test("a save that is refused says why at once and marks nothing", async () => {
  const { saved, answer, marked } = page();
  await answer(200, []);
  const [why] = await Promise.all([saved.set("ops", 1, true), answer(404, { code: "message_not_found" })]);
  assert.match(why, /no longer exists/);
  assert.deepEqual(marked(), []);
});

test("a list that is read again keeps as many pages as were shown", async () => {
  const ids = Array.from({ length: 70 }, (_, n) => 70 - n);
  const saved = async ({ limit, before }) => {
    const results = ids.filter((id) => !before || id < before).slice(0, limit);
    return { results, next: results.at(-1) };
  };
  const finder = new Finder({ store: new Store(), chat: { saved } }, () => {});
  finder.ask(SAVED);
  await finder.finish();
  await finder.more();
  ids.unshift(71);
  await finder.refresh();
  await finder.more();
  assert.deepEqual(finder.results, ids.slice(0, 60));
});
