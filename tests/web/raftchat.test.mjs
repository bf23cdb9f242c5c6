// The client: what it posts, once, and what it reads. Everything here runs in simulated time.

import assert from "node:assert/strict";
import { test } from "node:test";

import { MemoryOutbox, Problem, RaftChat } from "../../web/raftchat.js";
import { retryAfter } from "../../web/raftchat-request.js";
import { ID, World } from "./fakes.mjs";

const client = (world, options = {}) => ({ chat: new RaftChat({ nodes: ["http://a:1/", "http://b:2/"], io: world.io, ...options }) });

test("after stop there is no connection, no timer and no attempt", async () => {
  const world = new World();
  const { chat } = client(world);
  chat.start();
  world.socket.opens();
  chat.send({ room: "r", user: "u", text: "t" });
  await world.settle();
  chat.stop();
  assert.ok(world.socket.closed);
  world.request.fail();
  await world.settle();
  await world.pass(100_000);
  assert.deepEqual([world.sockets.length, world.requests.length, world.timers.size], [1, 1, 0]);
});

test("a post is tried under one key until a node says how it ended, and the next one waits for it", async () => {
  const world = new World();
  const { chat } = client(world);
  const heard = [];
  chat.on("outbox", ({ text, state }) => heard.push(`${text} ${state}`));
  chat.start();
  world.socket.opens();
  chat.send({ room: "a/b", user: "ada", text: "one" });
  chat.send({ room: "r", user: "ada", text: "two" });
  await world.settle();
  assert.equal(world.requests.length, 1);
  assert.equal(world.request.url.href, "http://a:1/rooms/a%2Fb");
  assert.deepEqual(JSON.parse(world.request.body), { Message: "one", User: "ada" });
  world.request.answer(503, { code: "outcome_unknown", detail: "?", retryable: false });
  await world.settle();
  await world.pass(300);
  world.request.fail();
  await world.settle();
  await world.pass(600);
  assert.deepEqual(world.requests.map(({ headers }) => headers["Idempotency-Key"]), ["key-1", "key-1", "key-1"]);
  world.request.answer(201, { ID: 4, PostedAt: "x" });
  await world.settle();
  assert.equal(world.request.headers["Idempotency-Key"], "key-2");
  world.request.answer(201, { ID: 6, PostedAt: "x" });
  await world.settle();
  assert.deepEqual(chat.entries, []);
  assert.deepEqual(heard.filter((line) => line.endsWith("sent")), ["one sent", "two sent"]);
});

test("a listener that throws neither has a posted message fail nor holds up the next one, and its error is thrown", async () => {
  const world = new World();
  const outbox = new MemoryOutbox();
  const { chat } = client(world, { outbox });
  chat.on("outbox", ({ state }) => {
    if (state === "sent") throw new Error("a page's fault");
  });
  chat.start();
  chat.send({ room: "r", user: "u", text: "one" });
  chat.send({ room: "r", user: "u", text: "two" });
  await world.settle();
  world.request.answer(201, { ID: 1 });
  await world.settle();
  assert.deepEqual([chat.entries, outbox.load()].map((all) => all.map(({ text, state }) => [text, state])), Array(2).fill([["two", "sending"]]));
  assert.deepEqual(world.requests.map(({ headers }) => headers["Idempotency-Key"]), ["key-1", "key-2"]);
  await assert.rejects(world.pass(0), /a page's fault/);
});

test("what every node would refuse fails, does not hold up the others, and can be tried again or discarded", async () => {
  const world = new World();
  const outbox = new MemoryOutbox();
  const { chat } = client(world, { outbox });
  chat.start();
  const entry = chat.send({ room: "r", user: "", text: "one" });
  await world.settle();
  world.request.answer(422, { code: "user_empty", detail: "The user is empty.", retryable: false });
  await world.settle();
  assert.deepEqual([entry.state, entry.problem.code], ["failed", "user_empty"]);
  chat.send({ room: "r", user: "u", text: "two" });
  await world.settle();
  world.request.answer(201, { ID: 1 });
  await world.settle();
  assert.deepEqual(outbox.load().map(({ key, state }) => [key, state]), [["key-1", "failed"]]);
  chat.retry("key-1");
  await world.settle();
  assert.equal(world.request.headers["Idempotency-Key"], "key-1");
  world.request.answer(409, { code: "x", detail: "x", retryable: false });
  await world.settle();
  chat.discard("key-1");
  assert.deepEqual([chat.entries, outbox.load()], [[], []]);
});

test("what waits for its next attempt can be discarded, and what is behind it goes at once", async () => {
  const world = new World();
  const outbox = new MemoryOutbox();
  const { chat } = client(world, { outbox });
  const heard = [];
  chat.on("outbox", ({ text, state }) => heard.push(`${text} ${state}`));
  chat.start();
  const [one, two, three] = ["one", "two", "three"].map((text) => chat.send({ room: "r", user: "u", text }));
  await world.settle();
  world.request.answer(503, { code: "no_leader", detail: "x", retryable: true });
  await world.settle();
  assert.equal(one.unsure, false, "the node says that it was not posted");
  chat.discard(one.key);
  await world.settle();
  assert.equal(world.request.headers["Idempotency-Key"], two.key);
  world.request.answer(504, null);
  await world.settle();
  assert.equal(two.unsure, true);
  await world.pass(600);
  world.request.answer(503, { code: "no_leader", detail: "x", retryable: true });
  await world.settle();
  assert.equal(two.unsure, true, "that is said of the last attempt only");
  await world.pass(1200);
  // It is under way, and gets through all the same.
  chat.discard(two.key);
  world.request.answer(201, { ID: 1 });
  await world.settle();
  assert.equal(world.request.headers["Idempotency-Key"], three.key);
  world.request.answer(201, { ID: 2 });
  await world.settle();
  assert.deepEqual(heard.filter((line) => !line.endsWith("sending")), ["one discarded", "two discarded", "three sent"]);
  assert.deepEqual([chat.entries, outbox.load()], [[], []]);
});

test("a message that every node fails at holds up its own room only, and the stream goes round no more for it", async () => {
  const world = new World();
  const { chat } = client(world);
  chat.start();
  world.socket.opens();
  const posted = [];
  const answer = async () => {
    while (world.requests.length) {
      const request = world.requests.shift();
      const text = JSON.parse(request.body).Message;
      if (text !== "bad") posted.push(text);
      request.answer(...(text === "bad" ? [500, { code: "internal_error", detail: "x" }] : [201, { ID: posted.length }]));
      await world.settle();
    }
  };
  for (const [room, text] of [["a", "bad"], ["a", "behind it"], ["b", "one"], ["b", "two"]]) chat.send({ room, user: "u", text });
  await world.settle();
  const spend = async (seconds) => {
    for (let n = 0; n < seconds * 10; n++) {
      await answer();
      world.socket.opens();
      world.socket.says({ Heartbeat: 1 });
      await world.pass(100);
    }
  };
  await spend(10);
  assert.deepEqual(posted, ["one", "two"]);
  await spend(60);
  const sockets = world.sockets.length;
  await spend(60);
  assert.equal(world.sockets.length, sockets);
  // Nor does anything new wait until it is tried again.
  chat.send({ room: "c", user: "u", text: "three" });
  await world.settle();
  await answer();
  assert.deepEqual(posted, ["one", "two", "three"]);
  chat.discard("key-1");
  await world.settle();
  await answer();
  assert.deepEqual(posted.slice(3), ["behind it"]);
});

test("what an earlier page left is sent, unless nodes may have forgotten its key", async () => {
  const world = new World();
  world.time = 30 * 3600_000;
  const outbox = new MemoryOutbox();
  const left = { room: "r", user: "u", state: "sending", problem: null };
  outbox.save({ ...left, key: "old", text: "old", at: 0 });
  outbox.save({ ...left, key: "new", text: "new", at: world.time - 1000 });
  const { chat } = client(world, { outbox });
  assert.deepEqual(chat.entries.map(({ key, state }) => [key, state]), [["old", "failed"], ["new", "sending"]]);
  assert.ok(chat.entries.every(({ unsure }) => unsure), "that page may have posted them");
  chat.start();
  await world.settle();
  assert.equal(world.request.headers["Idempotency-Key"], "new");
  world.request.answer(201, { ID: 1 });
  await world.settle();
  chat.retry("old");
  await world.settle();
  assert.equal(world.request.headers["Idempotency-Key"], "key-1", "as a new one: it is not known whether the first was posted");
  assert.equal(JSON.parse(world.request.body).Message, "old");
  assert.deepEqual(chat.entries.map(({ key }) => key), ["key-1"], "and in the place of the first");
  assert.deepEqual(outbox.load().map(({ key }) => key), ["key-1"]);
});

test("a post whose answer breaks off within its body is tried again under its key", async () => {
  // As a page that is loaded again does to what is under way: it was told as failed for good, though it was posted.
  const world = new World();
  const { chat } = client(world);
  chat.start();
  world.socket.opens();
  chat.send({ room: "r", user: "u", text: "t" });
  await world.settle();
  world.request.breakOff(201);
  await world.settle();
  assert.deepEqual(chat.entries.map(({ state }) => state), ["sending"]);
  await world.pass(300);
  assert.deepEqual(world.requests.map(({ headers }) => headers["Idempotency-Key"]), ["key-1", "key-1"]);
  world.request.answer(201, { ID: 4, PostedAt: "x" });
  await world.settle();
  assert.deepEqual(chat.entries, []);
});

test("a post that nodes may have forgotten meanwhile is not tried again under its key", async () => {
  const world = new World();
  const outbox = new MemoryOutbox();
  let slept = 0;
  world.io.now = () => world.time + slept;
  const { chat } = client(world, { outbox });
  chat.start();
  world.socket.opens();
  const entry = chat.send({ room: "r", user: "u", text: "before the night" });
  await world.settle();
  world.request.fail();
  await world.settle();
  slept = 24 * 3600_000;
  await world.pass(3_000);
  assert.equal(world.requests.length, 1, "it may have been posted");
  assert.equal(entry.state, "failed");
  assert.deepEqual(outbox.load().map(({ key, state }) => [key, state]), [["key-1", "failed"]]);
});

test("a 429 is waited out as long as it says", async () => {
  const world = new World();
  const { chat } = client(world);
  chat.start();
  world.socket.opens();
  chat.send({ room: "r", user: "u", text: "t" });
  await world.settle();
  world.request.answer(429, { code: "x", detail: "x", retryable: true }, { "Retry-After": "7" });
  await world.settle();
  await world.pass(6_999);
  assert.equal(world.requests.length, 1);
  await world.pass(1);
  assert.equal(world.requests.length, 2);
});

test("Retry-After has seconds or a date, and what cannot be read is as if it was not there", () => {
  const Date = "Sun, 06 Nov 1994 08:49:37 GMT";
  const wait = (said, others = { Date }) => retryAfter(new Headers({ "Retry-After": said, ...others }));
  for (const said of ["7", "Sun, 06 Nov 1994 08:49:44 GMT", "Sunday, 06-Nov-94 08:49:44 GMT", "Sun Nov  6 08:49:44 1994"]) {
    assert.equal(wait(said), 7, said);
  }
  for (const said of ["", "soon", "-7", "7.5", "2099-01-01", "0x10", "Infinity", "Sun, 06 Nov 1994 08:49:30 GMT", "Sun, never 00:00:00"]) {
    assert.equal(wait(said), 0, said);
  }
  // A timer for longer than 25 days would end at once.
  for (const said of ["9".repeat(400), "99999999", "Fri, 31 Dec 9999 23:59:59 GMT"]) assert.equal(wait(said), 3600, said);
  const soon = wait(new globalThis.Date(globalThis.Date.now() + 100_000).toUTCString(), {});
  assert.ok(soon > 90 && soon <= 100, soon);
  assert.equal(retryAfter(new Headers()), 0);
});

test("a post goes where the stream is", async () => {
  const world = new World();
  const { chat } = client(world);
  chat.start();
  world.socket.breaks();
  await world.pass(300);
  world.socket.opens();
  const entry = chat.send({ room: "r", user: "u", text: "t" });
  await world.settle();
  assert.equal(world.request.url.href, "http://b:2/rooms/r");
  world.socket.breaks();
  world.request.fail();
  await world.settle();
  await world.pass(600);
  assert.equal(world.request.url.href, "http://a:1/rooms/r");
  assert.equal(world.request.headers["Idempotency-Key"], "key-1");
  world.request.answer(201, { ID: 8 });
  await world.settle();
  assert.deepEqual([entry.state, entry.ID], ["sent", 8]);
});

test("a node that answers but cannot have anything committed is left for another", async () => {
  const world = new World();
  const { chat } = client(world);
  chat.start();
  world.socket.opens();
  chat.send({ room: "r", user: "u", text: "t" });
  await world.settle();
  const post = () => world.requests.findLast(({ method }) => method === "POST");
  for (let n = 0; n < 4; n++) {
    assert.equal(post().url.host, "a:1");
    post().answer(503, { code: "no_leader", detail: "x", retryable: true });
    await world.settle();
    await world.pass(5_000);
  }
  assert.equal(post().url.host, "b:2");
});

test("pages and lists are read with their links", async () => {
  const world = new World();
  const { chat } = client(world);
  const page = chat.messages("ä", { before: 9 }, 10);
  await world.settle();
  assert.equal(world.request.url.href, "http://a:1/rooms/%C3%A4?limit=10&before=9");
  world.request.answer(200, [ID(1)], { Link: '</x>; rel="prev"', "X-Raft-Index": "12" });
  assert.deepEqual(await page, { messages: [ID(1)], hasOlder: true, hasNewer: false, index: 12 });
  const refused = chat.rooms({ prefix: "x" });
  await world.settle();
  for (const host of ["a:1", "b:2"]) {
    assert.equal(world.request.url.host, host);
    world.request.answer(502, null);
    await Promise.race([refused.catch(() => {}), world.settle()]);
  }
  await assert.rejects(refused, (problem) => problem instanceof Problem && problem.status === 502 && problem.passing);
});
