// Moving rooms and sections, and the arithmetic of the sidebar's gestures.

import assert from "node:assert/strict";
import { test } from "node:test";

import { scrollSpeed } from "../../web/frame/dragging.js";
import { endsOpen } from "../../web/frame/swipe.js";
import { Sections } from "../../web/sections/list.js";
import { Moves } from "../../web/sections/moves.js";
import { Store } from "../../web/state/store.js";

/** An account with the sections B and A, whose cluster refuses to move the room "gone". */
async function setUp() {
  const store = new Store();
  store.setAccount({ ID: 1, User: "ada" });
  /** @type {import("../../web/protocol.js").Section[]} */
  const stored = ["B", "A"].map((Name, n) => ({ ID: n + 1, Name, Collapsed: false, Rooms: [] }));
  /** @type {{ requests: unknown[], notices: string[], undo?: { run(): unknown } }} */
  const seen = { requests: [], notices: [] };
  const chat = {
    onFrame() {},
    sections: async () => structuredClone(stored),
    orderSections: async (/** @type {number[]} */ ids) => stored.forEach((each) => (each.Position = ids.indexOf(each.ID) + 1)),
    async setMyRoom(/** @type {string} */ room, /** @type {{ Section: string, Starred?: boolean }} */ change) {
      seen.requests.push([room, change]);
      if (room === "gone") throw new Error("No such room.");
      for (const each of stored) each.Rooms = [...each.Rooms.filter((other) => other !== room), ...(each.Name === change.Section ? [room] : [])];
      store.noteRoom(room).starred = change.Starred ?? false;
    },
  };
  const app = /** @type {any} */ ({ store, chat, notice: (/** @type {string} */ text) => seen.notices.push(text) });
  const sections = new Sections(app);
  await sections.read();
  const shown = () => sections.all.map(({ Name, Rooms }) => [Name, ...Rooms].join(" "));
  return { store, seen, shown, moves: new Moves(app, sections, (_, undo) => (seen.undo = undo)) };
}

test("a moved room shows in its section at once, and undoing gives its star back", async () => {
  const { store, seen, shown, moves } = await setUp();
  store.noteRoom("ops").starred = true;
  const moved = moves.moveRooms([{ room: "ops", section: "B" }]);
  assert.deepEqual(shown(), ["A", "B ops"]);
  await moved;
  await seen.undo?.run();
  assert.deepEqual(seen.requests, [["ops", { Section: "B", Starred: false }], ["ops", { Section: "", Starred: true }]]);
  assert.deepEqual(shown(), ["A", "B"]);
});

test("a refused move stops the rest, and the user is told how many rooms stayed", async () => {
  const { seen, shown, moves } = await setUp();
  await moves.moveRooms(["gone", ..."abcdefghi"].map((room) => ({ room, section: "A" })));
  assert.deepEqual(shown(), ["A a b c", "B"]);
  assert.match(seen.notices.join(), /^7 rooms were not moved\. /);
  assert.equal(seen.undo, undefined);
});

test("moves that wait are not sent for the next account", async () => {
  const { store, seen, moves } = await setUp();
  const moved = moves.moveRooms([{ room: "ops", section: "A" }]);
  store.setAccount({ ID: 2, User: "ben" });
  await moved;
  assert.deepEqual(seen, { requests: [], notices: [] });
});

test("sections are sorted by name until one is moved", async () => {
  const { shown, moves } = await setUp();
  const moved = moves.moveSection(1, 0);
  assert.deepEqual(shown(), ["B", "A"]);
  await moved;
  assert.deepEqual(shown(), ["B", "A"]);
});

test("a flick decides where the drawer ends, and a slow swipe leaves it at the nearer side", () => {
  assert.deepEqual([endsOpen(0.1, 1), endsOpen(0.9, -1), endsOpen(0.4, 0.1), endsOpen(0.6, -0.1)], [true, false, false, true]);
});

test("a list scrolls under a dragged row only near its edges", () => {
  const directions = [0, 110, 300, 490, 600].map((y) => Math.sign(scrollSpeed(y, { top: 100, bottom: 500 })));
  assert.deepEqual(directions, [-1, -1, 0, 1, 1]);
});
