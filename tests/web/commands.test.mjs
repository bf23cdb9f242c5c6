// Slash commands and ephemeral messages without the document.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { layOut } from "../../web/room/layout.js";
import { Commands } from "../../web/state/commands.js";
import { people } from "../../web/state/people.js";
import { Store } from "../../web/state/store.js";
import { takeTrigger } from "../../web/state/triggers.js";

const OPS = { room: "ops", thread: 0 };
const ADA = { ID: 1, User: "ada" };

function page() {
  people.replace([ADA, { ID: 2, User: "robot", Bot: true }]);
  const store = new Store();
  store.setAccount(ADA);
  const chat = {
    position: 7,
    lists: 0,
    offered: [{ Command: "/deploy", Bot: "robot" }],
    /** @type {object[]} */
    calls: [],
    say: (/** @type {object} */ said) => void said,
    withdraw: (/** @type {string} */ id) => void id,
    onFrame: (flag, name, listener) => (chat[name === "Ephemeral" ? "say" : "withdraw"] = (said) => listener({ [name]: said })),
    commands: async () => {
      chat.lists += 1;
      return chat.offered;
    },
    runCommand: async (/** @type {object} */ call) => void chat.calls.push(call),
  };
  return { store, chat, commands: new Commands(store, chat) };
}

test("typing a command asks for the list once, and sends the text to its bot", async () => {
  const { chat, commands } = page();
  assert.deepEqual(await commands.beginning("ops", "/D"), chat.offered);
  assert.deepEqual(await commands.beginning("ops", "/x"), []);
  assert.equal(await commands.run({ ...OPS, thread: 5 }, "/Deploy  web\nnow "), true);
  const [{ trigger }] = chat.calls;
  assert.deepEqual([chat.lists, chat.calls], [1, [{ room: "ops", command: "/deploy", text: "web\nnow", thread: 5, trigger }]]);
  assert.deepEqual([takeTrigger(trigger), takeTrigger(trigger), takeTrigger("other")], [true, false, false]);
  assert.deepEqual(commands.ephemerals.map(({ to }) => to), ["robot"]);
});

test("a path, and any text in a team without bots, is posted without a request", () => {
  const { commands } = page();
  assert.deepEqual(["/etc/hosts", "/ a", " /deploy", "/deploy"].map((text) => commands.mayBeCall(text)), [
    false, false, false, true,
  ]);
  people.replace([ADA]);
  assert.equal(commands.mayBeCall("/deploy"), false);
});

test("a text is posted only after a fresh list lacks its command", async () => {
  const { chat, commands } = page();
  assert.equal(await commands.run(OPS, "/roll"), false);
  chat.offered = [{ Command: "/roll", Bot: "robot" }];
  assert.equal(await commands.run(OPS, "/roll"), true);
  chat.commands = () => Promise.reject(new Error("offline"));
  await assert.rejects(commands.run(OPS, "/secret 1234"), /offline/);
});

test("the client takes a 202 without a body as success", async () => {
  const io = { fetch: async () => new Response(null, { status: 202 }) };
  const chat = new RaftChat({ nodes: "http://a:1", io });
  assert.equal(await chat.runCommand({ room: "ops", command: "/deploy" }), null);
});

test("a bot replaces and withdraws its newest message of an ID, and no other bot's", () => {
  const { chat, commands } = page();
  const say = (Text, more) => chat.say({ RoomName: "ops", User: "robot", ID: "a", Text, ...more });
  for (const text of ["one", "two"]) say(text);
  say("three", { Replaces: true });
  say("four", { Replaces: true, User: "other" });
  assert.deepEqual(commands.ephemerals.map(({ text }) => text), ["one", "three", "four"]);
  chat.withdraw("a");
  assert.equal(commands.ephemerals.length, 2);
  say("with buttons", { ID: "b-1" });
  say("five", { ID: "b", Replaces: true });
  assert.deepEqual(commands.ephemerals.slice(2).map(({ text }) => text), ["five"]);
});

test("a refused call leaves no row", async () => {
  const { chat, commands } = page();
  chat.runCommand = () => Promise.reject(new Error("refused"));
  await assert.rejects(commands.run(OPS, "/deploy"), /refused/);
  assert.deepEqual(commands.ephemerals, []);
});

test("ephemeral messages are bounded, and end with the login", () => {
  const { store, chat, commands } = page();
  for (let n = 0; n < 60; n++) chat.say({ RoomName: "ops", User: "robot", Text: `${n}` });
  assert.deepEqual([commands.ephemerals.length, commands.ephemerals.at(-1)?.text], [50, "59"]);
  store.setAccount({ ID: 3, User: "ben" });
  assert.deepEqual(commands.ephemerals, []);
});

test("an ephemeral message stands where it arrived, in its own room or thread", () => {
  const { chat, commands } = page();
  for (const place of [{}, { Thread: 5 }, { RoomName: "other" }]) {
    chat.say({ RoomName: "ops", User: "robot", Text: "psst", ...place });
  }
  const now = new Date();
  const keys = (/** @type {number[]} */ ids, more = {}, thread = 0) => {
    const messages = ids.map((ID) => ({ ID, User: "robot", PostedAt: now.toISOString() }));
    const timeline = /** @type {any} */ ({ ...OPS, thread, window: { messages, ...more }, divider: null, marks: [] });
    const days = layOut(timeline, [], now, commands.ephemerals);
    return days.flatMap(({ rows }) => rows.map((/** @type {{ key: string }} */ { key }) => key)).join(" ");
  };
  assert.equal(keys([5, 7, 9]), "m5 m7 e1 m9");
  assert.equal(keys([6], {}, 5), "m6 e2");
  assert.equal(keys([3], { hasNewer: true }), "m3");
  assert.equal(keys([20], { hasOlder: true }), "m20");
});
