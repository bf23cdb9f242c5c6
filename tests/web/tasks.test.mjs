// Tasks without the document: their counts, their lists, their changes, and who is offered for one.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { Conversation } from "../../web/state/conversation.js";
import { people } from "../../web/state/people.js";
import { RoomList } from "../../web/state/room-list.js";
import { Store } from "../../web/state/store.js";
import { candidates } from "../../web/tasks/candidates.js";
import { assigning, removing, send } from "../../web/tasks/changes.js";
import { followCounts } from "../../web/tasks/counts.js";
import { Listing } from "../../web/tasks/listing.js";
import { ID, World } from "./fakes.mjs";

const HELLO = { Hello: { Epoch: 1, Since: 0 } };
const row = (id, RoomName = "ops") => ({ RoomName, Post: { ...ID(id), Task: { State: "open" } } });

// An account's page, whose stream has said Hello.
function page({ mock }) {
  mock.timers.enable({ apis: ["setTimeout"] });
  const [world, store] = [new World(), new Store()];
  const chat = new RaftChat({ nodes: "http://a:1", io: world.io });
  const app = { store, chat, session: { conversation: new Conversation(store, chat, {}) } };
  const mine = followCounts(app);
  chat.on("state", (state) => store.setConnection(state, false));
  store.setAccount({ ID: 1, User: "ada" });
  chat.start();
  world.socket.opens();
  world.socket.says(HELLO);
  const pass = async (ms) => {
    await world.settle();
    mock.timers.tick(ms);
    await world.settle();
  };
  return { app, world, store, mine, pass };
}

// A list of the account's tasks, whose requests the test answers.
function listed(context) {
  const shown = page(context);
  const asked = [];
  const listing = new Listing(shown.app, undefined, (query) => new Promise((resolve, reject) => asked.push({ ...query, resolve, reject })), () => {});
  const answer = (results, next = null) => {
    asked.at(-1).resolve({ results, next });
    return shown.pass(300);
  };
  return { ...shown, asked, listing, answer, ids: () => listing.rows.map(({ Post }) => Post.ID) };
}

test("a slow room list does not replace the count that the stream has told, until the stream breaks", (context) => {
  const { app, world, store } = page(context);
  const list = new RoomList(store, app.chat, { unread: { listed() {} } });
  const countAfterList = (OpenTasks) => {
    list.note({ Name: "ops", FirstID: 1, LastID: 1, OpenTasks }, 1);
    return store.rooms.get("ops").openTasks;
  };
  assert.equal(countAfterList(2), 2);
  world.socket.says({ RoomName: "ops", OpenTasks: 3 });
  assert.equal(countAfterList(2), 3);
  world.socket.breaks();
  assert.equal(countAfterList(undefined), 0);
});

test("the account's counts end with its login", (context) => {
  const { world, store, mine } = page(context);
  world.socket.says({ MyTasks: { ForMe: 2, Waiting: 1 } });
  assert.deepEqual(mine, { ForMe: 2, Waiting: 1 });
  store.setAccount(null);
  assert.deepEqual(mine, { ForMe: 0, Waiting: 0 });
});

test("a late answer brings back no deleted message, removed task or lost room", async (context) => {
  const { store, answer, ids } = listed(context);
  store.changed("amended", { room: "ops", id: 4, message: null });
  store.changed("amended", { room: "ops", id: 3, message: ID(3) });
  store.changed("lost", "secret");
  await answer([row(4), row(3), row(2, "secret"), row(1)]);
  assert.deepEqual(ids(), [1]);
});

test("a burst of changes costs one more reading, and a room's changes none", async (context) => {
  const { world, asked, answer } = listed(context);
  for (let n = 0; n < 20; n++) world.socket.says({ MyTasks: { ForMe: n, Waiting: 0 } });
  await answer([]);
  await answer([]);
  world.socket.says({ RoomName: "ops", OpenTasks: 3 });
  assert.equal(asked.length, 2);
});

test("a list is read again if the stream has left out one of its rooms", async (context) => {
  const { world, asked, answer } = listed(context);
  await answer([row(1, "far")]);
  world.socket.says({ Missed: { Rooms: ["other"], AsOf: 5 } });
  assert.equal(asked.length, 1);
  world.socket.says({ Missed: { Rooms: ["far"], AsOf: 5 } });
  assert.equal(asked.length, 2);
});

test("a reconnect reads all the pages that are shown", async (context) => {
  const { world, asked, listing, answer, ids } = listed(context);
  await answer([row(9)], 9);
  listing.more();
  await answer([row(9)], 9);
  await answer([row(5)], 5);
  world.socket.says(HELLO);
  await answer([row(8)], 8);
  await answer([row(4)], 4);
  assert.deepEqual(asked.map(({ before }) => before), [null, null, 9, null, 8]);
  assert.deepEqual([ids(), listing.hasMore], [[8, 4], true]);
});

test("a list outlasts an outage, and is emptied by a refusal", async (context) => {
  const { asked, listing, answer, ids, pass } = listed(context);
  await answer([row(1)]);
  listing.refresh();
  asked.at(-1).reject({ code: "no_leader", passing: true });
  await pass(2000);
  assert.deepEqual([ids(), asked.length], [[1], 3]);
  asked.at(-1).reject({ code: "room_not_found" });
  await pass(2000);
  assert.deepEqual([ids(), asked.length], [[], 3]);
  assert.match(listing.problem, /do not have access/);
});

test("a change is repeated through a failover, and names whoever was quicker", async (context) => {
  const { app, world, pass } = page(context);
  const sent = send(app, "ops", 7, assigning({ State: "open" }, "ada", "ada").to);
  await world.settle();
  world.request.answer(503, { code: "no_leader" });
  await pass(700);
  world.request.answer(409, { code: "task_taken", values: { assignee: "bob" } });
  assert.deepEqual(await sent, { error: "", holder: "bob" });
  assert.deepEqual(world.requests.map(({ body }) => body), Array(2).fill('{"Assignee":"ada"}'));
});

test("Undo brings back a removed task without an assignee who has left, and says so", async (context) => {
  const { app, world } = page(context);
  const sent = send(app, "ops", 7, removing({ State: "open", Assignee: "bob" }).back);
  await world.settle();
  world.request.answer(409, { code: "assignee_unfit" });
  await world.settle();
  await world.settle();
  assert.equal(world.request.body, '{"State":"open"}');
  world.request.answer(200, { State: "open" });
  assert.notEqual((await sent).error, "");
});

test("Undo restores the assignee, and replaces only the one that the user chose", () => {
  const task = { State: "done", Assignee: "bob" };
  const { to, back } = assigning(task, "eve", "ada");
  assert.deepEqual([to, back], [{ assignee: "eve", replaces: "bob" }, { assignee: "bob", replaces: "eve" }]);
  assert.deepEqual(assigning({ State: "open" }, "ada", "ada").back, { assignee: null, replaces: "ada" });
  assert.deepEqual(removing(task).back, { state: "done", assignee: "bob" });
});

test("only a room's active members are offered, and bots and external people only by name", () => {
  const kinds = { ada: {}, bob: {}, bot: { Bot: true }, client: { Role: "external" }, gone: { Disabled: true }, zoe: {} };
  people.replace(Object.entries(kinds).map(([User, kind], n) => ({ ID: n + 1, User, Role: "member", ...kind })));
  assert.deepEqual(candidates("", ["zoe", "gone"], null), ["zoe", "ada", "bob"]);
  assert.deepEqual(candidates("bo", [], null), ["bob", "bot"]);
  assert.deepEqual(candidates("", ["zoe", "ada"], ["zoe", "client", "gone"]), ["zoe", "client"]);
  assert.deepEqual(candidates("bo", [], ["zoe"]), []);
});
