// What the browser keeps for pages of several clusters that are one origin, each below a path of its own.

import assert from "node:assert/strict";
import { registerHooks } from "node:module";
import { beforeEach, test } from "node:test";

const stored = {};
const hidden = { enumerable: false };
globalThis.localStorage = Object.defineProperties(stored, {
  length: { get: () => Object.keys(stored).length, ...hidden },
  key: { value: (n) => Object.keys(stored)[n], ...hidden },
  getItem: { value: (name) => stored[name] ?? null, ...hidden },
  setItem: { value: (name, text) => (stored[name] = text), ...hidden },
  removeItem: { value: (name) => delete stored[name], ...hidden },
});

// A module's query passes to its imports, so each load of a page has modules of its own.
registerHooks({
  resolve(specifier, context, next) {
    const found = next(specifier, context);
    return { ...found, url: found.url + new URL(context.parentURL).search };
  },
});

let loads = 0;

async function pageAt(pathname) {
  globalThis.location = { pathname };
  loads += 1;
  const modules = ["storage", "migration", "outbox"].map((name) => import(`../../web/state/${name}.js?${loads}`));
  const page = Object.assign({}, ...(await Promise.all(modules)));
  page.migrateStorage();
  return page;
}

beforeEach(() => Object.keys(stored).forEach((name) => delete stored[name]));

const LEFT = { key: "k1", room: "ops", user: "ada", text: "for one alone", at: Date.now(), state: "sending", tab: "t1", order: 1 };
const RELEASED = {
  "raft-chat.user": '"ada"',
  "raft-chat.owner": "7",
  "raft-chat.draft.ops": '"half a sen"',
  "raft-chat.outbox.k1": JSON.stringify(LEFT),
  "another.user": "x",
};

test("each keeps its own, and takes along copies of harmless settings alone", async () => {
  Object.assign(stored, RELEASED);
  const here = await pageAt("/here/");
  const there = await pageAt("/there/index.html");
  for (const page of [here, there]) {
    assert.deepEqual([page.read("user", ""), page.read("owner", 0), page.names("outbox."), page.names("draft.")], ["ada", 0, [], []]);
  }
  there.write("user", "bob");
  const root = await pageAt("/");
  assert.deepEqual([root.names("outbox."), root.read("draft.ops", "")], [["outbox.k1"], "half a sen"]);
  root.write("user", "cleo");
  assert.deepEqual([here.read("user", ""), there.read("user", ""), root.read("user", "")], ["ada", "bob", "cleo"]);
  assert.equal(stored[there.storedAs("user")], '"bob"');
  const reloaded = await pageAt("/here/");
  assert.deepEqual([reloaded.read("user", ""), stored["raft-chat.user"], stored["another.user"]], ["ada", '"cleo"', "x"]);
});

test("what a page at / has claimed is no other's", async () => {
  Object.assign(stored, RELEASED);
  const below = await pageAt("/below/");
  assert.deepEqual(below.unclaimed("outbox."), [LEFT]);
  const root = await pageAt("/");
  assert.deepEqual([below.unclaimed("outbox."), root.unclaimed("outbox.")], [[], []]);
  assert.deepEqual(root.read("outbox.k1", null), LEFT);
});

test("a message for nobody knows which cluster is offered once, never sent by itself, and stays where it was", async () => {
  Object.assign(stored, RELEASED);
  const { StoredOutbox } = await pageAt("/b/");
  const outbox = new StoredOutbox("t2");
  assert.deepEqual(outbox.load(), []);
  assert.deepEqual(await outbox.orphans(async () => true), [], "its tab is open, and sends it");
  const [offered, ...others] = await outbox.orphans(async () => false);
  assert.deepEqual([offered.text, offered.state, others], ["for one alone", "failed", []]);
  assert.deepEqual(outbox.load().map(({ key, state }) => [key, state]), [["k1", "failed"]]);
  outbox.remove("k1");
  assert.deepEqual(await outbox.orphans(async () => false), []);
  assert.deepEqual(JSON.parse(stored["raft-chat.outbox.k1"]), LEFT);
});

test("so is one of the tab itself, as after a reload", async () => {
  Object.assign(stored, RELEASED);
  const { StoredOutbox } = await pageAt("/b/");
  const [offered] = await new StoredOutbox("t1").orphans(async () => true);
  assert.deepEqual([offered.key, offered.state], ["k1", "failed"]);
});
