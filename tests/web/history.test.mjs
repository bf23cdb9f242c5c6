// The room that is open: what it shows is what was asked for, and has no hole, in whatever order things happen.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { Problem } from "../../web/raftchat.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { FakeChat, fakeStorage } from "./fakes.mjs";
import { settled } from "./page.mjs";

const stored = fakeStorage();
beforeEach(() => stored.clear());

const ids = ({ timeline: { window } }) => window.messages.map(({ ID }) => ID);

// A room "here" with so many messages, and a session that knows nothing of it yet.
function page(count) {
  const chat = new FakeChat();
  for (let n = 0; n < count; n++) chat.post("here");
  const store = new Store();
  return { chat, store, session: new Session(store, chat, new ReadMarks(), () => {}) };
}

test("a listener that throws leaves no hole in the room", async () => {
  const { chat, store, session } = page(3);
  await session.open("here");
  for (const topic of ["rooms", "arrived"]) {
    store.on(topic, () => {
      throw new Error("a component's fault");
    });
  }
  assert.throws(() => session.receive("here", chat.post("here")), /component/);
  assert.deepEqual(ids(store), [1, 2, 3, 4]);
});

// From here on pages come when the test says so, in any order: of each that is asked for, its cursor without how fresh it
// is to be, and what answers it: a page, or else what is there by then.
function held(chat) {
  const there = chat.messages.bind(chat);
  const asked = [];
  chat.messages = (room, { consistency, placeholders, ...cursor }, limit) =>
    new Promise((resolve, reject) => {
      const answer = async (page) => {
        resolve(page ?? (await there(room, cursor, limit)));
        await settled();
      };
      const fail = async () => {
        reject(new Problem("x", { status: 0 }));
        await settled();
      };
      asked.push({ cursor, answer, fail, now: () => there(room, cursor, limit) });
    });
  return asked;
}
const cursors = (asked) => asked.map(({ cursor }) => cursor);

test("a link to a message leads there, whatever is heard before its page is here", async () => {
  const { chat, store, session } = page(300);
  const asked = held(chat);
  session.open("here", 20);
  session.setReady(true);
  session.opened();
  session.refresh();
  await settled();
  assert.deepEqual(cursors(asked), [{ around: 20 }]);
  await asked[0].answer();
  assert.deepEqual([asked.length, store.timeline.show, store.timeline.following], [1, { id: 20, mark: true }, false]);
  assert.ok(ids(store).includes(20));
});

test("a link to a message leads there also if its page is asked for again", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { chat, store, session } = page(300);
  const asked = held(chat);
  session.open("here", 20);
  await asked[0].fail();
  t.mock.timers.tick(2000);
  await asked[1].fail();
  session.opened();
  // As another, who may see more.
  session.accountChanged({ ID: 7, User: "ada" });
  // What a node was asked that is gone may never be answered.
  chat.node = "another";
  session.opened();
  await settled();
  assert.deepEqual(cursors(asked), Array(5).fill({ around: 20 }));
  await asked[4].answer();
  assert.deepEqual(store.timeline.show, { id: 20, mark: true });
  t.mock.timers.tick(100_000);
  assert.equal(asked.length, 5);
});

test("of two pages that were asked for, the later one is shown, in whatever order they come", async () => {
  const { chat, store, session } = page(300);
  const asked = held(chat);
  session.open("here", 20);
  session.open("here", 200);
  await asked[0].answer();
  assert.deepEqual([store.timeline.loading, ids(store)], [true, []]);
  await asked[1].answer();
  assert.ok(ids(store).includes(200));
});

test("older messages that come after one has gone to the newest are let go of", async () => {
  const { chat, store, session } = page(500);
  await session.open("here", 100);
  const asked = held(chat);
  store.timeline.loadOlder();
  store.timeline.toEnd();
  assert.deepEqual(cursors(asked), [{ before: 70 }, {}]);
  await asked[1].answer();
  await asked[0].answer();
  assert.deepEqual([ids(store)[0], ids(store).length, store.timeline.loading], [441, 60, false]);
  // And if it cannot be had, nothing is held up.
  store.timeline.loadOlder();
  await asked[2].answer();
  assert.equal(ids(store)[0], 341);
});

const hasNoHole = (store, last) => {
  const all = ids(store);
  assert.deepEqual(all, Array.from(all, (_, n) => all[0] + n));
  assert.equal(all.at(-1), last);
};

for (const [burst, following] of [[300, true], [380, true], [380, false]]) {
  test(`older messages that ${burst} new ones overtake leave no hole and keep the newest, if the reader ${following ? "follows the end" : "has just scrolled up"}`, async () => {
    const { chat, store, session } = page(500);
    await session.open("here");
    const asked = held(chat);
    store.timeline.following = true;
    store.timeline.loadOlder();
    for (let n = 0; n < burst; n++) session.receive("here", chat.post("here"));
    store.timeline.following = following;
    await asked[0].answer();
    hasNoHole(store, 500 + burst);
    assert.deepEqual([store.timeline.window.hasNewer, store.timeline.loading], [false, false]);
  });
}

test("what comes while the newest page is on its way is there with it", async () => {
  const { chat, store, session } = page(500);
  await session.open("here", 300);
  const asked = held(chat);
  store.timeline.toEnd();
  const before = await asked[0].now();
  session.receive("here", chat.post("here"));
  await asked[0].answer(before);
  session.receive("here", chat.post("here"));
  hasNoHole(store, 502);

  await session.open("here", 500);
  session.open("elsewhere");
  await asked[1].answer();
  session.open("here", 480);
  await asked[2].answer();
  store.timeline.loadNewer();
  assert.equal(asked.length, 3, "the end is here");
});

test("what comes while one scrolls to the end is there, too", async () => {
  const { chat, store, session } = page(200);
  await session.open("here", 100);
  const asked = held(chat);
  store.timeline.loadNewer();
  const before = await asked[0].now();
  session.receive("here", chat.post("here"));
  const edited = { ...chat.post("here"), Message: "edited" };
  session.receive("here", { ...edited, Message: "x" });
  session.edited("here", edited);
  const deleted = chat.post("here");
  session.receive("here", deleted);
  session.deleted("here", deleted.ID);
  await asked[0].answer(before);
  hasNoHole(store, 202);
  assert.equal(store.timeline.window.messages.at(-1).Message, "edited");
});

test("what is caught up with has no hole, though others come meanwhile and a page has to be asked for again", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { chat, store, session } = page(10);
  await session.open("here");
  // The page was read before the stream began, so it tells nothing of these.
  for (let n = 0; n < 250; n++) chat.post("here");
  const asked = held(chat);
  session.opened();
  await settled();
  session.receive("here", chat.post("here"));
  await asked[0].fail();
  t.mock.timers.tick(2000);
  await settled();
  for (let n = 1; n < 4; n++) {
    session.receive("here", chat.post("here"));
    await asked[n].answer();
  }
  assert.deepEqual(cursors(asked), [{ after: 10 }, { after: 10 }, { after: 110 }, { after: 210 }]);
  hasNoHole(store, 264);
});

test("whoever is too far behind to catch up finds what follows when he scrolls there", async () => {
  const { chat, store, session } = page(10);
  await session.open("here");
  for (let n = 0; n < 800; n++) chat.post("here");
  session.opened();
  session.receive("here", chat.post("here"));
  await settled();
  hasNoHole(store, 510);
  assert.deepEqual([store.timeline.window.hasNewer, store.timeline.following], [true, false]);
  assert.equal(store.timeline.below, 0, "how many follow is unknown");
  for (let n = 0; n < 4; n++) await store.timeline.loadNewer();
  hasNoHole(store, 811);
});

test("what came while the stream was away is found below a line; what comes later has none", async () => {
  const { chat, store, session } = page(10);
  session.setReady(true);
  await session.open("here");
  session.opened();
  await settled();
  store.timeline.read(10);
  session.receive("here", chat.post("here"));
  assert.equal(store.timeline.divider, null);
  store.timeline.read(11);
  // Nothing was missed.
  session.opened();
  await settled();
  session.receive("here", chat.post("here"));
  assert.equal(store.timeline.divider, null);
  for (const who of ["stream", "page"]) {
    const last = store.timeline.window.last;
    store.timeline.read(last);
    const missed = [chat.post("here"), chat.post("here")];
    session.opened();
    if (who === "stream") for (const message of missed) session.receive("here", message);
    await settled();
    assert.deepEqual([store.timeline.divider, store.timeline.window.last], [last, last + 2]);
  }
});

const shown = ({ timeline: { window } }, id) => window.messages.find(({ ID }) => ID === id)?.Message;

for (const [where, target] of [["at the end", 0], ["at a message far above", 100]]) {
  test(`what was changed after a page was read and before the stream began is shown as it is (${where})`, async () => {
    const { chat, store, session } = page(300);
    await session.open("here", target);
    const [edited, deleted] = ids(store).slice(3);
    chat.edit("here", edited, "new");
    chat.delete("here", deleted);
    const before = ids(store);
    // Where there are no WebSockets, none ever begins.
    session.refresh();
    await settled();
    assert.deepEqual([shown(store, edited), ids(store)], ["new", before.filter((id) => id !== deleted)]);
    chat.edit("here", edited, "newer");
    session.setReady(true);
    store.setConnection({ name: "open" });
    session.opened();
    await settled();
    assert.equal(shown(store, edited), "newer");
    assert.equal(store.timeline.below, 0);
    // From then on the stream tells.
    const asked = held(chat);
    session.opened();
    assert.deepEqual(cursors(asked), target ? [] : [{ after: 300 }]);
  });
}

test("a page that was read before a change was told does not bring back what was there", async () => {
  const { chat, store, session } = page(500);
  const asked = held(chat);
  const old = async (n, ...changed) => {
    const read = await asked[n].now();
    const [edited, deleted] = changed;
    session.edited("here", chat.edit("here", edited, "new"));
    chat.delete("here", deleted);
    session.deleted("here", deleted);
    await asked[n].answer(read);
    assert.deepEqual(changed.map((id) => [shown(store, id), ids(store).includes(id)]), [["new", true], [undefined, false]]);
  };
  session.open("here", 300);
  await old(0, 299, 301);
  store.timeline.loadOlder();
  await old(1, 250, 251);
  store.timeline.loadNewer();
  await old(2, 350, 351);
  store.timeline.loadNewer();
  await asked[3].answer();
  session.opened();
  chat.post("here");
  chat.post("here");
  await old(4, chat.index - 1, chat.index);
  // A page may know of a later change than was told.
  chat.edit("here", 299, "newer");
  for (const target of [20, 299]) {
    session.open("here", target);
    await asked.at(-1).answer();
  }
  assert.equal(shown(store, 299), "newer");
});

test("one's own message that goes out while there is no stream hides none that others wrote before it", async () => {
  const { chat, store, session } = page(10);
  const post = () => {
    chat.post("here", "bob");
    chat.post("here", "bob");
    const own = chat.post("here", "ada");
    session.outboxChanged({ key: `k${own.ID}`, room: "here", user: "ada", text: own.Message, state: "sent", ...own });
  };
  await session.open("here");
  store.timeline.read(10);
  post();
  // First where there are no WebSockets, then when the stream opens.
  session.refresh();
  await settled();
  hasNoHole(store, 13);
  post();
  store.setConnection({ name: "open" });
  session.opened();
  await settled();
  hasNoHole(store, 16);
  store.timeline.read(16);
  store.setConnection({ name: "waiting" });
  post();
  store.timeline.read(19);
  store.setConnection({ name: "open" });
  session.opened();
  await settled();
  hasNoHole(store, 19);
  assert.equal(store.timeline.divider, 16);
});

test("a line is of the room that was open when the stream came back", async () => {
  const { chat, store, session } = page(10);
  chat.post("ops");
  await session.open("here");
  store.timeline.read(10);
  session.opened();
  await settled();
  const asked = held(chat);
  session.opened();
  session.open("ops");
  session.receive("ops", chat.post("ops"));
  for (const each of asked) await each.answer();
  session.receive("ops", chat.post("ops"));
  assert.deepEqual([store.timeline.divider, ids(store)], [11, [11, 12, 13]], "above its own first unread message");
});

test("whoever reads above keeps his line when the stream is back", async () => {
  const { chat, store, session } = page(10);
  await session.open("here");
  session.opened();
  await settled();
  Object.assign(store.timeline, { following: false, divider: 5 });
  chat.post("here");
  session.opened();
  await settled();
  assert.deepEqual([store.timeline.divider, store.timeline.window.last], [5, 11]);
});

test("where the history has a break there is a mark also in rooms that are opened later", async () => {
  const { chat, store, session } = page(3);
  for (const room of ["trimmed", "whole", "never opened"]) for (let n = 0; n < 4; n++) chat.post(room);
  const open = async (room) => {
    await session.open(room);
    store.timeline.read(store.timeline.window.last);
    // Each is above the first message that is left.
    assert.ok(store.timeline.marks.every(({ after }) => after < store.timeline.window.first));
    return store.timeline.marks.map(({ text }) => text.split(" ")[0]);
  };
  await session.loadRooms();
  for (const room of ["trimmed", "whole", "here"]) assert.deepEqual(await open(room), []);
  for (const room of ["trimmed", "never opened"]) {
    chat.post(room);
    chat.there.get(room).messages.splice(0, 4);
  }
  session.reset({ Reason: "trimmed", Since: chat.index, Epoch: 1 });
  await settled();
  assert.deepEqual(await open("trimmed"), ["Older"]);
  assert.deepEqual(await open("whole"), []);
  assert.deepEqual(await open("never opened"), []);
  assert.deepEqual(await open("trimmed"), ["Older"]);
  session.reset({ Reason: "epoch", Since: chat.index, Epoch: 2 });
  await settled();
  assert.deepEqual(await open("whole"), ["The"]);
  assert.deepEqual(await open("trimmed"), ["The"]);
});

for (const order of ["answer, frame", "frame, answer"]) {
  test(`an own reply that the server keeps in its thread leaves the room: ${order}`, async () => {
    const { chat, store, session } = page(1);
    await session.open("here");
    const own = { ...chat.post("here"), ReplyTo: 1, Thread: 1, ThreadOnly: true };
    const entry = { key: "k", room: "here", user: "ada", text: own.Message, replyTo: 1, thread: 1, state: "sending" };
    session.outboxChanged(entry);
    const steps = {
      answer: () => session.outboxChanged(Object.assign(entry, { state: "sent", ID: own.ID, PostedAt: own.PostedAt })),
      frame: () => session.receive("here", own),
    };
    for (const step of order.split(", ")) steps[step]();
    assert.deepEqual(ids(store), [1]);
    assert.equal(store.timeline.window.find(own.ID), undefined, "a quote of it must not say that it was deleted");
  });
}

test("a thread that closes while it loads and catches up does not freeze the tab", async () => {
  const { chat, session } = page(1);
  const asked = held(chat);
  const thread = session.openTimeline("here", 0, 1);
  const caughtUp = thread.history.catchUp();
  thread.close();
  await asked[0].answer();
  assert.equal(await caughtUp, null);
});
