// What the page makes of a built-in call: whom it waits for, the lists of participants, and its words.

import assert from "node:assert/strict";
import { test } from "node:test";

import { readAnsweredLines } from "../../web/calls/answered.js";
import { changesBetween } from "../../web/calls/changes.js";
import { lineText } from "../../web/calls/line.js";
import { CallLists } from "../../web/calls/lists.js";
import { ALONE_MS, LAST_RING_MS, Progress, RETURN_MS } from "../../web/calls/progress.js";
import { clockOf, endText, failureTexts } from "../../web/calls/words.js";
import { slots } from "../../web/slots.js";
import { people } from "../../web/state/people.js";
import { messageRights } from "../../web/state/rights.js";
import { Store } from "../../web/state/store.js";
import { excerpt } from "../../web/text/excerpt.js";
import { snippet } from "../../web/text/snippet.js";

const [PAIR, GROUP, ROOM] = [["ada", "ben"], ["ada", "ben", "cy"], []];
const list = (users, Ringing = [], Declined = []) => ({ Participants: users.map((User) => ({ ID: User, User })), Ringing, Declined });
const ALONE = { peers: [], lastDeparture: null };
const TALKING = { peers: [{}], lastDeparture: null };
const [HUNG_UP, LOST] = [true, false].map((hungUp) => ({ peers: [], lastDeparture: { hungUp } }));
const ONLY_ME = list(["ada"]);

// The directory and the slots are shared by all modules, like globalThis, so this file runs in a process of its own.
people.replace([{ ID: 1, User: "ada", DisplayName: "Ada Byron" }, { ID: 2, User: "ben" }]);

// Each step is the time, the call, the list, and what follows: the end, or else the phase.
const STORIES = {
  "a declined call ends at once": [PAIR, [0, ALONE, list(["ada"], ["ben"]), "ringing"], [1, ALONE, list(["ada"], [], ["ben"]), "declined"]],
  "a decline counts although the ringing was never seen": [PAIR, [0, ALONE, list(["ada"], [], ["ben"]), "declined"]],
  "an unanswered call ends soon after its last ring": [PAIR,
    [0, ALONE, list(["ada"], ["ben"]), "ringing"], [45_000, ALONE, ONLY_ME, "ringing"], [45_000 + LAST_RING_MS, ALONE, ONLY_ME, "no_answer"]],
  "an answer is not taken for the end of the ringing": [PAIR,
    [0, ALONE, list(["ada"], ["ben"]), "ringing"], [1, ALONE, list(PAIR), "ringing"], [9000, ALONE, list(PAIR), "ringing"], [9001, TALKING, list(PAIR), "talking"]],
  "a lost list is not taken for the end of the ringing, but nobody rings for ever": [PAIR,
    [0, ALONE, list(["ada"], ["ben"]), "ringing"], [1, ALONE, undefined, "ringing"], [9000, ALONE, undefined, "ringing"], [RETURN_MS, ALONE, undefined, "no_answer"]],
  "a group rings on after one has declined": [GROUP,
    [0, ALONE, list(["ada"], ["cy"], ["ben"]), "ringing"], [1, ALONE, list(["ada"], [], ["ben"]), "ringing"], [9000, ALONE, list(["ada"], [], ["ben"]), "no_answer"]],
  "of two, the other's hang-up ends the call": [PAIR, [0, TALKING, list(PAIR), "talking"], [1, HUNG_UP, list(PAIR), "hung_up"]],
  "of two, each loss of the other is waited out for a minute": [PAIR,
    [0, TALKING, list(PAIR), "talking"], [1, LOST, ONLY_ME, "awaiting_return"], [RETURN_MS, TALKING, list(PAIR), "talking"],
    [RETURN_MS + 1, LOST, ONLY_ME, "awaiting_return"], [2 * RETURN_MS, LOST, ONLY_ME, "awaiting_return"], [2 * RETURN_MS + 1, LOST, ONLY_ME, "not_back"]],
  "peers keep a call going without any list": [PAIR, [0, TALKING, undefined, "talking"], [2 * ALONE_MS, TALKING, undefined, "talking"]],
  "in a room, whoever stays alone leaves after ten minutes": [ROOM,
    [0, ALONE, ONLY_ME, "alone"], [ALONE_MS - 1, TALKING, list(PAIR), "talking"], [ALONE_MS, HUNG_UP, ONLY_ME, "alone"],
    [2 * ALONE_MS - 1, HUNG_UP, ONLY_ME, "alone"]],
  "a room's call that nobody joins ends too": [ROOM, [0, ALONE, ONLY_ME, "alone"], [ALONE_MS, ALONE, ONLY_ME, "ends alone"]],
};
for (const [name, [direct, ...steps]] of Object.entries(STORIES)) {
  test(name, () => {
    const progress = new Progress("ada", direct);
    for (const [now, call, told, expected] of steps) {
      progress.update(now, call, told);
      assert.equal(progress.end === "alone" ? "ends alone" : (progress.end ?? progress.phase), expected, `at ${now}`);
    }
  });
}

test("an answer does not become a new call if the caller gives up while the browser asks for the microphone", () => {
  const endAfter = (...steps) => {
    const progress = new Progress("ada", PAIR);
    for (const [told, isCurrent = true] of steps) progress.prepare(told, isCurrent);
    return progress.end;
  };
  assert.equal(endAfter([list(["ben"], ["ada"])], [undefined]), "over");
  assert.equal(endAfter([list(["ben"], ["ada"])], [undefined, false]), null, "the socket is lost");
  assert.equal(endAfter([undefined], [undefined]), null, "a new call");
  assert.equal(endAfter([ONLY_ME], [undefined]), null, "a move from another device");
});

function followed(t) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const [store, on, seen] = [new Store(), {}, []];
  const lists = new CallLists(store, { on: (name, listener) => (on[name] = listener), onFrame: (_, name, listener) => (on[name] = listener) });
  store.on("calls", () => seen.push([...lists.keys()].join()));
  on.hello();
  on.Call({ RoomName: "ops", Call: ONLY_ME });
  return { store, on, seen, lists };
}

test("a reconnect does not interrupt a call's list, and drops one that has ended meanwhile", (t) => {
  const { on, seen, lists } = followed(t);
  on.state({ name: "waiting" });
  on.hello();
  on.Call({ RoomName: "ops", Call: ONLY_ME });
  t.mock.timers.tick(60_000);
  assert.deepEqual([new Set(seen), lists.isCurrent], [new Set(["ops"]), true]);
  on.hello();
  t.mock.timers.tick(1000);
  assert.equal(seen.at(-1), "");
});

test("the lists are forgotten when the socket stays lost, however often it is tried", (t) => {
  const { on, seen, lists } = followed(t);
  for (let second = 0; second < 8; second++) {
    assert.equal(lists.size, 1);
    for (const name of ["waiting", "connecting", "open"]) on.state({ name });
    t.mock.timers.tick(1000);
  }
  assert.deepEqual([seen.at(-1), lists.isCurrent], ["", false]);
});

test("a list goes with its call, its room and the login", (t) => {
  const { store, on, lists } = followed(t);
  for (const end of [() => on.Call({ RoomName: "ops", Call: list([]) }), () => store.changed("lost", "ops"), () => store.setOwner(0)]) {
    on.Call({ RoomName: "ops", Call: ONLY_ME });
    end();
    assert.equal(lists.size, 0);
  }
});

for (const [name, room, told, isRead] of [
  ["answering reads a call's line", { unread: 1, lastID: 9 }, list(PAIR), true],
  ["declining reads a call's line", { unread: 1, lastID: 9 }, list(["ada"], [], ["ben"]), true],
  ["a call's line stays unread while it rings, and when another of the group answers", { unread: 1, lastID: 9 }, list(["ada", "cy"], ["ben"]), false],
  ["answering does not read an earlier message", { unread: 2, lastID: 9 }, list(PAIR), false],
  ["answering does not read a later message", { unread: 1, lastID: 10 }, list(PAIR), false],
]) {
  test(name, () => {
    const [on, lists, marks] = [{}, new Map([["dm", list(["ada"], ["ben"])]]), []];
    const store = { name: "ben", rooms: new Map([["dm", { direct: GROUP, ...room }]]), on: (topic, listener) => (on[topic] = listener) };
    readAnsweredLines({ store, session: { markRead: (...mark) => marks.push(mark) } }, lists);
    on.arrived({ room: "dm", message: { ID: 9, BuiltInCall: { State: "open" } } });
    lists.set("dm", told);
    on.calls();
    on.calls();
    assert.deepEqual(marks, isRead ? [["dm", 9]] : []);
  });
}

test("a missed group call is read for those who declined it", () => {
  for (const [name, expected] of [["ben", [["dm", 9]]], ["cy", []]]) {
    const [on, marks] = [{}, []];
    const store = { name, rooms: new Map([["dm", { direct: GROUP, unread: 1, lastID: 9 }]]), on: (topic, listener) => (on[topic] = listener) };
    readAnsweredLines({ store, session: { markRead: (...mark) => marks.push(mark) } }, new Map());
    on.arrived({ room: "dm", message: { ID: 9, BuiltInCall: { State: "missed", Declined: ["ben"] } } });
    assert.deepEqual(marks, expected);
  }
});

test("a deleted participant is not shown as the account that took the name later", () => {
  const text = (ID) => lineText({ ID, User: "ben", BuiltInCall: { State: "ended", People: ["ada"] } }, "ben");
  assert.deepEqual([text(0), text(9)], ["📞 Call ended · ada", "📞 Call ended · Ada Byron"]);
});

test("the line says who took part and for how long, or what became of the call", () => {
  const text = (BuiltInCall, me = "ben") => lineText({ User: "ada", BuiltInCall }, me);
  assert.equal(text({ State: "ended", People: PAIR, Seconds: 3900 }), "📞 Call ended · 1 hour 5 minutes · Ada Byron and ben");
  assert.equal(text({ State: "ended", People: ["ben"], Seconds: 0 }), "📞 Call ended · 0 seconds · ben");
  assert.equal(text({ State: "ended", Seconds: 3599 }), "📞 Call ended · 1 hour");
  assert.equal(text({ State: "ended" }), "📞 Call ended");
  assert.deepEqual([text({ State: "missed" }), text({ State: "missed" }, "ada")], ["📞 Missed call", "📞 Call not answered"]);
  assert.deepEqual([text({ State: "declined" }), text({ State: "open" })], ["📞 Call declined", "📞 Call"]);
  const ofGroup = { State: "missed", Declined: ["ben"] };
  assert.deepEqual([text(ofGroup), text(ofGroup, "cy")], ["📞 Call declined", "📞 Missed call"]);
});

test("quotes and search results show the line's words, and its author cannot edit it", () => {
  slots.messageTexts.add((message) => message.BuiltInCall && lineText(message, "ben"));
  const Post = { ID: 9, User: "ada", Message: "stored", BuiltInCall: { State: "missed" } };
  assert.equal(excerpt(Post, 99), "📞 Missed call");
  assert.deepEqual(snippet({ Post, Marks: [[0, 3]] }), [{ text: "📞 Missed call", marked: false, code: false, block: false }]);
  assert.deepEqual(messageRights({ account: { ID: 1 }, name: "ada", rooms: new Map() }, Post), { edit: false, delete: true });
});

test("those who cannot be reached are named once for each cause, with the remedy", () => {
  const peer = (user, failure) => ({ user, failure, connection: failure ? "failed" : "connected" });
  const texts = failureTexts([peer("ada", "no_relay"), peer("ben", "no_relay"), peer("cy", null), peer("di", "relay_refused")]);
  assert.equal(texts.length, 2);
  assert.match(texts[0], /^There is no connection to Ada Byron and ben\. .* needs a TURN server/);
  assert.match(texts[1], /^There is no connection to di\. .* its secret/);
});

test("an end has a sentence unless one has left, also if only the server knows its code", () => {
  assert.equal(endText({ code: "left" }, ""), "");
  assert.match(endText({ code: "room_archived" }, ""), /^You are not in the call\. This room is archived/);
  assert.equal(endText({ code: "newer", detail: "Why." }, ""), "You are not in the call. Why.");
});

test("screen readers hear of arrivals, screens and lost connections, but not of a move to another device", () => {
  const peer = (user, connection = "connected", screen = false) => ({ user, connection, screen });
  assert.deepEqual(changesBetween([peer("ada")], [peer("ben")]).texts, ["Ada Byron has left the call.", "ben is in the call."]);
  assert.deepEqual(changesBetween([peer("ben")], [peer("ben", "reconnecting", true)]).texts, ["ben is sharing a screen.", "The connection to ben is interrupted."]);
  assert.deepEqual(changesBetween([peer("ben", "failed")], [peer("ben")]).texts, ["ben is connected again."]);
  assert.deepEqual(changesBetween([peer("ben")], [peer("ben", "connecting")]), { texts: [], hasJoined: false, hasLeft: false });
});

test("the clock has hours only when it needs them", () => {
  assert.deepEqual([-5, 247_000, 3_847_000].map(clockOf), ["0:00", "4:07", "1:04:07"]);
});
