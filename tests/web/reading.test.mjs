// What a reader is shown: the ends and labels of links, cards, the colours of code, quotes, files, and rooms offline.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { runsOf } from "../../web/code/worker.js";
import { connectionReporter } from "../../web/frame/connection.js";
import { Problem } from "../../web/raftchat.js";
import { LinkedMessages } from "../../web/state/linked.js";
import { ReadMarks } from "../../web/state/read-marks.js";
import { RoomFiles } from "../../web/state/room-files.js";
import { Session } from "../../web/state/session.js";
import { Store } from "../../web/state/store.js";
import { withCards } from "../../web/text/cards.js";
import { hrefsIn, placeOf, unexpectedHost, urlParts } from "../../web/text/links.js";
import { blocks } from "../../web/text/markdown.js";
import { Prism } from "../../web/vendor/prism.js";
import { FakeChat, fakeStorage } from "./fakes.mjs";
import { answered, settled } from "./page.mjs";

const stored = fakeStorage();
beforeEach(() => stored.clear());

test("a URL ends at the punctuation of any script, and a host at a script without spaces", () => {
  for (const [text, href] of [
    ["見て https://a.example/x。次は", "https://a.example/x"],
    ["（https://a.example/x）と", "https://a.example/x"],
    ["„https://a.example/x“ und", "https://a.example/x"],
    ["https://a.example/x، ثم", "https://a.example/x"],
    ["https://a.example/x—and", "https://a.example/x"],
    ["https://a.example:8080を見て", "https://a.example:8080"],
    ["https://ja.example/wiki/東京・大阪、", "https://ja.example/wiki/東京・大阪"],
    ["https://www.abc中文.com/", "https://www.abc中文.com/"],
    ["<https://a.example/一。二>", "https://a.example/一。二"],
  ]) {
    assert.deepEqual(hrefsIn(blocks(text)), [href]);
  }
});

test("a shortened URL shows the whole host that the browser will ask", () => {
  const tail = "/d/".padEnd(100, "x");
  const long = `${"bank.example.".repeat(8)}evil.example`;
  for (const [href, start] of [
    [`https://docs.example${tail}`, "docs.example/d/x"],
    [`http://docs.example${tail}`, "http://docs.example/d/x"],
    [`https://${long}${tail}`, `${long}/d/x`],
    [`https://bank.example${"-".repeat(70)}@evil.example${tail}`, "evil.example/d/x"],
    ["https://bank.example@evil.example/", "https://evil.example/"],
    ["https://evil.example\\@bank.example/", "https://evil.example/@"],
    [`https://аpple.example${tail}`, "xn--pple-43d.example/d/x"],
    ["https://a.example/\u202egpj.exe", "https://a.example/%E2%80%AE"],
  ]) {
    const parts = urlParts(href);
    assert.ok(parts[1].startsWith(start), parts[1]);
    assert.ok(parts[1].length <= Math.max(60, start.length + 10), parts[1]);
    assert.equal(new URL(parts.join("")).pathname, new URL(href).pathname);
  }
  assert.deepEqual(urlParts("https://a.example/東京"), ["", "https://a.example/東京", ""]);
});

test("a label that poses as another address is followed by the real host", () => {
  const host = (label) => unexpectedHost(label, "https://www.real.example/x");
  for (const label of ["https://bank.example", "bank.example/login…", "www.bank.example", "https://bank.example@real.example"]) {
    assert.equal(host(label), "www.real.example");
  }
  for (const label of ["the plan", "README.md", "real.example/x", "https://www.real.example"]) assert.equal(host(label), "");
});

test("only an address of this chat's own page names a message", () => {
  const place = (href) => placeOf(href, [new URL("https://chat.example/team/"), new URL("http://node2:12380")]);
  assert.deepEqual(place("https://chat.example/team/#/b%C3%BCro/12"), { room: "büro", id: 12 });
  assert.deepEqual(place("http://node2:12380/#/ops"), { room: "ops", id: 0 });
  const others = ["#/../12", "#/%ff/12", "#//invite/12", "x#/ops/12"].map((end) => `https://chat.example/team/${end}`);
  for (const href of [...others, "https://chat.example/#/ops/12", "https://evil.example/team/#/ops/12"]) {
    assert.equal(place(href), null, href);
  }
});

test("a link that an import wrote without --address leads into this chat, wherever it is served", () => {
  const place = (href) => placeOf(href, [new URL("https://chat.example/team/")]);
  assert.deepEqual(place("http://127.0.0.1:9121/#/ops/12"), { room: "ops", id: 12 });
  assert.equal(place("http://127.0.0.1:8080/#/ops/12"), null);
});

test("an attachment becomes a card with its colour, its title and its short fields side by side", () => {
  const long = "x".repeat(61);
  const text = `pretext\n> 🔴 **Disk**\n> at 93%\n> **severity:** critical\n> **region:** eu\n> **log:** ${long}\n\n> grey`;
  const fields = [{ name: "severity", inline: [" critical"] }, { name: "region", inline: [" eu"] }];
  const content = [
    { kind: "title", inline: ["Disk"] },
    { kind: "text", inline: ["at 93%"] },
    { kind: "fields", fields },
    { kind: "text", inline: [{ kind: "strong", inline: ["log:"] }, ` ${long}`] },
  ];
  assert.deepEqual(withCards(blocks(text)), [
    { kind: "text", inline: ["pretext"] },
    { kind: "card", colour: "red", blocks: content },
    { kind: "card", colour: "", blocks: [{ kind: "text", inline: ["grey"] }] },
  ]);
  assert.deepEqual(withCards(blocks("🟢 **Backup**\ndone")).map(({ colour }) => colour), ["green"]);
  for (const plain of ["done 🟢", "🟢"]) assert.deepEqual(withCards(blocks(plain)), blocks(plain));
});

test("the runs of code cover its text, and an unknown language has none", () => {
  const coloured = (text, language) => {
    let end = 0;
    const parts = runsOf(Prism, text, language).map(([length, colour]) => [text.slice(end, (end += length)), colour]);
    assert.equal(end, text.length);
    return parts.filter(([, colour]) => colour).map((part) => part.join(":"));
  };
  assert.deepEqual(coloured("def f(): '😀' # c", "py"), ["def:keyword", "f:name", "'😀':string", "# c:comment"]);
  assert.deepEqual(coloured("-a\n+b", "patch"), ["-a\n:deleted", "+b:inserted"]);
  for (const language of ["klingon", "constructor", "__proto__", "extend"]) assert.deepEqual(runsOf(Prism, "if", language), []);
  assert.equal(runsOf(Prism, "1 ".repeat(16_384), "json").length, 4000);
});

function page() {
  const chat = new FakeChat();
  const events = new Store();
  chat.on = (event, listener) => events.on(event, listener);
  const store = new Store();
  return { chat, events, store, session: new Session(store, chat, new ReadMarks(), () => {}) };
}

test("a quote follows edits, and goes with its message, its room and the login", async () => {
  const { chat, store, session } = page();
  const linked = new LinkedMessages(store, chat);
  const [first, gone, last] = [1, 2, 3].map(() => ({ room: "ops", id: chat.post("ops").ID }));
  chat.delete("ops", gone.id);
  await Promise.all([first, gone, last].map((place) => linked.want(place)));
  assert.deepEqual([first, gone, last].map((place) => linked.get(place)?.Message), ["m1", undefined, "m3"]);
  session.edited("ops", chat.edit("ops", first.id, "new"));
  session.deleted("ops", last.id);
  assert.deepEqual([linked.get(first).Message, linked.get(last)], ["new", null]);
  for (const end of [() => session.roleChanged("ops", null), () => store.setAccount({ ID: 7 })]) {
    await linked.want(first);
    assert.ok(linked.get(first));
    end();
    assert.equal(linked.get(first), null);
  }
});

test("an answer that was on its way when the room was lost is not shown", async () => {
  const { chat, store, session } = page();
  const [linked, request, place] = [new LinkedMessages(store, chat), answered(), { room: "ops", id: 1 }];
  chat.messages = request.call;
  linked.want(place);
  session.roleChanged("ops", null);
  await request.answer({ messages: [{ ID: 1 }] });
  assert.equal(linked.get(place), null);
});

test("the list of files takes pages, new files and deletions in any order", async () => {
  const { chat, store } = page();
  const [request, file] = [answered(), (ID) => ({ ID, Files: [{}] })];
  chat.roomFiles = request.call;
  store.setRoom("ops");
  const files = new RoomFiles(store, chat, () => {});
  files.more();
  store.changed("amended", { room: "ops", id: 8, message: null });
  for (const [room, message] of [["ops", file(10)], ["ops", { ID: 11 }], ["other", file(12)]]) {
    store.changed("arrived", { room, message });
  }
  await request.answer({ results: [9, 8, 7].map(file), next: 7 });
  files.more();
  await request.answer({ results: [file(3)], next: null });
  assert.deepEqual([files.messages.map(({ ID }) => ID), files.hasMore, request.calls[1][1].before], [[10, 9, 7, 3], false, 7]);
});

// Reads "ops", goes to "hall", does `meanwhile`, loses the network and returns to "ops".
async function backOffline(t, meanwhile) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const world = page();
  const { chat, store, session } = world;
  for (const room of ["ops", "ops", "ops", "hall"]) chat.post(room);
  await session.loadRooms();
  await session.open("ops");
  await session.open("hall");
  meanwhile(world);
  await settled();
  chat.messages = () => Promise.reject(new Problem("No node answers.", { status: 0 }));
  await session.open("ops");
  return { ...world, texts: () => store.timeline.window.messages.map(({ Message }) => Message) };
}

test("a room that was read stays readable offline, with what the stream told since, and is read again later", async (t) => {
  const { chat, store, texts } = await backOffline(t, ({ chat, session }) => {
    session.edited("ops", chat.edit("ops", 1, "new"));
    chat.delete("ops", 2);
    session.deleted("ops", 2);
    session.receive("ops", chat.post("ops"));
  });
  assert.deepEqual([texts(), store.timeline.problem], [["new", "m3", "m7"], ""]);
  chat.post("ops");
  delete chat.messages;
  t.mock.timers.tick(2000);
  await settled();
  assert.deepEqual(texts(), ["new", "m3", "m7", "m8"]);
});

for (const [why, end] of Object.entries({
  "a logout": ({ store }) => store.changed("logout"),
  "another account's login": ({ store }) => store.setAccount({ ID: 7 }),
  "the loss of the room": ({ session }) => session.roleChanged("ops", null),
  "a restore": ({ session }) => session.reset({ Reason: "epoch", Epoch: 2 }),
})) {
  test(`what was kept for reading offline is forgotten at ${why}`, async (t) => {
    const { store, texts } = await backOffline(t, end);
    assert.deepEqual([texts(), store.timeline.problem], [[], "No node answers."]);
  });
}

test("a reconnect is told without nodes or addresses", () => {
  const store = new Store();
  store.setConnection({ name: "open", node: new URL("http://127.0.0.1:22380") }, true);
  store.setReady(false);
  assert.equal(connectionReporter(store)().text, "Reconnecting. Your messages will be sent.");
});
