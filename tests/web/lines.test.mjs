// Where a room's lines stand among its messages, and which of them are joined or folded.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runsOf } from "../../web/lines/runs.js";

const at = (minute) => new Date(minute * 60_000).toISOString();
const message = (ID) => ({ ID, PostedAt: at(ID) });
const line = (ID, Kind, more = {}) => ({ ID, Kind, At: at(ID), By: "bob", ...more });
const whole = (...ids) => ({ messages: ids.map(message), hasOlder: false, hasNewer: false });

test("a line is placed after the messages up to its ID, and is left out beyond the loaded ones", () => {
  const lines = [line(1, "left"), line(10, "left"), line(30, "left")];
  const places = (part) => runsOf(lines, part).map(({ after }) => after);
  assert.deepEqual(places(whole(10, 20)), [0, 10, 20]);
  assert.deepEqual(places({ ...whole(10, 20), hasOlder: true, hasNewer: true }), [10]);
  assert.deepEqual(places(whole()), [0]);
});

test("the line of a later move does not begin a later day between older messages", () => {
  const [{ date }] = runsOf([line(15, "moved", { At: at(9000) })], whole(10, 20));
  assert.equal(date.toISOString(), at(20));
});

test("people who were added in a row make one line, and what an administrator did is never folded", () => {
  const added = (ID, user, more) => line(ID, "added", { Users: [user], ...more });
  const lines = [added(1, "cat"), added(2, "dan"), line(3, "left"), added(4, "eve"), added(5, "spy", { AsAdmin: true }), line(6, "left")];
  const [{ groups }] = runsOf(lines, whole());
  assert.deepEqual(groups.map((group) => group.map(({ Users = [] }) => Users.join())), [["cat,dan", "", "eve"], ["spy"], [""]]);
});
