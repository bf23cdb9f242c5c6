// A room's settings where they need no document: who may do what, policies as they are written, what becomes of the page when
// a room is opened or removed.

import assert from "node:assert/strict";
import { test } from "node:test";

import { defaultAgeText, previewText, roomPreviewText } from "../../web/text/policy.js";
import { Problem, RaftChat } from "../../web/raftchat.js";
import { retentionCalls, roomFacts } from "../../web/state/lookups.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { aboutText, messageRights, rights, loadRoomAccess } from "../../web/state/rights.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { World } from "./fakes.mjs";

const refusedWith = (status, code) => new Problem("as the server says it", { status, code });
const OWNER_ONLY = refusedWith(403, "owner_only");
const ADMIN_ONLY = refusedWith(403, "admin_only");
const POLICY = { MaxAge: null, MaxMessages: null, MaxBytes: null };
const PUBLIC = { Name: "r", Messages: 3, Bytes: 300, FirstID: 1 };
const VAULT = { ...PUBLIC, Private: true, Role: "owner" };
const EMPTY = { Messages: 0, Bytes: 0, FirstID: 0 };
const ada = { User: "Ada", Role: "member" };
const root = { User: "root", Role: "admin" };
const may = (account, facts, refusal = null, auth = "optional") => rights({ auth, account }, { facts, refusal });

test("who may make a room private", () => {
  assert.equal(may(ada, null, ADMIN_ONLY).makePrivate, "");
  assert.match(may(ada, PUBLIC, ADMIN_ONLY).makePrivate, /in use/);
  assert.equal(may(root, PUBLIC).makePrivate, "");
  assert.match(may(null, null).makePrivate, /need to log in/);
  assert.match(may(null, PUBLIC, refusedWith(401, "login_required")).makePrivate, /need to log in/);
  assert.match(may(root, null, null, "open").makePrivate, /any name/);
});

test("whoever a login would help is known by what is refused, not by the words for it", () => {
  const needs = (...given) => may(...given).needsLogin;
  assert.equal(needs(null, null), true);
  assert.equal(needs(null, VAULT, refusedWith(401, "login_required")), true);
  assert.equal(needs(ada, PUBLIC, refusedWith(401, "login_required")), true);
  // It is private already, and what a guest may do to it is for the server to say.
  assert.equal(needs(null, { ...VAULT, Role: null }), false);
  assert.deepEqual([needs(ada, PUBLIC, ADMIN_ONLY), needs(root, PUBLIC), needs(null, null, null, "open")], [false, false, false]);
});

test("who may open a private room again, and when", () => {
  assert.match(may(ada, VAULT).open, /only an empty room/);
  assert.equal(may(ada, { ...VAULT, ...EMPTY }).open, "");
  // A deleted message is not told of any more, but counts until retention passes it.
  assert.match(may(ada, { ...VAULT, ...EMPTY, FirstID: 7 }).open, /only an empty room/);
  assert.match(may(ada, { ...VAULT, ...EMPTY, Role: "member" }, OWNER_ONLY).open, /Only owners/);
  assert.equal(may(root, { ...VAULT, ...EMPTY, Role: null }).open, "");
  assert.match(may(root, { ...VAULT, ...EMPTY, Role: null }, null, "open").open, /any name/);
});

test("members are there for members and administrators; policy and end for whom the server lets have the policy", () => {
  const { isPrivate, role, members, keep } = may(ada, { ...VAULT, Role: "member" }, OWNER_ONLY);
  assert.deepEqual([isPrivate, role, members], [true, "member", ""]);
  assert.match(keep, /Only owners/);
  assert.deepEqual([may(ada, VAULT).keep, may(root, { ...VAULT, Role: null }).members], ["", ""]);
  assert.match(may(null, PUBLIC, refusedWith(403, "loopback_only")).keep, /not set up yet/);
});

test("what a room is, in words", () => {
  const about = (account, facts, refusal) => aboutText(may(account, facts, refusal), facts);
  assert.equal(about(ada, VAULT), "Private room · you are an owner · 3 messages (300\u00a0B)");
  assert.match(about(ada, { ...VAULT, Role: "member" }, OWNER_ONLY), /you are a member/);
  assert.match(about(root, { ...VAULT, Role: null }), /you are not in it/);
  assert.match(about(ada, { ...PUBLIC, Messages: 1 }, ADMIN_ONLY), /^Public room · 1 message \(300\u00a0B\)$/);
  assert.match(about(null, null), /you are not in it/);
});

test("where somebody stands is what the server answers", async () => {
  const asked = [];
  const api = (policy, facts) => ({
    retention: async ({ room }) => {
      asked.push(["policy", room]);
      if (policy instanceof Error) throw policy;
      return policy;
    },
    rooms: async ({ all = false }) => {
      asked.push(["facts", all]);
      return { rooms: [facts(all)] };
    },
  });
  assert.deepEqual(await loadRoomAccess(api(OWNER_ONLY, () => VAULT), "r"), { facts: VAULT, keep: null, refusal: OWNER_ONLY });
  assert.deepEqual(asked.splice(0), [["policy", "r"], ["facts", false]]);
  // An administrator finds what is not his own.
  assert.deepEqual(await loadRoomAccess(api(POLICY, (all) => (all ? VAULT : null)), "r"), { facts: VAULT, keep: POLICY, refusal: null });
  assert.deepEqual(asked.splice(0), [["policy", "r"], ["facts", false], ["facts", true]]);
  // Somebody else does not even try; and where nothing can be told, nothing is.
  await loadRoomAccess(api(ADMIN_ONLY, () => null), "r");
  assert.equal(asked.splice(0).length, 2);
  await assert.rejects(loadRoomAccess(api(refusedWith(503, "no_leader"), () => null), "r"), { code: "no_leader" });
  // Of the last question too: what could not be told is not the same as that there is nothing.
  const failing = (problem) => (all) => {
    if (all) throw problem;
    return null;
  };
  await assert.rejects(loadRoomAccess(api(POLICY, failing(refusedWith(503, "no_leader"))), "r"), { code: "no_leader" });
  await assert.rejects(loadRoomAccess(api(POLICY, failing(refusedWith(0, ""))), "r"), { status: 0 });
  const refused = await loadRoomAccess(api(POLICY, failing(ADMIN_ONLY)), "r");
  assert.deepEqual(refused, { facts: null, keep: POLICY, refusal: null });
});

test("what is asked of a node about a room", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: ["http://n1:1"], io: world.io });
  const api = retentionCalls(chat, () => "r");
  const asked = async (call, status, answer) => {
    const done = call();
    await world.settle();
    const { method = "GET", url, body } = world.request;
    world.request.answer(status, answer);
    return [`${method} ${url.pathname}${url.search}${body ? ` ${body}` : ""}`, await done];
  };
  assert.deepEqual(await asked(() => retentionCalls(chat, () => "a b").policy(), 200, POLICY), ["GET /rooms/a%20b/retention", POLICY]);
  assert.deepEqual(await asked(() => api.removePolicy(), 204), ["DELETE /rooms/r/retention", null]);
  assert.deepEqual(await asked(() => chat.deleteRoom("r"), 204), ["DELETE /rooms/r", null]);
  assert.deepEqual(await asked(() => roomFacts(chat, "r"), 200, [PUBLIC]), ["GET /rooms?details=true&prefix=r&limit=1", PUBLIC]);
  assert.deepEqual(await asked(() => roomFacts(chat, "r", { all: true }), 200, [{ Name: "r2" }]), ["GET /rooms?details=true&prefix=r&limit=1&all=true", null]);
  const opened = await asked(() => chat.setPrivate("r", false), 200, { Name: "r", Private: false });
  assert.equal(opened[0], 'PUT /rooms/r {"Private":false}');
});

test("a change of retention is sent with the other limits as they are stored now", async () => {
  const world = new World();
  const chat = new RaftChat({ nodes: ["http://n1:1"], io: world.io });
  const sent = async (done) => {
    await world.settle();
    assert.equal(world.request.method ?? "GET", "GET");
    world.request.answer(200, { MaxAge: 60, MaxMessages: 5, MaxBytes: 9 });
    await world.settle();
    const { method, url, body } = world.request;
    world.request.answer(200, {});
    await done;
    return `${method} ${url.pathname}${url.search} ${body}`;
  };
  const [change, whole] = [{ MaxMessages: 7, MaxBytes: null }, '{"MaxAge":60,"MaxMessages":7,"MaxBytes":null}'];
  assert.equal(await sent(retentionCalls(chat, () => "r").setPolicy(change)), `PUT /rooms/r/retention ${whole}`);
  assert.equal(await sent(retentionCalls(chat).tryPolicy(change)), `PUT /retention?dry_run=true ${whole}`);
});

test("what a policy would delete, in words", () => {
  const oneDay = "The default retention period applies here: 1 day.";
  const nothing = { Messages: 0, Bytes: 0, Rooms: [], Truncated: false };
  assert.equal(previewText(nothing), "Nothing would be deleted now.");
  assert.equal(previewText({ ...nothing, Rooms: [{ Removed: true }] }), "1 room would be deleted now.");
  const some = { Messages: 1, Bytes: 2048, Rooms: [{}], Truncated: true };
  assert.equal(previewText(some), "More than 1 message (2.0\u00a0KiB) would be deleted now.");
  assert.equal(roomPreviewText({ Messages: 2, Bytes: 9, Removed: true }), "2 messages (9\u00a0B) and the room itself");
  assert.equal(defaultAgeText({ ...POLICY, Effective: { MaxAge: 86400 } }), oneDay);
  assert.equal(defaultAgeText({ ...POLICY, MaxAge: 60, Effective: { MaxAge: 60 } }), "");
  assert.equal(defaultAgeText({ ...POLICY, Effective: POLICY }), "");
  // An owner set it when the cluster kept messages longer.
  assert.equal(defaultAgeText({ ...POLICY, MaxAge: 172800, Effective: { MaxAge: 86400 } }), oneDay);
});

// A session on the room "board", whose messages and rooms are what the test says they are.
async function watching(role) {
  const store = new Store();
  const there = { messages: [{ ID: 1 }], rooms: [{ Name: "board", LastID: 1, Role: role || undefined }] };
  const chat = {
    entries: [],
    messages: async () => ({ messages: there.messages, hasOlder: false, hasNewer: false }),
    rooms: async () => ({ rooms: there.rooms, more: false }),
  };
  const session = new Session(store, chat, new ReadMarks(), () => {});
  session.setReady(true);
  await session.open("board");
  await session.loadRooms();
  const told = [];
  store.on("rights", (room) => told.push(room));
  return { store, session, chat, there, told };
}
const settled = () => new Promise(setImmediate);

test("a room that is opened again is there for its members and for those who had lost it", async () => {
  const { store, session, there, told } = await watching("owner");
  assert.equal(store.rooms.get("board").role, "owner");
  Object.assign(there, { messages: [], rooms: [] });
  session.roomOpened("board");
  await settled();
  assert.deepEqual(
    [store.rooms.get("board"), store.timeline.problem, store.timeline.window.messages, told],
    [undefined, "", [], ["board"]],
  );

  session.roleChanged("board", null);
  assert.deepEqual([store.timeline.refused, told.length], [true, 2]);
  assert.match(store.timeline.problem, /do not have access/);
  Object.assign(there, { messages: [{ ID: 7 }], rooms: [{ Name: "board", LastID: 7 }] });
  let listed = 0;
  store.on("rooms", () => (listed += Number(!store.timeline.refused)));
  session.roomOpened("board");
  await settled();
  assert.deepEqual(
    [store.timeline.refused, store.timeline.problem, store.timeline.window.messages],
    [false, "", [{ ID: 7 }]],
  );
  assert.equal(store.rooms.get("board").role, "");
  assert.ok(listed, "the list of rooms has it again");
});

test("a room that was removed here is empty; a private one is nobody's", async () => {
  const open = await watching("");
  Object.assign(open.there, { messages: [], rooms: [] });
  open.session.roomRemoved("board");
  await settled();
  assert.deepEqual(
    [open.store.timeline.window.messages, open.store.timeline.problem, open.store.rooms.has("board")],
    [[], "", false],
  );

  const { store, session } = await watching("owner");
  session.roomRemoved("board");
  assert.deepEqual([store.timeline.window.messages, store.timeline.refused], [[], true]);
});

test("however often a room is opened again, its page and the list are asked for once, and once more", async () => {
  const { store, session, chat } = await watching("");
  const asked = { rooms: 0, messages: 0 };
  const waiting = [];
  const page = (what, answer) => () => {
    asked[what] += 1;
    return new Promise((resolve) => waiting.push(() => resolve(answer)));
  };
  chat.rooms = page("rooms", { rooms: [{ Name: "board", LastID: 8 }], more: false });
  chat.messages = page("messages", { messages: [{ ID: 8 }], hasOlder: false, hasNewer: false });
  const answer = async () => {
    for (const one of waiting.splice(0)) one();
    await settled();
  };
  for (let n = 0; n < 100; n++) {
    session.roomOpened("board");
    session.roomOpened(`never seen ${n}`);
    session.roleChanged("attic", n % 2 ? "member" : null);
  }
  assert.deepEqual(asked, { rooms: 1, messages: 1 });
  await answer();
  assert.deepEqual(asked, { rooms: 2, messages: 2 });
  await answer();
  assert.deepEqual([asked, waiting, store.timeline.window.messages], [{ rooms: 2, messages: 2 }, [], [{ ID: 8 }]]);
  session.roomOpened("board");
  assert.deepEqual(asked, { rooms: 3, messages: 3 });
  // Whoever has gone elsewhere meanwhile has nothing of that room read once more.
  session.roomOpened("board");
  store.setRoom("elsewhere");
  await answer();
  assert.deepEqual(asked, { rooms: 4, messages: 3 });
});

test("a list of rooms that cannot be had is tried again once at a time", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { store, session, chat } = await watching("");
  store.connection = { name: "open" };
  let asked = 0;
  chat.rooms = async () => {
    asked += 1;
    throw refusedWith(404, "");
  };
  for (let n = 0; n < 5; n++) await session.loadRooms();
  assert.equal(asked, 5);
  t.mock.timers.tick(2000);
  await settled();
  assert.equal(asked, 6);
});

test("of a message only that is offered which the server does", () => {
  const guest = { account: null, auth: "optional", guestAdmin: "", name: "Ada", room: "r", rooms: new Map() };
  const known = { ...guest, account: { ID: 5, User: "Ada", Role: "member" } };
  const owner = { ...known, rooms: new Map([["r", { role: "owner" }]]) };
  const administrator = { ...known, account: { ...known.account, Role: "admin" } };
  const own = { ID: 7, User: "Ada" };
  const others = { ID: 8, User: "Bob" };
  const fromBefore = { ID: 3, User: "Ada" }; // a guest's, who had the name before the account
  const offers = (who, ...messages) =>
    messages.map((message) => {
      const rights = messageRights(who, message);
      return `${rights.edit ? "e" : ""}${rights.delete ? "d" : ""}`;
    });
  assert.deepEqual(offers(guest, own, others, { ID: 1, User: "" }), ["", "", ""]);
  assert.deepEqual(offers({ ...guest, name: "" }, { ID: 1, User: "" }), [""]);
  // Whoever is on the node's own machine while there is no administrator deletes; nobody can tell whose it is, so none edits.
  assert.deepEqual(offers({ ...guest, guestAdmin: "here" }, own, others), ["d", ""]);
  assert.deepEqual(offers({ ...guest, guestAdmin: "elsewhere" }, own), [""]);
  assert.deepEqual(offers(known, own, others, fromBefore), ["ed", "", ""]);
  assert.deepEqual(offers(owner, own, others, fromBefore), ["ed", "d", "d"]);
  assert.deepEqual(offers(administrator, own, others), ["ed", "d"]);
  // Where names are free, nothing is anybody's own.
  assert.deepEqual(offers({ ...known, auth: "open" }, own), [""]);
  assert.deepEqual(offers({ ...administrator, auth: "open" }, own, others), ["d", "d"]);
});
