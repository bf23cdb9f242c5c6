// The dialog for a room's settings: what it says while nothing can be told, and one act at a time.

import assert from "node:assert/strict";
import { afterEach, test } from "node:test";

import { RoomSettings } from "../../web/dialogs/settings.js";
import { Problem } from "../../web/raftchat.js";
import { Store } from "../../web/state/store.js";
import { FakeDialog } from "./dialog.mjs";
import { answered, settled } from "./page.mjs";

const POLICY = { MaxAge: null, MaxMessages: null, MaxBytes: null, Effective: {} };
const VAULT = { Name: "vault", Messages: 0, Bytes: 0, FirstID: 0, Private: true, Role: "owner" };
const UNAVAILABLE = new Problem("no leader", { status: 503, code: "no_leader" });

const ends = [];
afterEach(() => ends.splice(0).forEach((end) => end()));

// The dialog, open, of a room that `facts(room, { all })` tells of.
async function opened({ facts = async (room) => ({ ...VAULT, Name: room }), users = [], tryPolicy, role = "admin" } = {}) {
  const store = new Store();
  store.setRoom("vault");
  Object.assign(store, { page: "room", account: { ID: 1, User: "root", Role: role } });
  const ask = answered();
  const access = { make: answered(), open: answered() };
  const told = [];
  const events = ["roleChanged", "roomOpened"];
  const session = Object.fromEntries(events.map((name) => [name, (room) => told.push(`${name} ${room}`)]));
  const remove = answered();
  const chat = {
    retention: async () => POLICY,
    setRetention: tryPolicy,
    rooms: async ({ prefix, all }) => ({ rooms: [await facts(prefix, { all })] }),
    trashRoom: remove.call,
    roomPeople: async () => ({ Users: users }),
    setPrivate: (room, isPrivate, ...more) => access[isPrivate ? "make" : "open"].call(room, ...more),
  };
  const settings = new RoomSettings({ store, session, chat, ask: ask.call }, FakeDialog);
  ends.push(() => settings.dialog.close());
  const open = async () => {
    settings.show(store.room);
    await settled();
  };
  const enter = async (room) => {
    store.setRoom(room);
    await settled();
    await open();
  };
  // Returns whether the action got as far as its question.
  const click = (action) => {
    const before = ask.calls.length;
    settings[action]();
    return ask.calls.length > before;
  };
  await open();
  return { settings, store, ask, access, remove, told, enter, open, click };
}

test("what cannot be told just now is not said to be nothing", async () => {
  let there = false;
  const facts = async (_, { all = false } = {}) => {
    if (all && !there) throw UNAVAILABLE;
    return all ? { ...VAULT, Role: null } : null;
  };
  const { settings, store } = await opened({ facts });
  assert.match(settings.about, /could not be loaded/);
  assert.deepEqual([settings.problem, settings.known], [UNAVAILABLE, null]);
  there = true;
  store.changed("rights", "vault");
  await settled();
  assert.match(settings.about, /^Private room/);
  assert.equal(settings.problem, null);
});

test("one act at a time: meanwhile none can be begun", async () => {
  const { settings, ask, access, remove, told, click } = await opened();
  click("makePublic");
  await ask.answer(true);
  assert.deepEqual(access.open.calls, [["vault"]]);
  assert.match(settings.form.text, /^Working/);
  assert.deepEqual(["makePrivate", "makePublic", "delete"].map(click), [false, false, false]);
  await access.open.fail(UNAVAILABLE);
  assert.match(settings.form.text, /reconnecting/);

  click("delete");
  await ask.answer(true);
  assert.equal(click("makePublic"), false);
  await remove.answer(null);
  assert.deepEqual([told, settings.dialog.open], [["roleChanged vault"], false]);
});

test("how an act ended is said where it was begun, and holds up no other room", async () => {
  const { settings, ask, access, remove, told, enter, click } = await opened();
  click("makePublic");
  await ask.answer(true);
  await enter("attic");
  assert.deepEqual([settings.room, settings.form.text], ["attic", ""]);
  assert.equal(click("delete"), true);
  await ask.answer(true);
  assert.deepEqual(remove.calls, [["attic"]]);
  await access.open.answer({});
  assert.match(settings.form.text, /^Working/);
  assert.equal(click("makePublic"), false);
  // It was done all the same.
  assert.deepEqual(told, ["roomOpened vault"]);

  await enter("vault");
  await remove.answer(null);
  assert.deepEqual([told[1], settings.dialog.open], ["roleChanged attic", true]);
});

test("whoever comes back to the room before an act has ended is told how it did", async () => {
  const { settings, ask, access, open, click } = await opened();
  click("makePublic");
  await ask.answer(true);
  settings.dialog.close();
  await open();
  assert.match(settings.form.text, /^Working/);
  assert.equal(click("delete"), false);
  await access.open.answer({});
  assert.equal(settings.form.text, "vault is now public.");
  assert.equal(click("delete"), true);
});

test("what goes by a policy that was tried in a dialog that is closed by then is not asked about", async () => {
  const going = answered();
  const { settings, ask } = await opened({ tryPolicy: going.call });
  settings.policy.save();
  await settled();
  assert.equal(going.calls.length, 1);
  settings.dialog.close();
  await going.answer({ Messages: 0, Bytes: 0, Rooms: [], Truncated: false });
  assert.deepEqual(ask.calls, []);
});

test("a room that is made private keeps its people, except those who are unticked", async () => {
  for (const [values, keep] of [[{ 0: "on", 1: "on" }, ["ann", "bob"]], [{ 1: "on" }, ["bob"]], [{}, []]]) {
    const facts = async (Name) => ({ ...VAULT, Name, Private: false, Messages: 3 });
    const { settings, ask, access } = await opened({ facts, users: ["bob", "root", "ann"] });
    settings.makePrivate();
    await settled();
    assert.match(ask.calls[0][1].explain, /cannot be made public again/);
    await ask.answer(values);
    assert.deepEqual(access.make.calls, [["vault", { keep }]]);
  }
});
