// The client's flat calls: the request that each one makes.

import assert from "node:assert/strict";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { World } from "./fakes.mjs";

const message = { room: "a b", id: 7 };
const CALLS = [
  ["post", [{ room: "r", user: "u", text: "t" }], 'POST /rooms/r {"Message":"t","User":"u"}'],
  ["post", [{ room: "r", text: "t", urgent: true, confirm: true }], 'POST /rooms/r {"Message":"t","Urgent":true,"Confirm":true}'],
  ["delete", [message], "DELETE /rooms/a%20b/messages/7"],
  ["unreact", [{ ...message, emoji: "👍" }], "DELETE /rooms/a%20b/messages/7/reactions/%F0%9F%91%8D"],
  ["unpin", [message], "DELETE /rooms/a%20b/pins/7"],
  ["save", [message], "PUT /me/saved/a%20b/7 {}"],
  ["unsave", [message], "DELETE /me/saved/a%20b/7"],
  ["saved", [{ limit: 5, before: 9 }], "GET /me/saved?limit=5&before=9"],
  ["post", [{ room: "r", text: "t", replyTo: 3, threadOnly: true }], 'POST /rooms/r {"Message":"t","ReplyTo":3,"ThreadOnly":true,"KeepUnread":true}'],
  ["post", [{ room: "r", text: "t", replyTo: 3, threadOnly: true, keepUnreadAfter: 5000 }], 'POST /rooms/r {"Message":"t","ReplyTo":3,"ThreadOnly":true,"KeepUnread":false}'],
  ["post", [{ room: "r", text: "t", replyTo: 3, threadOnly: true, keepUnreadAfter: 5000, at: -5000 }], 'POST /rooms/r {"Message":"t","ReplyTo":3,"ThreadOnly":true,"KeepUnread":true}'],
  ["inbox", [{ unread: true, before: 9 }], "GET /me/inbox?unread=true&before=9"],
  ["setCalls", [{ builtIn: true, servers: [], relayOnly: false }], 'PUT /team/calls {"BuiltIn":true,"Servers":[],"RelayOnly":false}'],
  ["setCallService", [""], 'PUT /team/calls {"URL":""}'],
  ["callCredentials", [], "POST /team/calls/credentials"],
  ["roomCall", ["a b"], "GET /rooms/a%20b/call"],
  ["inboxCount", [], "GET /me/inbox/count"],
  ["sections", [], "GET /me/sections"],
  ["changeSection", [{ id: 7, collapsed: false }], 'PATCH /me/sections/7 {"Collapsed":false}'],
  ["orderSections", [[7, 3]], 'PUT /me/section-order {"Sections":[7,3]}'],
  ["deleteSection", [7], "DELETE /me/sections/7"],
  ["markDone", ["a", 9], 'PUT /me/rooms/a/done {"DoneID":9}'],
  ["markAllRead", [{ upTo: 9 }], "POST /me/read?up_to=9"],
  ["myThreads", ["a b", [3, 4]], "GET /me/threads/a%20b?ids=3%2C4"],
  ["setThread", [{ ...message, following: false }], 'PUT /me/threads/a%20b/7 {"Following":false}'],
  ["findPeople", ["an", 5], "GET /me/people?contains=an&limit=5"],
  ["allPeople", [], "GET /team/people"],
  ["profile", [], "GET /me/profile"],
  ["setProfile", [{ user: "bob", email: "a@example.org", shared: true }], 'PUT /users/bob/profile?shared=true {"Email":"a@example.org"}'],
  ["setProfile", [{ displayName: "Ann", title: "" }], 'PUT /me/profile {"DisplayName":"Ann","Title":""}'],
  ["setSettings", [{ timeZone: "UTC" }], 'PUT /me/settings {"TimeZone":"UTC"}'],
  ["setSettings", [{ quietTo: "", pausedUntil: null }], 'PUT /me/settings {"QuietTo":"","PausedUntil":null}'],
  ["settings", [], "GET /me/settings"],
  ["devices", [], "GET /me/devices"],
  ["addDevice", [{ endpoint: "e", keys: {} }, { page: "p" }], 'POST /me/devices {"endpoint":"e","keys":{},"Page":"p"}'],
  ["removeDevice", [7], "DELETE /me/devices/7"],
  ["testDevice", [7], "POST /me/devices/7/test"],
  ["setActive", [false], 'PUT /me/activity {"Active":false}'],
  ["pushSettings", [], "GET /team/push"],
  ["setPushSettings", [{ on: false }], 'PUT /team/push {"On":false}'],
  ["grants", [{ user: "a b" }], "GET /users/a%20b/grants"],
  ["confirmGrant", ["hook-7"], "POST /team/grants/hook-7/confirm"],
  ["revokeGrant", ["hook-7"], "DELETE /team/grants/hook-7"],
  ["soleRooms", ["a b"], "GET /users/a%20b/sole-rooms"],
  ["userHooks", ["a b"], "GET /users/a%20b/hooks"],
  ["takeOverHook", [{ user: "a", id: 7 }], "POST /users/a/hooks/7/take-over"],
  ["deleteUserMessages", ["a"], "DELETE /users/a/messages"],
  ["commands", ["a b"], "GET /rooms/a%20b/commands"],
  ["runCommand", [{ room: "r", command: "/go" }], 'POST /rooms/r/commands {"Command":"/go","Text":""}'],
  ["savedIn", ["a b"], "GET /me/saved/a%20b"],
  ["roomFiles", ["a b", { before: 9 }], "GET /rooms/a%20b/files?before=9"],
  ["bucket", [], "GET /team/bucket"],
  ["setTimeBack", [], "POST /team/time/set-back"],
  ["claimBucket", [{ force: true }], 'POST /team/bucket/claim {"Force":true}'],
  ["moveOutOfBucket", [], "POST /team/bucket/move-out {}"],
  ["dismissHealth", ["off_since_restore"], 'POST /team/health/dismiss {"Code":"off_since_restore"}'],
  ["health", [], "GET /team/health"],
  ["trash", [], "GET /team/trash"],
  ["trashRoom", ["r"], "POST /rooms/r/trash"],
  ["restoreRoom", ["r"], "POST /rooms/r/restore"],
  ["deleteRoom", ["r"], "DELETE /rooms/r"],
  ["deleteRoom", ["r", { dryRun: true }], "DELETE /rooms/r?dry_run=true"],
  ["addMember", [{ room: "r", user: "a/b", owner: true }], 'PUT /rooms/r/members/a%2Fb {"Role":"owner"}'],
  ["createToken", [{ label: "bot" }], 'POST /me/tokens {"Label":"bot"}'],
  ["revokeSession", [{ id: 3, user: "bob" }], "DELETE /users/bob/sessions/3"],
  ["addNode", [{ id: 4, url: "http://d:1" }], "POST /raft/4?role=voter http://d:1"],
  ["setRetention", [{ MaxAge: "1d" }, { room: "r" }], 'PUT /rooms/r/retention {"MaxAge":"1d"}'],
  ["register", [{ user: "a", password: "p", setup: "c", closed: true }], 'POST /users {"User":"a","Password":"p","Setup":"c","Closed":true}'],
  ["closePoll", ["a b", 7], 'PUT /rooms/a%20b/polls/7 {"Closed":true}'],
  ["closePoll", ["a b", { id: 7, closed: false }], 'PUT /rooms/a%20b/polls/7 {"Closed":false}'],
  ["setDefaultRooms", [null], 'PUT /team/default-rooms {"Rooms":null}'],
  ["createInvite", [{ external: true, qr: true }], 'POST /invites?qr=true {"Role":"external"}'],
  ["renameTeam", ["Us"], 'PUT /team/profile {"Name":"Us"}'],
  ["deleteHook", [message], "DELETE /rooms/a%20b/hooks/7"],
];

for (const [name, given, expected] of CALLS) {
  test(`${name} sends ${expected}`, async () => {
    const world = new World();
    const called = new RaftChat({ nodes: "http://a:1", io: world.io })[name](...given);
    const { method, url, body, answer } = world.request;
    assert.equal(`${method} ${url.pathname}${url.search} ${body ?? ""}`.trim(), expected);
    answer(200, []);
    await called;
  });
}

test("a plain call without a part of its path is refused before any request", async () => {
  const chat = new RaftChat({ nodes: "http://a:1", io: { fetch: () => assert.fail("a request was sent") } });
  await assert.rejects(chat.removeMember({ room: "r" }), { name: "TypeError", message: "removeMember() needs user." });
});
