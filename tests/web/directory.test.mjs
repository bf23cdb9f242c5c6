// The page's directory of people: the names that it shows, and how it follows the server.

import assert from "node:assert/strict";
import { test } from "node:test";

import { suggestPeople } from "../../web/room/suggestions.js";
import { authorName, People, people, shownName } from "../../web/state/people.js";
import { PeopleFeed } from "../../web/state/people-feed.js";
import { Store } from "../../web/state/store.js";
import { localTime } from "../../web/text/profile.js";
import { withoutRepeatedNames } from "../../web/text/repeated-name.js";

const TEAM = [
  { ID: 10, User: "bo", DisplayName: "Ben Okafor", Title: "Cook" },
  { ID: 11, User: "ann", DisplayName: "Ann Lée", Ambiguous: true },
  { ID: 12, User: "old", DisplayName: "Ben Olsen", Disabled: true },
  { ID: 13, User: "ruben" },
];
const settled = () => new Promise((resolve) => setTimeout(resolve));

test("only an account's own messages get its display name", () => {
  people.replace(TEAM);
  assert.deepEqual(["bo", "ann", "ruben"].map(shownName), ["Ben Okafor", "Ann Lée (@ann)", "ruben"]);
  const signed = [{ ID: 20 }, { ID: 9 }, { ID: 20, Guest: true }, { ID: 20, Hook: {} }];
  assert.deepEqual(signed.map((each) => authorName({ User: "bo", ...each })), ["Ben Okafor", "bo", "bo", "bo"]);
});

test("an untagged author without an account is marked if the name could pass for a person's", () => {
  people.replace(TEAM);
  const names = ["BEN okafor.", "Вen Okafor", "somebody"].map((User) => authorName({ User, ID: 20 }));
  assert.deepEqual(names, ["BEN okafor. (no account)", "Вen Okafor (no account)", "somebody"]);
});

test("a person who is called like a hook that has posted is marked", () => {
  people.replace(TEAM);
  people.noteProgram("ben okafor");
  assert.equal(shownName("bo"), "Ben Okafor (@bo)");
  people.replace([]);
});

test("completion finds a display name, writes the account's name, and leaves out who has left", () => {
  people.replace(TEAM);
  const offered = suggestPeople("ben", ["ruben", "old", "bo"]);
  assert.deepEqual(offered.map(({ text, name }) => [text, name]), [["@bo", "Ben Okafor"], ["@ruben", "ruben"]]);
  assert.deepEqual(people.find("LEE").map(({ User }) => User), ["ann"]);
});

test("the rest of a display name that was typed after a mention is shown once, and no other word is lost", () => {
  const team = new Map(Object.entries({ priya: "Priya Nair", mark: "Mark Will", juan: "Juan Carlos Pérez", 田中: "田中 太郎" }));
  const directory = { get: (/** @type {string} */ user) => ({ DisplayName: team.get(user) }) };
  const shown = (/** @type {string} */ name, /** @type {string} */ following) =>
    withoutRepeatedNames([{ kind: "mention", name }, following], directory)
      .map((part) => (part.kind ? `@${part.asTyped ? name : team.get(name)}` : part)).join("");
  assert.equal(shown("priya", " Nair, look"), "@Priya Nair, look");
  assert.equal(shown("priya", " nair"), "@priya nair");
  assert.equal(shown("priya", " Nairobi?"), "@Priya Nair Nairobi?");
  assert.equal(shown("mark", " will you"), "@mark will you");
  assert.equal(shown("juan", " Pérez hola"), "@Juan Carlos Pérez hola");
  assert.equal(shown("田中", "太郎さん"), "@田中 太郎さん");
});

test("twelve people with the same initials get twelve colours, and a newcomer changes nobody's", () => {
  const team = Array.from({ length: 12 }, (_, n) => ({ ID: n + 1, User: `u${n * 12}`, DisplayName: "Mei Lin" }));
  const directory = new People();
  const hues = () => team.map(({ User }) => directory.face(User).hue);
  directory.replace(team);
  const before = hues();
  directory.update([{ ID: 99, User: "a", DisplayName: "Max Lund" }]);
  assert.deepEqual([new Set(before).size, hues()], [12, before]);
});

test("the list is fetched once, changes during the fetch are kept, and a reconnect fetches only a new version", async () => {
  const [store, directory] = [new Store(), new People()];
  /** @type {any} */
  const chat = { answers: [], zones: [] };
  chat.onFrame = (flag, name, listener) => (chat.tell = (changes) => listener({ [name]: changes }));
  chat.allPeople = () => new Promise((resolve) => chat.answers.push(resolve));
  chat.setSettings = async (/** @type {object} */ settings) => chat.zones.push(settings);
  new PeopleFeed(store, chat, directory);
  store.setAccount({ ID: 13, User: "ruben" });
  chat.tell({ Version: "a", AsOf: 40 });
  chat.tell({ Version: "b", AsOf: 45, Changed: [{ ID: 10, User: "bo", DisplayName: "Stale" }], Removed: [] });
  chat.tell({ Version: "d", AsOf: 60, Changed: [], Removed: ["ann"] });
  chat.answers[0]({ people: TEAM, version: "c", index: 50 });
  await settled();
  assert.deepEqual([directory.parts("bo").name, directory.get("ann"), chat.zones.length], ["Ben Okafor", undefined, 1]);
  chat.tell({ Version: "d", AsOf: 70 });
  assert.equal(chat.answers.length, 1);
  chat.tell({ Version: "e", AsOf: 80 });
  assert.equal(chat.answers.length, 2);
  store.setAccount(null);
  chat.answers[1]({ people: TEAM, version: "e", index: 80 });
  await settled();
  assert.equal(directory.size, 0);
});

test("a local time names its city, and an unknown zone shows nothing", () => {
  const noon = new Date("2026-07-01T09:00:00Z");
  assert.match(localTime("Europe/Tallinn", noon), /^12:00.* in Tallinn$/);
  assert.match(localTime("Asia/Calcutta", noon), /:30.* in Kolkata$/);
  assert.match(localTime("UTC", noon), /9:00.* UTC$/);
  assert.equal(localTime("Mars/Base", noon), "");
});
