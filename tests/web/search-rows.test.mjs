// The rows of a search without the document: their order, their pages, and how they follow changes.

import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";

import { Quoted } from "../../web/reader/quoted.js";
import { completions, KINDS } from "../../web/search/query.js";
import { Finder } from "../../web/state/finder.js";
import { followChanges } from "../../web/state/found-changes.js";
import { allLackOneWord, hasWords, lackedWords, passagesOf, repliesOf } from "../../web/state/found-rows.js";
import { takeExpired } from "../../web/state/retention.js";
import { Store } from "../../web/state/store.js";

/** @param {number} ID */
const passage = (ID) => ({ Post: { ID }, Marks: [] });
/** A conversation whose last message is its best. @param {number[]} ids @returns {any} */
const row = (...ids) => ({ RoomName: "ops", ...passage(Math.max(...ids)), Conversation: { ID: ids[0], Replies: ids.length - 1, Posts: ids.map(passage) } });

/** A finder whose requests wait until the test answers them. */
function searching(text = "budget") {
  /** @type {{ options: any, resolve: (page: unknown) => void, reject: (problem: unknown) => void }[]} */
  const asked = [];
  const search = (/** @type {string} */ _, /** @type {unknown} */ options) => new Promise((resolve, reject) => asked.push({ options, resolve, reject }));
  const [store, chat] = [new Store(), Object.assign(new EventEmitter(), { search })];
  const app = /** @type {any} */ ({ store, chat });
  const finder = Object.assign(new Finder(app, () => {}), { findsPeople: false });
  followChanges(app, finder);
  finder.ask(text);
  finder.finish();
  const settle = () => new Promise((resolve) => setImmediate(resolve));
  const answer = (/** @type {unknown[]} */ results, /** @type {string | null} */ next = null) => {
    asked.at(-1)?.resolve({ results, next });
    return settle();
  };
  const shown = () => finder.results.map((each) => passagesOf(each).map(({ Post }) => Post.ID));
  return { store, chat, finder, asked, answer, settle, shown };
}

test("a search is ranked only if it has a word beside its filters", () => {
  for (const text of ["plan", "from:zoe plan", '"a plan"', "--force", "note:x"]) assert.ok(hasWords(text), text);
  for (const text of ["", 'from:"Mei Lin" is:open', '-plan -"a b" has::eyes:', "IS：done"]) assert.ok(!hasWords(text), text);
  assert.deepEqual(["plan", "has:file"].map((text) => searching(text).asked[0].options.order), ["relevance", undefined]);
});

test("a further page follows the cursor and repeats no conversation", async () => {
  const { finder, asked, answer, shown } = searching();
  await answer([row(1, 2), row(3)], "abc");
  finder.more();
  assert.equal(asked[1].options.cursor, "abc");
  await answer([row(1, 5), row(4)]);
  assert.deepEqual(shown(), [[1, 2], [3], [4]]);
});

test("a node that cannot rank is asked for the newest messages, and the finder says so", async () => {
  const { finder, asked, answer, settle, shown } = searching();
  asked[0].reject({ code: "invalid_query" });
  await settle();
  await answer([passage(7)]);
  assert.deepEqual([asked[1].options.order, finder.usedOrder, finder.problem, shown()], [undefined, "newest", "", [[7]]]);
  finder.ask("");
  assert.equal(finder.usedOrder, "relevance");
});

test("a deleted message leaves its row at once, and the server is asked about the rest", async () => {
  const { chat, asked, answer, shown } = searching();
  await answer([row(1, 2, 3), row(4)]);
  chat.emit("deleted", "ops", 4);
  chat.emit("deleted", "ops", 99);
  assert.deepEqual([shown(), asked.length], [[[1, 2, 3]], 1]);
  chat.emit("deleted", "ops", 3);
  assert.deepEqual([shown(), asked.length], [[[1, 2]], 2]);
});

test("an answer under way does not bring back a deleted message or a lost room", async () => {
  const { store, chat, answer, shown } = searching();
  chat.emit("deleted", "ops", 1);
  store.changed("lost", "board");
  await answer([row(1, 2), { ...row(3), RoomName: "board" }]);
  assert.deepEqual(shown(), [[2]]);
});

test("retention removes expired messages from the rows, but not a note", async () => {
  const { store, answer, shown } = searching();
  await answer([row(1, 5), row(2), { RoomName: "ops", ...passage(3), IsNote: true }]);
  takeExpired(store, "ops", 4);
  assert.deepEqual(shown(), [[5], [3]]);
});

test("a row counts a new reply without a request, and is asked for again after an edit of its question", async () => {
  const { chat, finder, asked, answer } = searching();
  await answer([row(1, 2)]);
  chat.emit("changed", "ops", { ID: 1, Replies: 2 });
  chat.emit("changed", "ops", { ID: 2 });
  assert.deepEqual([repliesOf(finder.results[0]), asked.length], [2, 1]);
  chat.emit("edited", "ops", { ID: 1 });
  assert.equal(asked.length, 2);
});

test("only a word that all rows lack may be a typo", () => {
  const lacking = (/** @type {string[]} */ ...Lacks) => ({ ...row(1), Lacks });
  assert.ok(allLackOneWord([lacking("a", "b"), lacking("b")]));
  assert.ok(!allLackOneWord([lacking("a"), lacking("b")]));
  assert.deepEqual(lackedWords(lacking("plan", "budg*")), ["plan", "budg"]);
});

test("a correction is looked for in whole conversations, as the words are", async () => {
  const { asked, answer } = searching("pritner spooler");
  await answer([{ ...row(1, 2), Lacks: ["pritner"] }]);
  assert.deepEqual([asked[1].options.match, asked[1].options.order], ["fuzzy", "relevance"]);
});

test("a half-typed filter is completed, unless it stands in quotation marks", () => {
  const offered = (/** @type {string} */ text) => completions(text, KINDS.flat()).map(({ filter, rest }) => rest + filter.term);
  assert.deepEqual(offered('"a b" IS:'), ['"a b" is:pinned', '"a b" is:open', '"a b" is:done']);
  assert.deepEqual(offered("has:r"), ["has:replies"]);
  for (const text of ['"a is:', "this:", "is:unread", "is:open ", "-is:"]) assert.deepEqual(offered(text), [], text);
});

test("the reader picks the hit that has the words around a quote's longest mark", () => {
  const quoted = new Quoted(["…", "the", " Zürich ", "office", " opens,2027"].map((text, n) => ({ text, marked: n % 2 === 1 })));
  const [other, near, exact] = ["an office", "Zurich office", "the Zürich office opens · 2027"].map((excerpt) => ({ excerpt }));
  assert.equal(quoted.word, "office");
  assert.equal(quoted.among([other, near, exact], true), exact);
  assert.equal(quoted.among([other, near], true), undefined);
  assert.equal(quoted.among([other, near], false), near);
  assert.equal(quoted.among([], false), undefined);
});
