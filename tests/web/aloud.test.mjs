// What a screen reader is told of a room: who said what, once, and nothing that was there before.

import assert from "node:assert/strict";
import { test } from "node:test";

import { mountAnnouncer } from "../../web/room/aloud.js";
import { plainText } from "../../web/text/markdown.js";
import { Store } from "../../web/state/store.js";
import { Page } from "./page.mjs";

const message = (ID, Message = `m${ID}`, User = "Ada") => ({ ID, User, Message });
const PAGE = { hasOlder: false, hasNewer: false };

function shown(t) {
  const frames = [];
  t.mock.method(globalThis, "setTimeout", () => 0);
  globalThis.requestAnimationFrame = (call) => frames.push(call);
  const page = new Page();
  const store = new Store({ user: "Grace" });
  store.setPage("room");
  store.setRoom("ops");
  mountAnnouncer(store, page.find);
  const region = page.find("aloud");
  const arrive = (...messages) => {
    for (const each of messages) {
      store.timeline.window.arrive(each, true);
      store.timeline.changed({ history: false });
    }
  };
  const load = (...messages) => {
    store.timeline.window.replace(messages, PAGE);
    store.timeline.loaded();
  };
  // What is said now, and has not been before.
  const heard = () => {
    region.replaceChildren();
    for (const call of frames.splice(0)) call();
    return region.children.map(({ textContent }) => textContent);
  };
  return { store, arrive, load, heard };
}

test("new messages are said with their author, and their words alone", (t) => {
  const { arrive, load, heard } = shown(t);
  load(message(1), message(2));
  assert.deepEqual(heard(), []);
  arrive(message(5, "**at ten**, see [notes](https://example.org/)"), message(4, "x", "Linus"));
  assert.deepEqual(heard(), ["Ada: at ten, see notes", "Linus: x"]);
  load(message(1), message(2), message(4), message(5), message(6));
  assert.deepEqual(heard(), []);
});

test("one's own are not, and many at once are counted", (t) => {
  const { store, arrive, heard } = shown(t);
  arrive(message(1, "mine", "Grace"));
  assert.deepEqual(heard(), []);
  arrive(...Array.from({ length: 30 }, (_, n) => message(n + 2)));
  assert.deepEqual(heard(), ["30 new messages"]);
  store.setPage("cluster");
  arrive(message(50));
  assert.deepEqual(heard(), []);
});

test("that a message could not be sent is said once, and why", (t) => {
  const { store, heard } = shown(t);
  const entry = { key: "k", room: "ops", state: "sending", problem: null };
  const change = (state) => {
    store.outbox.set("k", { ...entry, state, problem: { code: "login_required" } });
    store.changed("outbox");
    return heard();
  };
  assert.deepEqual(
    [change("sending"), change("failed"), change("failed"), change("sending"), change("failed")],
    [[], ["Not sent. You need to log in to do this."], [], [], ["Not sent. You need to log in to do this."]],
  );
});

test("the words of a message, without its marks", () => {
  assert.equal(plainText("a **b _c_** `d`\n> e\n```\nf\n  g\n```"), "a b c d\ne\nf\n  g");
});
