// A poll's card, and votes that wait.

import assert from "node:assert/strict";
import { test } from "node:test";

import { pollView } from "../../web/polls/card.js";
import { Votes } from "../../web/polls/votes.js";
import { eraseAll } from "../../web/state/erasing.js";

const valuesIn = (view) => (Array.isArray(view) ? view.flatMap(valuesIn) : view?.strings ? valuesIn(view.values) : [view]);

test("somebody with two votes counts as one voter, in the total and in the bars", () => {
  const Poll = { Question: "Lunch?", Multiple: true, Options: [{ Emoji: "1️⃣", Text: "Pizza" }, { Emoji: "2️⃣", Text: "Soup" }] };
  const Reactions = [{ Emoji: "1️⃣", Users: ["ada", "bob"] }, { Emoji: "2️⃣", Users: ["ada"] }];
  const values = valuesIn(pollView({ Poll, Reactions }, 0, { mayReact: true, hasReacted: () => false }));
  assert.deepEqual(values.filter((value) => /^width|voted$/.test(value) && value !== "Who voted"), ["width:100%", "width:50%", "2 people voted"]);
});

const POLL = { ID: 7, Poll: { Options: [{ Emoji: "1️⃣" }, { Emoji: "2️⃣" }] }, Reactions: [{ Emoji: "1️⃣", Users: ["bob"] }] };
const OFFLINE = { passing: true };

/** A tab of the account `owner`. Its requests fail with `net.problem`. */
function tab(net, owner = 1) {
  const [listeners, notices] = [{}, []];
  const on = (topic, listener) => (listeners[topic] = listener);
  const react = async ({ emoji, on: isOn }) => (net.problem ? Promise.reject(net.problem) : net.sent.push([emoji, isOn]));
  const store = { owner, account: {}, name: "ada", connection: { name: "open" }, on, changed() {} };
  return { votes: new Votes({ store, chat: { on, react }, notice: (text) => notices.push(text) }), listeners, notices };
}

function offline(t, { isFull = false } = {}) {
  const stored = new Map();
  const setItem = (name, value) => (isFull ? assert.fail("full") : stored.set(name, value));
  globalThis.localStorage = { getItem: (name) => stored.get(name) ?? null, setItem, removeItem: (name) => stored.delete(name) };
  Object.defineProperties(localStorage, { length: { get: () => stored.size }, key: { value: (n) => [...stored.keys()][n] } });
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  return { problem: OFFLINE, sent: [], stored };
}

for (const isFull of [false, true]) {
  test(`votes show at once, wait offline, and are sent in order ${isFull ? "although the storage is full" : "after a reload"}`, async (t) => {
    const net = offline(t, { isFull });
    const first = tab(net);
    for (const emoji of ["1️⃣", "2️⃣"]) await first.votes.cast("hall", POLL, emoji, true);
    assert.deepEqual([first.votes.shown(POLL).Reactions.map(({ Users }) => Users), first.votes.isWaiting(POLL)], [[["bob"], ["ada"]], true]);
    assert.equal(first.votes.shown({ ...POLL, ID: 8 }), null);
    net.problem = null;
    const last = isFull ? first : tab(net);
    await last.listeners.hello();
    assert.deepEqual([net.sent, net.stored.size, last.votes.isWaiting(POLL)], [[["1️⃣", true], ["2️⃣", true]], 0, false]);
  });
}

test("a waiting vote is not sent for another account, and is gone after a logout", async (t) => {
  const net = offline(t);
  const own = tab(net);
  await own.votes.cast("hall", POLL, "1️⃣", true);
  net.problem = null;
  await tab(net, 2).listeners.hello();
  eraseAll();
  assert.deepEqual([net.sent, net.stored.size], [[], 0]);
});

test("the voter is told of a vote that is refused, or that has waited for a day", async (t) => {
  const net = offline(t);
  const { votes, listeners, notices } = tab(net);
  await votes.cast("hall", POLL, "1️⃣", true);
  t.mock.timers.setTime(86_400_000);
  await listeners.hello();
  net.problem = { code: "poll_closed", message: "This poll is closed. Its votes cannot change." };
  await votes.cast("hall", POLL, "2️⃣", true);
  assert.deepEqual([notices, votes.shown(POLL)], [["Your vote was not sent.", "Your vote was not sent. This poll is closed. Its votes cannot change."], null]);
});
