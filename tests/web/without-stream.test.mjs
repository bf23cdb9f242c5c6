// A program's calls before `start`: failover, and a `send` that is awaited.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { World } from "./fakes.mjs";

function client() {
  const world = new World();
  return { world, chat: new RaftChat({ nodes: ["http://a:1", "http://b:2"], io: world.io }) };
}

const outcome = (promise) => Promise.resolve(promise).catch((problem) => problem);
const hosts = (world) => world.requests.map(({ url }) => url.host);

test("a change that may have arrived is not repeated, but the next call goes to another node", async () => {
  const { world, chat } = client();
  const made = outcome(chat.createToken());
  world.request.fail();
  assert.equal((await made).status, 0);
  chat.me();
  assert.deepEqual(hosts(world), ["a:1", "b:2"]);
});

test("a post is repeated under its key, and its problem is that of the attempt that may have posted it", async () => {
  const { world, chat } = client();
  const posted = outcome(chat.post({ room: "r", text: "t" }));
  world.request.answer(503, { code: "outcome_unknown", retryable: true });
  await world.settle();
  world.request.answer(503, { code: "no_leader", retryable: true });
  const { code, key } = await posted;
  assert.deepEqual([code, hosts(world)], ["outcome_unknown", ["a:1", "b:2"]]);
  assert.deepEqual(world.requests.map(({ headers }) => headers["Idempotency-Key"]), [key, key]);
});

test("an awaited send posts what was queued before it first, and leaves no timer", async () => {
  const { world, chat } = client();
  chat.send({ room: "r", text: "one" });
  await world.settle();
  assert.equal(world.requests.length, 0);
  const sent = outcome(chat.send({ room: "r", text: "two" }));
  for (const ID of [1, 2]) {
    await world.settle();
    world.request.answer(201, { ID });
  }
  assert.deepEqual([(await sent).ID, (await sent).text, world.timers.size], [2, "two", 0]);
});

test("an awaited send waits for a minute of an outage, and start then goes on with it", async (t) => {
  const warned = t.mock.method(console, "warn", () => {});
  const world = new World();
  let isDown = true;
  const fetch = (...given) => (isDown ? Promise.reject(new TypeError("fetch failed")) : world.io.fetch(...given));
  const chat = new RaftChat({ nodes: "http://a:1", io: { ...world.io, fetch } });
  const sent = outcome(chat.send({ room: "r", text: "t" }));
  await world.settle();
  await world.pass(60_000);
  assert.deepEqual([(await sent).state, world.timers.size], ["sending", 0]);
  assert.match(warned.mock.calls[0].arguments[0], /The server cannot be reached/);
  isDown = false;
  chat.start();
  await world.settle();
  assert.equal(world.request.headers["Idempotency-Key"], "key-1");
});

test("an awaited send that is refused before the login is posted after start, and no listener hears of a failure", async (t) => {
  t.mock.method(console, "warn", () => {});
  const { world, chat } = client();
  const states = new Set();
  chat.on("outbox", ({ state }) => states.add(state));
  const sent = outcome(chat.send({ room: "r", text: "t" }));
  await world.settle();
  world.request.answer(422, { code: "user_missing" });
  assert.equal((await sent).problem.code, "user_missing");
  const login = chat.login({ user: "ada", password: "p" });
  await world.settle();
  world.request.answer(200, { ID: 1, User: "ada", Token: "secret" });
  await login;
  chat.start();
  await world.settle();
  assert.deepEqual([world.request.url.pathname, world.request.headers.Authorization], ["/rooms/r", "Bearer secret"]);
  world.request.answer(201, { ID: 2 });
  await world.settle();
  assert.deepEqual([...states], ["sending", "sent"]);
});

test("after start, awaiting send does not wait for the post", async () => {
  const { chat } = client();
  chat.start();
  assert.equal((await chat.send({ room: "r", text: "t" })).state, "sending");
});

test("typing is a request, at most every few seconds", async () => {
  const { world, chat } = client();
  for (let keys = 0; keys < 3; keys++) chat.typing("r");
  await world.settle();
  assert.deepEqual(world.requests.map(({ method, url }) => `${method} ${url.pathname}`), ["POST /rooms/r/typing"]);
});
