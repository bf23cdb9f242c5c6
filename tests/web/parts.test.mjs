// The web client's parts that need no document: the window on a room, Markdown, addresses, the stored outbox, resets.

import assert from "node:assert/strict";
import { mountCluster } from "../../web/cluster/index.js";
import { beforeEach, mock, test } from "node:test";

import { matchRank } from "../../web/frame/rooms.js";
import { firstStop } from "../../web/room/walk.js";
import { orphanAdopter, StoredOutbox } from "../../web/state/outbox.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { byCodePoints } from "../../web/state/room-list.js";
import { parseRoute } from "../../web/route.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { tabName, Tabs } from "../../web/state/tab.js";
import { MessageWindow } from "../../web/state/window.js";
import { fakeStorage } from "./fakes.mjs";

const stored = fakeStorage();
beforeEach(() => stored.clear());

const some = (from, to) => Array.from({ length: to - from + 1 }, (_, n) => ({ ID: from + n }));
const ids = (window) => window.messages.map(({ ID }) => ID);

test("a window never holds more than its bound, and has no gap in it", () => {
  const window = new MessageWindow(10);
  window.replace(some(50, 55), { hasOlder: true, hasNewer: false });
  window.prepend(some(42, 50), true);
  assert.deepEqual(ids(window), [42, 43, 44, 45, 46, 47, 48, 49, 50, 51]);
  assert.equal(window.hasNewer, true);
  assert.equal(window.arrive({ ID: 60 }, false), "beyond");
  window.append(some(52, 57), { hasNewer: false });
  assert.deepEqual(ids(window), [49, 50, 51, 52, 53, 54, 55, 56, 57, 60]);
  assert.deepEqual([window.hasOlder, window.hasNewer], [true, false]);
});

test("what arrives is shown at the end; whoever reads above keeps what he reads", () => {
  const window = new MessageWindow(3);
  window.replace(some(1, 3), { hasOlder: false, hasNewer: false });
  assert.equal(window.arrive({ ID: 3 }, true), "known");
  assert.equal(window.arrive({ ID: 4 }, true), "shown");
  assert.deepEqual([ids(window), window.hasOlder], [[2, 3, 4], true]);
  assert.equal(window.arrive({ ID: 5 }, false), "beyond");
  assert.deepEqual([ids(window), window.hasNewer], [[2, 3, 4], true]);
  assert.equal(window.arrive({ ID: 1 }, false), "beyond");
});

test("what is edited keeps its place, what is deleted leaves none", () => {
  const window = new MessageWindow(10);
  window.replace(some(1, 3), { hasOlder: false, hasNewer: false });
  assert.equal(window.change({ ID: 2, Message: "new" }), true);
  assert.equal(window.change({ ID: 9 }), false);
  assert.deepEqual(window.messages, [{ ID: 1 }, { ID: 2, Message: "new" }, { ID: 3 }]);
  assert.deepEqual([window.remove(2), window.remove(2), ids(window)], [true, false, [1, 3]]);
});

test("what arrived while a page was on its way stays, in its place", () => {
  const window = new MessageWindow(10);
  window.arrive({ ID: 8 }, true);
  window.arrive({ ID: 12 }, true);
  window.replace(some(5, 9), { hasOlder: false, hasNewer: false });
  assert.deepEqual(ids(window), [5, 6, 7, 8, 9, 12]);
  assert.equal(window.arrive({ ID: 11 }, true), "shown");
  assert.deepEqual(ids(window), [5, 6, 7, 8, 9, 11, 12]);
});

test("addresses name rooms and messages", () => {
  assert.deepEqual(parseRoute("", "home"), { page: "room", room: "home", id: 0 });
  assert.deepEqual(parseRoute("#/a%2Fb%20c/17", "home"), { page: "room", room: "a/b c", id: 17 });
  assert.deepEqual(parseRoute("#/ops", "home"), { page: "room", room: "ops", id: 0 });
  assert.deepEqual(parseRoute("#ops", "home"), { page: "room", room: "ops", id: 0 });
  assert.deepEqual(parseRoute("#/ops/x", "home"), { page: "room", room: "ops", id: 0 });
  assert.deepEqual(parseRoute("#/%E0%A4%A", "home"), { page: "room", room: "%E0%A4%A", id: 0 });
  mock.timers.enable({ apis: ["setInterval"] }); // its watch for outages would keep this process alive
  mountCluster({});
  mock.timers.reset();
  assert.deepEqual(parseRoute("#//cluster", "home"), { page: "cluster", room: "", id: 0 });
});

test("an outbox survives its tab, keeps its order, and is left alone while its tab is open", async () => {
  const entry = (key, at) => ({ key, room: "r", user: "u", text: key, at, state: "sending", problem: null });
  const first = new StoredOutbox("one");
  for (const key of ["b", "a", "c"]) first.save(entry(key, 5));
  first.save({ ...entry("a", 5), state: "failed" });
  assert.deepEqual(new StoredOutbox("one").load().map(({ key }) => key), ["b", "a", "c"]);
  const other = new StoredOutbox("two");
  assert.deepEqual(other.load(), []);
  assert.deepEqual(await other.orphans(async () => true), []);
  assert.deepEqual(await other.orphans(async () => null, 10), []);
  assert.deepEqual((await other.orphans(async () => false)).map(({ key }) => key), ["b", "a", "c"]);
  assert.deepEqual(first.load(), []);
  other.remove("b");
  assert.deepEqual(other.load().map(({ key, state }) => [key, state]), [["a", "failed"], ["c", "sending"]]);
});

test("what a closed tab has left is taken over whenever it is looked for, and once", async () => {
  const left = { key: "k", room: "r", user: "u", text: "t", at: 0, state: "sending", problem: null };
  const [closed, open] = [new StoredOutbox("one"), new StoredOutbox("two")];
  const adopted = [];
  const there = new Set(["one"]);
  const adopter = { adopt: (entries) => adopted.push(...entries.map(({ key }) => key)) };
  const takeOver = orphanAdopter(open, adopter, async (tab) => there.has(tab));
  closed.save(left);
  await takeOver();
  assert.deepEqual(adopted, []);
  there.clear();
  await Promise.all([takeOver(), takeOver(), takeOver()]);
  assert.deepEqual(adopted, ["k"]);
  closed.save({ ...left, key: "later" });
  await takeOver();
  assert.deepEqual(adopted, ["k", "later"]);
});

// A tab as the browser has it: what is stored in it stays when another page is loaded, and is copied with the tab.
function browserTab(stored = new Map()) {
  const storage = {
    getItem: (name) => stored.get(name) ?? null,
    setItem: (name, value) => stored.set(name, value),
    removeItem: (name) => stored.delete(name),
  };
  const load = () => Object.assign(new EventTarget(), { sessionStorage: storage });
  return { load, duplicate: () => browserTab(new Map(stored)) };
}

test("a tab keeps its name through a reload, and a duplicate of it has another", () => {
  const tab = browserTab();
  const page = tab.load();
  const name = tabName(page);
  assert.notEqual(tabName(tab.duplicate().load()), name);
  page.dispatchEvent(new Event("pagehide"));
  page.dispatchEvent(new Event("pageshow"));
  assert.notEqual(tabName(tab.duplicate().load()), name, "also after the page was left and gone back to");
  page.dispatchEvent(new Event("pagehide"));
  assert.equal(tabName(tab.load()), name);
  const forbidden = { get sessionStorage() { throw new Error("SecurityError"); } };
  assert.notEqual(tabName(forbidden), tabName(forbidden));
});

// Tabs of an origin: what one says, all others hear.
function channels() {
  const all = [];
  return () => {
    const channel = new EventTarget();
    channel.postMessage = (data) => {
      for (const other of all) if (other !== channel) other.dispatchEvent(Object.assign(new Event("message"), { data }));
    };
    all.push(channel);
    return channel;
  };
}

test("where there are no locks (an insecure origin), a tab that is open answers for itself", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const channel = channels();
  const tabs = ["one", "two"].map((name) => new Tabs({ locks: null, channel: channel() }, name));
  assert.equal(await tabs[0].isOpen("two"), true);
  const closed = tabs[0].isOpen("three");
  t.mock.timers.tick(1000);
  assert.equal(await closed, false);
  assert.equal(await new Tabs({ locks: null, channel: null }, "four").isOpen("two"), null);
  const held = [];
  const locks = { request: (name) => held.push({ name }), query: async () => ({ held }) };
  const locked = new Tabs({ locks, channel: null }, "five");
  assert.deepEqual([await locked.isOpen("five"), await locked.isOpen("two")], [true, false]);
});

for (const [reason, restored] of [["trimmed", false], ["epoch", true], ["ahead", true]]) {
  test(`a reset (${reason}) is marked where the history breaks, and another life of the cluster was not seen yet`, async () => {
    const store = new Store();
    const seen = new ReadMarks();
    const chat = {
      entries: [],
      messages: async () => ({ messages: some(1, 3), hasOlder: false, hasNewer: false }),
      rooms: async () => ({ rooms: [{ Name: "r", LastID: 3 }], more: false }),
    };
    const session = new Session(store, chat, seen, () => {});
    session.setReady(true);
    await session.open("r");
    store.noteRoom("r").lastID = 9;
    seen.set("r", 9);
    session.reset({ Reason: reason, Since: 3, Epoch: 2 });
    await new Promise(setImmediate);
    assert.equal(seen.get("r"), restored ? 0 : 9);
    assert.equal(store.rooms.get("r").lastID, restored ? 3 : 9);
    assert.deepEqual(
      store.timeline.marks.map(({ after, text }) => [after, /restored/.test(text)]),
      [[restored ? 0 : 3, restored]],
    );
    assert.deepEqual(ids(store.timeline.window), [1, 2, 3]);
  });
}

test("the way through the messages begins at what is in view", () => {
  const view = { top: 100, bottom: 200 };
  const rows = (...boxes) => boxes.map(([top, bottom]) => ({ top, getBoundingClientRect: () => ({ top, bottom }) }));
  const begins = (...given) => [true, false].map((up) => firstStop(rows(...given), view, up)?.top);
  assert.deepEqual(begins([0, 90], [90, 130], [130, 160], [160.4, 200.4], [200.4, 240]), [160.4, 130]);
  assert.deepEqual(begins([50, 150], [150, 250]), [50, 150]);
  assert.deepEqual(begins([50, 250]), [50, 50]);
  assert.deepEqual(begins([0, 50], [250, 300]), [undefined, undefined]);
});

test("small things", () => {
  assert.ok(byCodePoints("a", "b") < 0 && byCodePoints("\u{1F600}", "\uFF5E") > 0 && byCodePoints("ab", "a") > 0);
  assert.deepEqual(["general", "gen", "a-gen", "agen", "g.e.n", "x"].map((name) => matchRank(name, "gen")), [1, 0, 2, 3, 4, Infinity]);
  const typed = { "büro": "buero", "équipe": "equ", "invoice": "invoices", "rechnung": "rechnungen", "サーバー": "さーば", "greetings": "greek" };
  assert.deepEqual(Object.entries(typed).map((pair) => matchRank(...pair)), [0, 1, 3, 3, 0, Infinity]);
});
