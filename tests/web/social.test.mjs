// Snippets and queries of the search, the tab's count, and who is shown as typing.

import assert from "node:assert/strict";
import { test } from "node:test";

import { urgentCount } from "../../web/frame/tab.js";
import { asQuery, Finder } from "../../web/state/finder.js";
import { followPresence } from "../../web/state/presence.js";
import { Store } from "../../web/state/store.js";
import { snippet } from "../../web/text/snippet.js";

const shown = (Message, Marks, Files) =>
  snippet({ Post: { Message, Files }, Marks }).map(({ text, marked }) => (marked ? `«${text}»` : text)).join("");

test("a snippet is plain text around its first match", () => {
  assert.equal(shown("😀 **a** `b`\n- c", [[4, 5], [9, 10]]).slice(0, 10), "😀 «a» «b»");
  assert.match(shown("[here](https://example.org)", [[15, 22]]), /«example»/);
  assert.match(shown(`${"word ".repeat(99)}it${" word".repeat(99)}`, [[495, 497]]), /^…(word ){7}«it».{100,200}…$/);
  assert.equal(shown(`${"word ".repeat(20)}it`, [[100, 102]]), `${"word ".repeat(20)}«it»`); // a short one is whole
  assert.equal(shown("", [], [{ Name: "a.png" }]), ""); // a result shows its files as cards
});

test("only an unfinished plain word is searched as a beginning", () => {
  assert.equal(asQuery("from:zoe dép"), "from:zoe dép*");
  for (const text of ["done ", "a", "in:ops", "-not", '"two words', "dep*"]) assert.equal(asQuery(text), text.trim());
});

test("a late answer to an earlier text is dropped", async () => {
  const answers = [];
  const chat = { search: (query) => new Promise((resolve) => answers.push(() => resolve({ results: [query] }))) };
  const finder = new Finder({ store: new Store(), chat }, () => {});
  const done = ["old", "new"].map((text) => finder.ask(text) ?? finder.finish());
  for (const answer of answers.reverse()) answer();
  await Promise.all(done);
  assert.deepEqual(finder.results, ["new*"]);
});

test("the tab counts what notifies", () => {
  const store = new Store();
  const rooms = [{}, { direct: ["a", "b"] }, { notify: "all" }, { notify: "nothing" }, { joined: false }];
  rooms.forEach((room, n) => Object.assign(store.noteRoom(n), { unread: 10, mentions: 1 }, room));
  assert.equal(urgentCount(store), 21);
});

test("typing ends with the message, or after a while", ({ mock }) => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const [store, tell] = [new Store({ user: "me" }), {}];
  followPresence(store, { on: (event, listener) => (tell[event] = listener) });
  for (const user of ["me", "Ada", "Grace"]) tell.typing("ops", user);
  tell.message("ops", { User: "Ada" });
  tell.message("hall", { User: "Grace" });
  assert.deepEqual([...store.typing.keys()], ["Grace"]);
  mock.timers.tick(7000);
  assert.equal(store.typing.size, 0);
});
