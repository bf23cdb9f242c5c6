// The client leaves a silent node for one that answers, and the service worker stands in for a silent host.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";

import { RaftChat } from "../../web/raftchat.js";
import { World } from "./fakes.mjs";

const HOME = "https://chat.example.org/";
const NAMES = [1, 2].map((id) => `https://n${id}.chat.example.org`);
const ADA = { ID: 1, User: "ada", Session: { ID: 5 } };
const BEAT = { Heartbeat: 1 };

const asked = (world, part) => world.requests.filter(({ url }) => url.href.includes(part));
const place = (world) => world.socket.url.host.split(".")[0];

function streaming(options = {}) {
  const world = new World();
  const chat = new RaftChat({ nodes: [HOME], token: "t", io: world.io, ...options });
  chat.setNodeNames(NAMES);
  chat.start();
  world.socket.opens();
  world.socket.says({ Hello: { Epoch: 1, Since: 0, Heartbeat: 1 } });
  return { world, chat };
}

async function answer(world, part, status = 200, value = {}) {
  asked(world, part).at(-1).answer(status, value);
  await world.settle();
  await world.settle();
}

async function beats(world, seconds) {
  for (let second = 0; second < seconds; second++) {
    await world.pass(1000);
    world.socket.says(BEAT);
  }
}

test("names that the stream tells bring a heartbeat each second, and one that is gone is dropped", () => {
  const world = new World();
  const chat = new RaftChat({ nodes: [HOME], io: world.io });
  chat.start();
  world.socket.says({ Nodes: NAMES });
  assert.equal(world.socket.url.searchParams.get("heartbeat"), "1");
  world.socket.says({ Nodes: NAMES.slice(1) });
  assert.deepEqual([world.sockets.length, chat.nodes.map(String)], [2, [HOME, `${NAMES[1]}/`]]);
});

test("a page that shows the login sends the password once, to a node that has answered", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: [HOME], home: HOME, io: world.io });
  chat.setNodeNames(NAMES);
  chat.identify();
  chat.rooms().catch(() => {});
  for (const path of ["/me", "/rooms"]) await answer(world, path, 401, { code: "login_required" });
  chat.login({ user: "ada", password: "secret" });
  await world.pass(2000);
  assert.equal(asked(world, "/login").length, 0);
  await answer(world, "n2.chat.example.org/readyz");
  assert.deepEqual(asked(world, "/login").map(({ url }) => url.origin), [NAMES[1]]);
});

test("a silent node is left for the one that is ready, and a post that waits is repeated there", async () => {
  const { world, chat } = streaming();
  await beats(world, 5);
  await world.pass(1999);
  assert.equal(world.requests.length, 0);
  const entry = chat.send({ room: "r", text: "t" });
  await world.pass(1);
  await answer(world, "n2.chat.example.org/readyz");
  await world.pass(500);
  assert.equal(place(world), "n2");
  world.socket.opens();
  assert.deepEqual(asked(world, "rooms/r").map(({ headers }) => headers["Idempotency-Key"]), ["key-1", "key-1"]);
  await answer(world, "n2.chat.example.org/rooms/r", 201, { ID: 8 });
  assert.equal(entry.state, "sent");
});

test("on a slow link the stream gets as much time as the probe took", async () => {
  const { world } = streaming();
  await world.pass(5000);
  await answer(world, "n1.chat.example.org/readyz");
  await world.pass(2900);
  world.socket.says(BEAT);
  await beats(world, 5);
  assert.equal(world.sockets.length, 1);
});

test("nodes that are all slow to greet are given more time", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: [HOME], token: "t", io: world.io });
  chat.setNodeNames(NAMES);
  chat.start();
  for (let socket, age = 0; age < 30; age = socket === world.socket ? age + 1 : 0) {
    assert.ok(world.sockets.length <= 2);
    socket = world.socket;
    for (const probe of asked(world, "readyz")) probe.answer(200, {});
    await world.pass(100);
  }
});

test("a slow host's answer beats a refusal by a node that lacks the cookie", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: [HOME], home: HOME, io: world.io });
  chat.setNodeNames(NAMES);
  const account = chat.identify();
  await world.pass(2000);
  await answer(world, "n1.chat.example.org/readyz");
  for (const part of ["n1.chat.example.org/me/page", "n2.chat.example.org/me/page", "n1.chat.example.org/me"]) {
    await answer(world, part, 401, { code: "login_required" });
  }
  await world.pass(3000);
  await answer(world, "//chat.example.org/me", 200, ADA);
  assert.deepEqual([(await account).User, chat.node.href], ["ada", HOME]);
});

test("while no node has a leader, the client stays", async () => {
  const { world } = streaming();
  for (let second = 0; second < 8; second++) {
    await world.pass(1000);
    for (const probe of asked(world, "readyz")) probe.answer(503, { code: "not_ready" });
  }
  world.socket.says(BEAT);
  const probes = world.requests.length;
  await beats(world, 20);
  assert.deepEqual([world.sockets.length, world.requests.length, probes > 4], [1, probes, true]);
});

test("a request that is merely slow is not repeated while its node's stream is heard", async () => {
  const { world, chat } = streaming({ nodes: [NAMES[0]] });
  chat.search("q");
  await beats(world, 10);
  assert.equal(world.requests.length, 1);
});

test("under the shared name, a request may hang at another node than the stream's", async () => {
  const { world, chat } = streaming();
  const rooms = chat.rooms();
  await beats(world, 2);
  await answer(world, "n1.chat.example.org/readyz");
  await answer(world, "n1.chat.example.org/rooms", 200, ["r"]);
  assert.deepEqual([(await rooms).rooms, place(world)], [["r"], "n1"]);
});

test("a change without a key is never sent twice", async () => {
  const { world, chat } = streaming();
  chat.createRoom("r");
  await beats(world, 4);
  await answer(world, "n1.chat.example.org/readyz");
  await answer(world, "n1.chat.example.org/readyz");
  world.socket.opens();
  assert.deepEqual([place(world), asked(world, "rooms/r").length], ["n1", 1]);
});

test("a page without its host logs in by a node's cookie, and again when that token has expired", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: [HOME], home: HOME, io: world.io });
  chat.setNodeNames(NAMES);
  const account = chat.identify();
  await world.pass(2000);
  await answer(world, "n1.chat.example.org/readyz");
  await answer(world, "n1.chat.example.org/me/page-token", 401, { code: "login_required" });
  await answer(world, "n2.chat.example.org/me/page-token", 200, { Token: "first" });
  assert.equal(world.request.headers.Authorization, "Bearer first");
  await answer(world, "n1.chat.example.org/me", 200, ADA);
  assert.equal((await account).User, "ada");
  await answer(world, "page-token", 200, { Token: "first" });
  const rooms = chat.myRooms();
  await world.settle();
  await answer(world, "me/rooms", 401, { code: "token_invalid" });
  await answer(world, "page-token", 200, { Token: "second" });
  assert.equal(world.request.headers.Authorization, "Bearer second");
  await answer(world, "me/rooms", 200, []);
  assert.deepEqual([(await rooms).rooms, chat.account.User], [[], "ada"]);
});

const [OLD, NEW, LAZY] = ["main.0000000000000001.js", "main.0000000000000002.js", "inbox.0000000000000003.js"];
const pageOf = (script) => `<meta name="settings"><script src="web/assets/${script}">`;

// `network.page`: what the host answers with; null: nothing.
function serviceWorker() {
  const [listeners, stored, network] = [{}, new Map(), { page: new Response(pageOf(OLD)) }];
  const urlOf = (request) => request.url ?? request;
  const fetch = async (request) => {
    if (urlOf(request) !== HOME) return new Response(urlOf(request).endsWith(OLD) ? `import("./${LAZY}")` : "");
    return network.page?.clone() ?? new Promise(() => {});
  };
  const match = async (request) => stored.get(urlOf(request))?.clone();
  const put = async (url, response) => stored.set(url, response);
  const keys = async () => [...stored.keys()].map((url) => ({ url }));
  const cache = { match, put, keys, add: async (url) => put(url, await fetch(url)), delete: ({ url }) => stored.delete(url) };
  runInNewContext(readFileSync(new URL("../../web/service-worker.js", import.meta.url), "utf8"), {
    addEventListener: (name, listener) => (listeners[name] = listener),
    setTimeout: (call, delay, value) => network.page ?? setTimeout(call, 0, value),
    registration: { scope: HOME },
    caches: { match, open: async () => cache },
    fetch,
    Response,
  });
  const load = async (url, mode = "navigate") => {
    let [response, work] = [null, null];
    const [respondWith, waitUntil] = [(given) => (response = given), (given) => (work = given)];
    listeners.fetch({ request: { method: "GET", mode, url }, respondWith, waitUntil });
    const text = await (await response)?.text();
    if (network.page) await work;
    return text;
  };
  const keep = (data = "keep") => new Promise((waitUntil) => listeners.message({ data, waitUntil }));
  return { network, load, keep, names: () => [...stored.keys()].map((url) => url.split("/").pop()).sort() };
}

test("the worker answers with the kept page only if the host does not, and keeps the newest version", async () => {
  const { network, load, keep, names } = serviceWorker();
  await load(HOME);
  assert.deepEqual(names(), [], "no page has asked");
  await keep();
  assert.deepEqual(names(), ["", LAZY, OLD]);
  for (const page of [null, new Response("", { status: 503 })]) {
    network.page = page;
    assert.equal(await load(HOME), pageOf(OLD));
  }
  network.page = new Response(pageOf(NEW));
  assert.equal(await load(HOME), pageOf(NEW));
  assert.deepEqual(names(), ["", NEW]);
  assert.equal(await load(`${HOME}rooms/general`), undefined);
  assert.equal(await load(`${HOME}files/a/b.png`, "no-cors"), undefined);
});

test("for a single node the worker keeps only the first load, and an upgrade replaces it", async () => {
  const { network, load, keep, names } = serviceWorker();
  await keep("keep first load");
  await load(HOME);
  assert.deepEqual(names(), ["", OLD]);
  network.page = new Response(pageOf(NEW));
  assert.equal(await load(HOME), pageOf(NEW));
  network.page = null;
  assert.equal(await load(HOME), pageOf(NEW));
});
