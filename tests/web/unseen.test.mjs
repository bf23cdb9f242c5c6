// How far a view's read mark moves when the reader jumps between mentions.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Store } from "../../web/state/store.js";
import { Unseen } from "../../web/state/unseen.js";

/** A part of the room that holds one mention of Ada. @param {number} ID */
const windowWith = (ID) => ({ messages: [{ ID, User: "bob", Mentions: ["ada"] }], first: ID, last: ID, hasOlder: ID > 1, hasNewer: ID < 300 });

test("a jump back to a missed mention reads up to where the reader was, although its page had to be loaded", () => {
  const store = new Store();
  store.setAccount({ ID: 1, User: "ada" });
  Object.assign(store.noteRoom("ops"), { mentions: 2 });
  const timeline = { room: "ops", window: windowWith(300), loading: false };
  const unseen = new Unseen(/** @type {any} */ ({ store, inbox: { messagesIn: () => [] } }), /** @type {any} */ (timeline));
  assert.equal(unseen.look(300, 300, 300), 0);
  timeline.loading = true;
  assert.equal(unseen.look(300, 300, 300), 0);
  Object.assign(timeline, { window: windowWith(1), loading: false });
  assert.equal(unseen.look(1, 1, 1), 300);
});
