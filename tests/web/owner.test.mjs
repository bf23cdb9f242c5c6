// Whose drafts and unsent messages a browser shows: nobody loses his own, and nobody gets another's.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { logOut } from "../../web/frame/log-out.js";
import { writeDraft, writeEdit, readDraft } from "../../web/state/drafts.js";
import { StoredOutbox } from "../../web/state/outbox.js";
import { Owner, storedOwner } from "../../web/state/owner.js";
import { RaftChat } from "../../web/raftchat.js";
import { write } from "../../web/state/storage.js";
import { Store } from "../../web/state/store.js";
import { fakeStorage, World } from "./fakes.mjs";

const stored = fakeStorage();
beforeEach(() => stored.clear());

const ADA = { ID: 7, User: "ada", Role: "member" };
const BOB = { ID: 8, User: "bob", Role: "member" };

// A tab as the page makes it. Its node answers whatever is about accounts, and no post gets through.
function open(name) {
  const world = new World();
  const outbox = new StoredOutbox(name, storedOwner());
  const chat = new RaftChat({ nodes: ["http://a:1/"], outbox, io: world.io });
  const store = new Store({ owner: storedOwner() });
  const owner = new Owner(store, chat, outbox);
  chat.on("account", (account, problem) => {
    store.setAccount(account, problem);
    owner.changed();
  });
  chat.start();
  const answer = async (path, status, value) => {
    await world.settle();
    world.requests.findLast(({ url }) => url.pathname === path).answer(status, value);
    await world.settle();
  };
  const logIn = async (account) => {
    chat.login({ user: account.User, password: "secret words" });
    await answer("/login", 200, { ...account, Token: "rct_x" });
  };
  const logOut = async () => {
    chat.logout();
    await answer("/logout", 204, null);
    owner.leave();
  };
  const hearEnd = async () => {
    chat.identify();
    await answer("/me", 401, { code: "token_invalid", detail: "x" });
  };
  const write = (text) => {
    writeDraft(store.owner, "r", `draft of ${text}`);
    return chat.send({ room: "r", user: store.name, text });
  };
  const shown = () => [readDraft(store.owner, "r"), chat.entries.map(({ text }) => text)];
  return { world, chat, store, owner, logIn, logOut, hearEnd, write, shown };
}
const NOTHING = ["", []];

test("a logout erases what the account has written, and so does the login of another", async () => {
  const tab = open("one");
  await tab.logIn(ADA);
  tab.write("ada");
  for (const name of ["room", "emoji", "rooms.seen.7", "changes.7", "edit.7/r", "attached.7.r", "of-a-later-feature"]) write(name, "ada's");
  write("theme", "dark");
  await tab.logOut();
  assert.deepEqual(Object.fromEntries(stored), { "raft-chat.owner": "0", "raft-chat.theme": '"dark"' });
  assert.deepEqual(tab.shown(), NOTHING);
  assert.deepEqual(open("one").shown(), NOTHING);
  await tab.logIn(BOB);
  assert.deepEqual(tab.shown(), NOTHING);
  tab.write("bob");
  // As somebody else, without a word of farewell.
  await tab.logIn(ADA);
  assert.deepEqual(tab.shown(), NOTHING);
  assert.doesNotMatch([...stored.values()].join(), /bob/);
});

test("an ended login's text waits for its account, and is erased when somebody else logs in", async () => {
  const tab = open("one");
  await tab.logIn(ADA);
  const { key } = tab.write("ada");
  write("room", "ada's room");
  await tab.hearEnd();
  const again = open("one");
  await again.logIn(ADA);
  assert.deepEqual(again.shown(), ["draft of ada", ["ada"]]);
  assert.equal(again.chat.entries[0].key, key);
  await again.hearEnd();
  await again.logIn(BOB);
  assert.doesNotMatch([...stored.values()].join(), /ada/);
});

test("a tab that has not heard of a logout stores nothing more of the account, and erases no guest's later draft", async () => {
  const [one, two] = [open("one"), open("two")];
  for (const each of [one, two]) await each.logIn(ADA);
  await one.logOut();
  two.write("ada");
  assert.doesNotMatch([...stored.values()].join(), /ada/);
  writeDraft(0, "2027//thread-5", "guest");
  await two.hearEnd();
  assert.equal(readDraft(0, "2027//thread-5"), "guest");
});

test("a logout asks about drafts, edits and unsent messages, and waits for the answer", async () => {
  const tab = open("one");
  await tab.logIn(ADA);
  const run = async (answer) => {
    const done = [];
    const ask = async (_, { explain }) => done.push(explain.replace(/.*: |[\u2066-\u2069]/g, "")) && answer;
    await logOut({ store: tab.store, chat: { logout: () => done.push("out") }, ask });
    return done;
  };
  writeEdit(ADA.ID, "untouched", { id: 3, text: "a", original: "a" });
  assert.deepEqual(await run(false), ["out"]);
  writeDraft(ADA.ID, "board//thread-5", "secret");
  writeEdit(ADA.ID, "hall", { id: 3, text: "b", original: "a" });
  tab.chat.send({ room: "ops", text: "unsent" });
  assert.deepEqual(await run(false), ["board, ops and hall"]);
  assert.deepEqual(await run(true), ["board, ops and hall", "out"]);
});

test("a login that merely ended leaves everything where it was, also after a reload", async () => {
  const tab = open("one");
  await tab.logIn(ADA);
  tab.write("ada");
  await tab.hearEnd();
  assert.equal(tab.store.account, null);
  for (const each of [tab, open("one")]) assert.deepEqual(each.shown(), ["draft of ada", ["ada"]]);
});

test("what a guest has written goes with whoever logs in, and stays his", async () => {
  const tab = open("one");
  tab.write("guest");
  await tab.logIn(ADA);
  assert.deepEqual(tab.shown(), ["draft of guest", ["guest"]]);
  writeDraft(tab.store.owner, "r", readDraft(tab.store.owner, "r"));
  // Neither of two drafts is lost.
  write("draft.r", "later");
  assert.deepEqual(tab.shown(), ["draft of guest\nlater", ["guest"]]);
  await tab.logOut();
  assert.deepEqual(tab.shown(), NOTHING);
});

test("what a closed tab has left is not taken over for somebody who has logged out meanwhile", async () => {
  const closed = open("one");
  await closed.logIn(ADA);
  closed.write("ada");
  const outbox = new StoredOutbox("two", ADA.ID);
  const looked = outbox.orphans(async () => false);
  outbox.owner = 0;
  assert.deepEqual(await looked, []);
  outbox.owner = ADA.ID;
  assert.equal((await outbox.orphans(async () => false)).length, 1);
});

test("who logs out in one tab has done so in all", async () => {
  const one = open("one");
  await one.logIn(ADA);
  const two = open("two");
  await two.logIn(ADA);
  two.write("ada");
  await one.logOut();
  // The other still takes itself for logged in when it hears of it, and must not tell the first one so.
  two.owner.follow();
  assert.equal(storedOwner(), 0);
  await two.hearEnd();
  for (const each of [one, two]) assert.deepEqual(each.shown(), NOTHING);
  await two.logIn(ADA);
  assert.deepEqual(two.shown(), NOTHING);
});

test("a tab that hears of a logout with the storage as it was before does not undo it", async () => {
  const tab = open("one");
  await tab.logIn(ADA);
  const written = [];
  const { setItem } = localStorage;
  localStorage.setItem = (name, value) => written.push([name, value]);
  try {
    await tab.hearEnd();
  } finally {
    localStorage.setItem = setItem;
  }
  assert.deepEqual(written, []);
});

test("a tab that was asking who is here when another one logged out does not bring him back", async () => {
  const one = open("one");
  await one.logIn(ADA);
  one.write("ada");
  const two = open("two");
  two.chat.identify();
  await two.world.settle();
  const before = two.world.requests.findLast(({ url }) => url.pathname === "/me");
  await one.logOut();
  // What the page does when it hears of it.
  two.chat.identify();
  await two.world.settle();
  before.answer(200, ADA);
  await two.world.settle();
  two.world.requests.findLast(({ url }) => url.pathname === "/me").answer(401, { code: "login_required", detail: "x" });
  await two.world.settle();
  two.owner.follow();
  one.owner.follow();
  for (const each of [one, two]) assert.deepEqual(each.shown(), NOTHING);
});
