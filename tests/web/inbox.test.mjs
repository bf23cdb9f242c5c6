// Quiet replies, the summaries of threads and the inbox's number, as far as they need no document.

import assert from "node:assert/strict";
import { test } from "node:test";

import { badgeCount, isBold } from "../../web/frame/rooms.js";
import { urgentCount } from "../../web/frame/tab.js";
import { answeredUpTo, conversationsOf, hasSeveralAskers } from "../../web/inbox/conversations.js";
import { finishAll } from "../../web/inbox/finishing.js";
import { Listing } from "../../web/inbox/listing.js";
import { byUrgency, leadOf } from "../../web/inbox/ranks.js";
import { Attention, IDLE_MS } from "../../web/state/attention.js";
import { Inbox } from "../../web/state/inbox.js";
import { roomPage } from "../../web/state/room-pages.js";
import { Store } from "../../web/state/store.js";
import { Threads } from "../../web/state/threads.js";
import { FakeChat, ID } from "./fakes.mjs";
import { answered, settled } from "./page.mjs";

const quiet = (n, User = "ben") => ({ ...ID(n, User), Thread: 2, ThreadOnly: true });
const mention = (n) => ({ ...ID(n, "ben"), Mentions: ["all"] });

function connected({ mock }) {
  mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const [store, events, lists, summaries, marks] = [new Store(), new Store(), answered(), answered(), answered()];
  const on = (event, listener) => events.on(event, (details) => listener(...details));
  const onFrame = (flag, name, listener) => on(name, (value) => listener({ [name]: value }));
  const chat = { on, onFrame, inbox: lists.call, myThreads: summaries.call, setThread: marks.call };
  const threads = new Threads(store, chat);
  new Inbox(store, chat, threads, () => {});
  store.setAccount({ ID: 1, User: "me" });
  store.noteRoom("r").lastID = 2;
  store.setRoom("r");
  const pass = (ms) => (mock.timers.tick(ms), settled());
  const tell = (event, ...details) => events.changed(event, details);
  return { store, threads, lists, summaries, marks, pass, tell };
}

test("paging in either direction finds each shown message once, however many quiet replies lie between", async () => {
  const chat = new FakeChat();
  const isShown = (id) => [1, 2, 1300].includes(id) || (id > 1400 && id <= 1600);
  for (let id = 1; id <= 2900; id++) Object.assign(chat.post("r"), isShown(id) ? {} : { Thread: 2, ThreadOnly: true });
  const read = (cursor) => roomPage((...page) => chat.messages("r", ...page), cursor, 60);
  const expected = chat.there.get("r").messages.filter(({ ID }) => isShown(ID));
  for (const cursor of [{}, { after: 0 }, { around: 700 }, { around: 1300 }, { around: 2500 }]) {
    let { messages, hasOlder, hasNewer, quiet: linked } = await read(cursor);
    assert.equal(linked?.ID, isShown(cursor.around) ? undefined : cursor.around);
    for (let page; hasOlder; { hasOlder } = page) messages.unshift(...(page = await read({ before: messages[0].ID })).messages);
    for (let page; hasNewer; { hasNewer } = page) messages.push(...(page = await read({ after: messages.at(-1).ID })).messages);
    assert.deepEqual(messages, expected);
  }
});

test("the inbox's number takes in what overtook its answer, and then needs no request", async (t) => {
  const { store, lists, pass, tell } = connected(t);
  const left = [];
  tell("hello");
  await pass(1000);
  tell("message", "r", mention(9));
  tell("message", "r", mention(11));
  tell("deleted", "r", 8);
  const results = [9, 8, 7].map((n) => ({ RoomName: "r", Post: mention(n), Reason: "mention" }));
  await lists.answer({ results, next: null, index: 10 });
  assert.equal(store.inboxCount, 3);
  tell("message", "r", { ...quiet(12), Mentions: ["all"] });
  tell("MyThread", { ID: 2, Following: true, ReadID: 0 });
  tell("message", "r", quiet(13));
  store.rooms.get("r").readID = 13;
  store.changed("read", "r");
  assert.equal(store.inboxCount, 1);
  store.on("inbox", (gone) => left.push(...gone.map(({ message }) => message.ID)));
  tell("MyThread", { ID: 2, Following: false, ReadID: 0 });
  await pass(60_000);
  assert.deepEqual([store.inboxCount, lists.calls.length, left], [0, 1, [13]]);
});

test("after a reconnect the inbox is read at a random time", async (t) => {
  const { lists, pass, tell } = connected(t);
  t.mock.method(Math, "random", () => 0.5);
  tell("hello");
  await pass(1000);
  await lists.answer({ results: [], next: null, index: 10 });
  tell("hello");
  await pass(7000);
  assert.equal(lists.calls.length, 1);
  await pass(1000);
  assert.equal(lists.calls.length, 2);
});

test("a thread's summary follows the stream without a request, and an own reply is not new", async (t) => {
  const { threads, summaries, pass, tell } = connected(t);
  for (const reply of [quiet(3, "me"), quiet(4), quiet(5, "cy")]) tell("message", "r", reply);
  threads.want([{ ...ID(2), Replies: 3 }]);
  await pass(1000);
  assert.deepEqual(threads.summary(ID(2)), { unread: 2, people: ["cy", "ben", "me"], lastAt: ID(5).PostedAt });
  assert.equal(summaries.calls.length, 0);
});

test("a thread's mark is sent again after a failed node", async (t) => {
  const { threads, marks, pass } = connected(t);
  threads.read("r", 2, 5, true);
  await marks.fail({ passing: true });
  await pass(1000);
  assert.deepEqual(marks.calls.flat(), Array(2).fill({ room: "r", id: 2, readId: 5 }));
});

test("attention ends without the focus or without use, and returns with either", ({ mock }) => {
  mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const [attention, page, told] = [new Attention(), new EventTarget(), []];
  let hasFocus = true;
  page.document = Object.assign(new EventTarget(), { hasFocus: () => hasFocus });
  attention.on((isAttentive) => told.push(isAttentive));
  attention.watch(page);
  mock.timers.tick(IDLE_MS);
  page.dispatchEvent(new Event("keydown"));
  hasFocus = false;
  for (const event of ["blur", "pointermove"]) page.dispatchEvent(new Event(event));
  assert.deepEqual(told, [true, false, true, false]);
});

test("a long thread counts once, and displaces no older mention", (t) => {
  const { store, tell } = connected(t);
  tell("message", "r", mention(3));
  tell("MyThread", { ID: 2, Following: true, ReadID: 0 });
  for (let id = 4; id < 300; id++) tell("message", "r", quiet(id));
  assert.deepEqual([store.inboxCount, store.quietCount], [2, 1]);
});

test("the inbox's page finds a direct message behind more replies than it loads", async () => {
  const inbox = async ({ before, collapse }) => {
    const id = (before ?? 1000) - 1;
    const item = collapse ? { RoomName: "dm", Post: ID(3), Reason: "direct" } : { RoomName: "r", Post: quiet(id), Reason: "reply" };
    return { results: [item], next: collapse ? null : id, index: 1000 };
  };
  const listing = new Listing({ inbox }, true);
  await listing.refresh();
  await listing.extend(10);
  assert.deepEqual(byUrgency(conversationsOf(listing.items.values()), "me", () => true).map(({ room }) => room), ["dm", "r"]);
});

test("the inbox's page finds a request by name behind more @all than it loads", async () => {
  const inbox = async ({ before, personal }) => {
    const id = (before ?? 1000) - 1;
    const item = { RoomName: personal ? "asked" : "cake", Post: personal ? ID(3) : mention(id), Reason: "mention", Personal: personal };
    return { results: [item], next: personal ? null : id, index: 1000 };
  };
  const listing = new Listing({ inbox }, true);
  await listing.reread(10);
  assert.deepEqual(byUrgency(conversationsOf(listing.items.values()), "me", () => true).map(({ room }) => room), ["asked", "cake"]);
});

test("what asks the user in person comes before newer messages for a crowd", () => {
  const kinds = {
    urgent: ["direct", true, { Urgent: true }],
    assigned: ["direct", true, { Reminder: { ID: 1 } }, true],
    name: ["mention", true, { Mentions: ["me"] }],
    direct: ["direct", true, { Message: "📋 Ben assigned a task to you.", Reminder: { ID: 1 } }],
    confirm: ["mention", false, { Mentions: ["all"], Confirm: true }],
    group: ["mention", false, { Mentions: ["me", "cy"] }],
    all: ["mention", false, { Mentions: ["all"], Urgent: true }],
    keyword: ["keyword", false, { Task: { State: "done", Assignee: "me" } }],
    reply: ["reply"],
  };
  const items = Object.entries(kinds).map(([RoomName, [Reason, Personal, more, AboutOwnTask]], n) =>
    ({ RoomName, Reason, Personal, AboutOwnTask, Post: { ...ID(n + 3), ...more } }));
  assert.deepEqual(byUrgency(conversationsOf(items), "me", () => true).map(({ room }) => room), Object.keys(kinds));
  for (const [n, item] of items.entries()) assert.equal(leadOf(items.slice(n), "me").lead, item);
});

test("a request that is done no longer lifts its room's @all", () => {
  const asked = { RoomName: "r", Post: ID(3), Reason: "mention", Personal: true, Read: true };
  const items = [asked, { RoomName: "dm", Post: ID(4), Reason: "direct" }, { RoomName: "r", Post: mention(5), Reason: "mention" }];
  assert.deepEqual(byUrgency(conversationsOf(items), "me", ({ Read }) => !Read).map(({ room }) => room), ["dm", "r"]);
});

test("a thread's question follows its edits, and goes when it is deleted", async () => {
  const results = [{ Post: quiet(4), Question: ID(2) }, { Post: quiet(3) }];
  const listing = new Listing({ inbox: async () => ({ results, index: 4 }) }, true);
  await listing.refresh();
  const edited = { ...ID(2), Message: "edited" };
  assert.deepEqual([listing.questions.get(2), listing.amend(2, edited), listing.questions.get(2)], [ID(2), true, edited]);
  listing.amend(2, null);
  await listing.refresh();
  assert.equal(listing.questions.size, 0);
});

const named = (n) => ({ ...ID(n, "ben"), Mentions: ["me"] });

test("one's name in a muted room marks that room and counts in the tab, but @all does not", async (t) => {
  const { store, lists, pass, tell } = connected(t);
  const room = Object.assign(store.noteRoom("muted"), { notify: "nothing", unread: 2, mentions: 2 });
  Object.assign(store.rooms.get("r"), { notify: "all", unread: 5 });
  const signs = () => [isBold(store, "muted"), urgentCount(store)];
  tell("Notifications", { Keywords: [], NameInMuted: true });
  tell("message", "muted", mention(3));
  assert.deepEqual(signs(), [false, 5]);
  tell("message", "muted", named(4));
  assert.deepEqual([...signs(), badgeCount(store, "muted")], [true, 6, 1]);
  room.doneID = 4;
  store.changed("read", "muted");
  assert.deepEqual(signs(), [false, 5]);

  room.doneID = 0;
  tell("myroom", { Name: "muted", Notify: "nothing", Mentions: 2 });
  await pass(1000);
  await lists.answer({ results: [{ RoomName: "muted", Post: named(4), Reason: "mention" }], next: null, index: 10 });
  assert.deepEqual(signs(), [true, 6], "marking it as unread brings it back");
});

test("an urgent message in a muted room counts once the server lists it, also after an edit", async (t) => {
  const { store, lists, pass, tell } = connected(t);
  store.noteRoom("muted").notify = "nothing";
  tell("Notifications", { Keywords: [], NameInMuted: false });
  const Post = { ...named(4), Urgent: true };
  for (const event of ["message", "edited"]) {
    tell(event, "muted", Post);
    await pass(1000);
    await lists.answer({ results: [{ RoomName: "muted", Post, Reason: "mention" }], next: null, index: 10 });
    assert.deepEqual([store.inboxCount, isBold(store, "muted")], [1, true]);
  }
  store.rooms.get("muted").doneID = 4;
  store.changed("read", "muted");
  assert.equal(store.inboxCount, 0);
});

test("without a stream, the inbox counts what the server lists of a muted room, and drops a room that is muted later", async (t) => {
  const { store, lists, pass } = connected(t);
  store.noteRoom("muted").notify = "nothing";
  store.connection = { name: "waiting" };
  store.changed("connection");
  await pass(1000);
  const results = ["muted", "r"].map((RoomName, n) => ({ RoomName, Post: named(9 - n), Reason: "mention" }));
  await lists.answer({ results, next: null, index: 10 });
  assert.equal(store.inboxCount, 2);
  store.rooms.get("r").notify = "nothing";
  store.changed("rooms");
  assert.deepEqual([...store.inboxRooms], [["muted", 1]]);
});

test("an answer in the inbox closes no request of somebody else", () => {
  const unread = ["ann", "ann", "bob", "cy"].map((user, n) => ({ Post: ID(3 + n, user), Reason: "mention" }));
  const upTo = (...places) => answeredUpTo(unread, places.map((n) => unread[n].Post));
  assert.deepEqual([upTo(3), upTo(0), upTo(1), upTo(3, 1), upTo(3, 2, 1)], [0, 3, 4, 4, 6]);
  assert.equal(hasSeveralAskers(unread), true);
  assert.equal(hasSeveralAskers([...unread.slice(0, 2), { ...unread[2], Reason: "reply" }]), false);
});

test("marking all as read covers what was shown at the click, and one undo brings back all that was marked", async () => {
  const [log, problem] = [[], new Error("no leader")];
  const cards = [5, 6, 7, 8].map((lastShownID) => ({
    lastShownID,
    async finish(last) {
      if (last === 7) throw problem;
      cards[1].lastShownID = 9; // It arrives meanwhile.
      log.push(last);
      return { undo: async () => log.push(-last) };
    },
  }));
  const finished = await finishAll(cards);
  assert.deepEqual([finished.count, finished.problem], [2, problem]);
  await finished.undo();
  assert.deepEqual(log, [5, 6, -6, -5]);
});
