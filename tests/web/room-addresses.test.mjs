import assert from "node:assert/strict";
import test from "node:test";

import { formerTitles, presentAddress, roomCalled, setAliases } from "../../web/text/room-addresses.js";
import { roomTags } from "../../web/text/room-names.js";

function listed(given) {
  const rooms = new Map(Object.entries(given).map(([name, titles]) => [name, { title: titles.at(-1) }]));
  for (const [name, titles] of Object.entries(given)) setAliases(rooms, name, titles);
  return rooms;
}

test("a present or former title names its room in any case, after an exact name", () => {
  const rooms = listed({ hall: ["Große Pläne", "Sales / EMEA"], "Sales-EMEA": [], design: ["Design"] });
  assert.deepEqual(["grosse-pläne", "#sales emea", "Sales-EMEA", "sales"].map((text) => roomCalled(rooms, text)), ["hall", "hall", "Sales-EMEA", undefined]);
  assert.deepEqual(roomTags("See #große Pläne today", rooms), [{ at: 4, name: "große Pläne" }]);
  assert.deepEqual([presentAddress(rooms, "hall"), presentAddress(rooms, "design")], ["hall", "design"]);
  assert.deepEqual(formerTitles(rooms, "hall"), ["Große Pläne"]);
});

test("a title stops naming a room once it is freed or the room is gone", () => {
  const rooms = listed({ hall: ["Apollo", "Big Plans"] });
  assert.equal(presentAddress(rooms, "hall"), "Big-Plans");
  setAliases(rooms, "hall", ["Big Plans"]);
  assert.equal(roomCalled(rooms, "apollo"), undefined);
  rooms.delete("hall");
  assert.equal(roomCalled(rooms, "big-plans"), undefined);
});
