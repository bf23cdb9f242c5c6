// A page that was loaded again since the login: its own node alone gets the cookie, the others are shown a token of it.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { World } from "./fakes.mjs";

const A = "http://a:1/";
const B = "http://b:2/";
const ADA = { ID: 7, User: "ada", Role: "member", Session: { ID: 8 } };
const MINUTE = 60_000;

// The page's own node is A; it knows of B once it is told. Answers of `answers` (path → status and value) come by themselves.
async function page(answers = {}) {
  const world = new World();
  const asked = []; // by those alone: [method, host and path, token]
  const given = { "a:1/me": [200, ADA], "a:1/me/page-token": [200, { Token: "rct_p" }], "b:2/me": [200, ADA], ...answers };
  const { fetch } = world.io;
  world.io.fetch = (url, options) => {
    const name = url.host + url.pathname;
    const answered = fetch(url, options);
    asked.push([options.method ?? "GET", name, options.headers.Authorization?.replace("Bearer ", "") ?? ""]);
    if (given[name] === "down") world.request.fail();
    else if (given[name]) world.request.answer(...given[name]);
    return answered;
  };
  const chat = new RaftChat({ nodes: [A], io: world.io, home: A });
  const told = [];
  chat.on("account", (account, problem) => told.push([account?.User ?? null, problem?.code ?? ""]));
  chat.identify();
  await world.settle();
  chat.start();
  world.socket.opens();
  world.socket.says({ Heartbeat: 1 });
  chat.addNodes([A, B]);
  await world.settle();
  const count = (name) => asked.filter(([, path]) => path === name).length;
  return { world, chat, told, asked, given, count };
}

async function homeDies({ world, given }) {
  for (const name of Object.keys(given)) if (name.startsWith("a:1")) given[name] = "down";
  world.socket.breaks();
  await world.pass(300);
}

test("when its node dies, somebody who had loaded the page again is who he is at the next one, at once", async () => {
  const { world, chat, told, given, asked } = await page();
  await homeDies({ world, given });
  assert.equal(world.socket.url.host, "b:2");
  world.socket.opens();
  assert.deepEqual(world.socket.sent, [{ Token: "rct_p" }]);
  chat.send({ room: "r", text: "t" });
  await world.settle();
  assert.deepEqual(asked.at(-1), ["POST", "b:2/rooms/r", "rct_p"]);
  await chat.identify();
  assert.deepEqual([chat.account, told], [ADA, [["ada", ""]]]);
  assert.equal(chat.token, null, "it is no token to keep");
});

// So many minutes, in which the stream is alive.
async function pass(world, minutes) {
  for (let n = 0; n < minutes * 2; n++) {
    world.socket.says({ Heartbeat: 1 });
    await world.pass(MINUTE / 2);
  }
}

test("it goes back to its own node, where it can have another one", async () => {
  const { world, chat, told, given } = await page();
  await homeDies({ world, given });
  world.socket.opens();
  await pass(world, 40);
  assert.equal(world.socket.url.host, "b:2");
  Object.assign(given, { "a:1/me": [200, ADA], "a:1/me/page-token": [200, { Token: "rct_q" }] });
  for (let n = 0; world.socket.url.host === "b:2"; n++) {
    world.socket.says({ Heartbeat: 1 });
    await world.pass(5_000);
    assert.ok(n < 12, "it goes back");
  }
  world.socket.opens();
  assert.deepEqual([world.socket.sent, told], [[], [["ada", ""]]]);
  await pass(world, 2);
  await homeDies({ world, given });
  world.socket.opens();
  assert.deepEqual([chat.account, world.socket.sent], [ADA, [{ Token: "rct_q" }]]);
});

test("it is asked for again long before it ends, and for nobody else", async () => {
  const { world, chat, given, count } = await page();
  assert.equal(count("a:1/me/page-token"), 1);
  await pass(world, 125);
  assert.equal(count("a:1/me/page-token"), 5);
  given["a:1/logout"] = [204, null];
  await chat.logout();
  world.socket.opens();
  await pass(world, 65);
  assert.equal(count("a:1/me/page-token"), 5);
  await homeDies({ world, given });
  world.socket.opens();
  assert.deepEqual(world.socket.sent, []);
});

test("whoever logs in shows that token, and who has no other node asks for none", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: [A], io: world.io, home: A });
  const asked = chat.identify();
  await world.settle();
  world.request.answer(200, ADA);
  await asked;
  assert.equal(world.requests.length, 1);
  const login = chat.login({ user: "ada", password: "secret words" });
  await world.settle();
  world.request.answer(200, { ...ADA, Token: "rct_x" });
  await login;
  chat.addNodes([B]);
  await world.settle();
  assert.equal(world.requests.length, 2);
});

test("another password ends it, and the page has another one at once", async () => {
  const { world, chat, given, count } = await page({ "a:1/me/password": [204, null] });
  given["a:1/me/page-token"] = [200, { Token: "rct_q" }];
  await chat.changePassword({ password: "old words", newPassword: "new words" });
  await world.settle();
  assert.equal(count("a:1/me/page-token"), 2);
  await homeDies({ world, given });
  world.socket.opens();
  assert.deepEqual(world.socket.sent, [{ Token: "rct_q" }]);
});

test("logging out elsewhere sends the page token, which ends its login", async () => {
  const { world, chat, given, asked } = await page({ "b:2/logout": [204, null] });
  await homeDies({ world, given });
  world.socket.opens();
  // There it is a login of its own.
  given["b:2/me"] = [200, { ...ADA, Session: { ID: 99 } }];
  await chat.identify();
  // The own node is asked for another one all the while.
  await pass(world, 40);
  asked.length = 0;
  await chat.logout();
  assert.deepEqual(asked[0], ["POST", "b:2/logout", "rct_p"]);
  assert.equal(chat.account, null);
});

test("if the page's own node gives no page token, the page waits for that node", async () => {
  const { world, chat, given } = await page({ "a:1/me/page-token": [404, { code: "not_found" }] });
  await homeDies({ world, given });
  assert.equal(world.socket.url.host, "a:1");
  assert.deepEqual(chat.account, ADA);
});
