// Mentions, threads, quotes, reactions and pins, as far as they need no document.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { Problem, RaftChat } from "../../web/raftchat.js";
import { reactionText } from "../../web/room/conversation.js";
import { findEmoji, toned } from "../../web/room/emoji.js";
import { emojiLabels } from "../../web/room/emoji-labels.js";
import { layOut } from "../../web/room/layout.js";
import { namedEmoji, suggestPeople, suggestRooms, unfinished } from "../../web/room/suggestions.js";
import { roomTags } from "../../web/text/room-names.js";
import { briefText } from "../../web/ui/element.js";
import { isMentioned, mentions } from "../../web/state/mentions.js";
import { StoredOutbox } from "../../web/state/outbox.js";
import { Pins } from "../../web/state/pins.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { MessageWindow } from "../../web/state/window.js";
import { FakeChat, fakeStorage, ID, World } from "./fakes.mjs";
import { answered, settled } from "./page.mjs";

await emojiLabels.load();

const stored = fakeStorage();
beforeEach(() => stored.clear());

const ids = (messages) => messages.map((message) => message.ID);

async function room(count) {
  const [chat, store] = [new FakeChat(), new Store()];
  for (let n = 0; n < count; n++) chat.post("r");
  const session = new Session(store, chat, new ReadMarks(), () => {});
  await session.loadRooms();
  await session.open("r");
  return { chat, store, session };
}

test("@channel and @everyone mention everybody, and an escaped @ nobody", () => {
  for (const text of ["@channel", "@Everyone!"]) assert.ok(mentions(text, "yan"), text);
  for (const text of ["\\@all", "\\@yan", "@channels"]) assert.ok(!mentions(text, "yan"), text);
});

test("a longer name is no mention of its beginning", () => {
  for (const text of ["@yan.li", "@all-hands", "@yan-2", "@yan@example.org"]) assert.ok(!mentions(text, "yan"), text);
  for (const text of ["ask @yan.", "@yan... well", "@all - look"]) assert.ok(mentions(text, "yan"), text);
  assert.ok(mentions("@yan.li", "yan.li"));
  assert.ok(!isMentioned({ Message: "@Yan Li", Mentions: ["Yan Li"] }, "Yan"));
});

test("completion starts at a word's beginning, outside code and addresses", () => {
  assert.deepEqual(unfinished("hi (@Ben Ok"), { start: 4, sign: "@", query: "Ben Ok" });
  assert.deepEqual(unfinished("@ben :roc"), { start: 5, sign: ":", query: "roc" });
  for (const text of ["a@b", "`@b", "```\n@b", "@ben ", "x.org/@b", "12:30", "ha :D"]) assert.equal(unfinished(text), null);
});

test("the closest name is suggested first, and many people leave room for @here and @all", () => {
  const texts = (...given) => suggestPeople(...given).map(({ text }) => text);
  assert.deepEqual(texts("al", ["Sal", "Alma", "al", "Alma", "bo"]), ["@al", "@Alma", "@all", "@Sal"]);
  assert.deepEqual(texts("", [..."abcdefghijk"]).slice(5), ["@f", "@here", "@all"]);
});

test("flags and pasted emoji are found, and only people take a skin tone", () => {
  assert.deepEqual(["flag japan", "👩🏽‍💻", "otter"].map((query) => findEmoji(query)[0].emoji), ["🇯🇵", "👩🏽‍💻", "🦦"]);
  assert.deepEqual(["✌️", "🧑‍💻", "🚀", "👍🏻"].map((emoji) => toned(emoji, "🏾")), ["✌🏾", "🧑🏾‍💻", "🚀", "👍🏻"]);
});

test("a reaction names the user first, and counts a crowd", () => {
  const text = reactionText({ Emoji: "👍🏾", Count: 15, Users: [..."abcdefghijklmno"] }, "o");
  assert.match(text, /^You, a, .* k, and 3 others reacted with thumbs up$/);
});

test("of a frame and a page, the later in the log wins", () => {
  const window = new MessageWindow();
  window.change({ ...ID(1), Pinned: true }, 5);
  const pinned = [4, 5, 6].map((index) => (window.replace([ID(1)], { index }), window.find(1).Pinned));
  assert.deepEqual(pinned, [true, true, undefined]);
});

test("a reply keeps its parent through a reload, and under a new key", async () => {
  const world = new World();
  const client = () => new RaftChat({ nodes: ["http://node"], outbox: new StoredOutbox("tab"), io: world.io });
  const { key } = client().send({ room: "r", text: "t", replyTo: 7, thread: 3 });
  await world.pass(24 * 3600_000);
  const chat = client();
  chat.start();
  chat.retry(key);
  assert.deepEqual([JSON.parse(world.request.body).ReplyTo, chat.entries[0].thread], [7, 3]);
  assert.notEqual(chat.entries[0].key, key);
});

test("an own post gets its mentions when the stream brings it", async () => {
  const { store, session } = await room(1);
  session.outboxChanged({ key: "k", room: "r", user: "ada", text: "m2", state: "sent", ID: 2, PostedAt: ID(2).PostedAt });
  session.receive("r", { ...ID(2), Mentions: ["bob"] });
  assert.deepEqual(store.timeline.window.find(2), { ...ID(2), Mentions: ["bob"] });
});

test("a thread takes only its replies, and reading it leaves the room unread", async () => {
  const { store, session } = await room(1);
  const thread = session.openTimeline("r", 0, 1);
  await settled();
  for (const each of [ID(2), { ...ID(3), ReplyTo: 1, Thread: 1 }, { ...ID(4), ReplyTo: 3, Thread: 1 }]) {
    session.receive("r", each);
  }
  thread.read(4);
  assert.equal(store.rooms.get("r").unread, 3);
  const rows = layOut(thread, [{ key: "k", room: "r" }], new Date()).flatMap((day) => day.rows);
  assert.deepEqual(rows.map(({ key, quotes }) => (quotes ? `${key}>${quotes}` : key)), ["m1", "replies", "m3", "m4>3"]);
});

test("a quote from outside the window follows edits and deletions, and goes with the right to read", async () => {
  const { chat, store, session } = await room(100);
  const { quotes } = store.timeline;
  chat.delete("r", 3);
  const fetched = Promise.all([1, 2, 3].map((id) => quotes.want(id)));
  session.deleted("r", 2);
  await fetched;
  assert.deepEqual([quotes.get(1).Message, quotes.get(2), quotes.get(3)], ["m1", null, null]);
  session.edited("r", chat.edit("r", 1, "new"));
  assert.equal(quotes.get(1).Message, "new");
  session.roleChanged("r", null);
  assert.equal(quotes.get(1), undefined);
});

test("the pinned list has the changes that overtook its answer", async () => {
  const { store, session } = await room(3);
  const request = answered();
  const pins = new Pins(store, request.call, () => {});
  session.deleted("r", 1);
  session.changed("r", { ...ID(3), Pinned: true }, 5);
  session.changed("another", { ...ID(4), Pinned: true }, 6);
  await request.answer([ID(2), ID(1)]);
  assert.deepEqual(ids(pins.messages), [3, 2]);
});

test("a reaction is repeated through an election, before the next change of its message", async (t) => {
  const { chat, session } = await room(1);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const request = answered();
  chat.react = request.call;
  const results = Promise.all([true, false].map((on) => session.conversation.react("r", 1, "👍", on)));
  await settled();
  await request.fail(new Problem("no leader", { status: 503 }));
  t.mock.timers.tick(1000);
  await settled();
  await request.answer(null);
  await request.fail(new Problem("refused", { status: 409 }));
  assert.deepEqual([request.calls.map(([{ on }]) => on), await results], [[true, true, false], ["", "refused"]]);
});

test("a name is completed only where it would mention somebody", () => {
  for (const text of ["_@b", "**@b", "@ann/@b", "> a\n@b"]) assert.equal(unfinished(text)?.query, "b", text);
  for (const text of ["\\@b", "> @b", "a_@b", "नमस्ते@b", "https://x.org/?a,@b"]) assert.equal(unfinished(text), null, text);
});

test("an account that is named like a group is offered with the group's note", () => {
  const offered = (query) => suggestPeople(query, ["Channel", "chang"]).map(({ text, note }) => [text, Boolean(note)]);
  assert.deepEqual(offered("chan"), [["@chang", false], ["@channel", true]]);
  assert.deepEqual(offered("c"), [["@chang", false]]);
});

test("a name is completed right after Chinese text", () => {
  assert.deepEqual(unfinished("你好@zo"), { start: 2, sign: "@", query: "zo" });
});

test("@here promises the same as @all", () => {
  assert.equal(suggestPeople("here", [])[0].note, suggestPeople("all", [])[0].note);
});

test("rooms are completed and linked, but not numbers, headings or parts of addresses", () => {
  const rooms = new Map(Object.entries({ "ops-eu": {}, ops: {}, "ops room": {}, "ops-dm": { direct: [] }, 日本: {} }));
  assert.deepEqual(unfinished("@ben in #op"), { start: 8, sign: "#", query: "op" });
  for (const text of ["#", "# ", "#12", "a#op", "x.org/#op", "`#op"]) assert.equal(unfinished(text), null);
  assert.deepEqual(suggestRooms("OP", rooms).map(({ text }) => text), ["#ops", "#ops-eu", "#ops room"]);
  const linked = roomTags("#ops. (#ops-eu) #日本 #opsx #ops-us /#ops ##ops a#ops #ops room is #ops rooms", rooms);
  assert.deepEqual(linked.map(({ name }) => name), ["ops", "ops-eu", "日本", "ops room", "ops"]);
});

test("only the whole name of an emoji is replaced", () => {
  const typed = ["tada:", "thumbsup:", "thumbs_up:", "+1:", "smile:", "tad:", "tada"];
  assert.deepEqual(typed.map(namedEmoji), ["🎉", "👍", "👍", "👍", "😄", null, null]);
});

test("a date of another year says which", () => {
  assert.match(briefText(new Date(2001, 1, 3)), /2001/);
});
