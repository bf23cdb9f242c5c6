// The frame's logic: sections of the sidebar, initials, and what is said about the connection.

import assert from "node:assert/strict";
import { test } from "node:test";

import { connectionReporter } from "../../web/frame/connection.js";
import { describe, sections, sorter, titleOf } from "../../web/frame/rooms.js";
import { Store } from "../../web/state/store.js";
import { byName, initials } from "../../web/text/names.js";

test("each joined room, and the open one, is in exactly one section", () => {
  const rooms = new Map(
    Object.entries({
      r10: {},
      r9: { notify: "nothing" },
      left: { joined: false },
      best: { starred: true },
      d1: { direct: ["ada", "bob", "eve"], lastID: 1 },
      d2: { direct: ["ada", "bob"], lastID: 2 },
    }).map(([name, room]) => [name, { joined: true, unread: 1, ...room }]),
  );
  const store = { rooms, room: "new", name: "ada", timeline: {}, threadNews: new Map() };
  const expected = { starred: ["best"], rooms: ["new", "r9", "r10"], direct: ["d2", "d1"] };
  assert.deepEqual(sections(store, sorter(byName), false), expected);
  assert.equal(titleOf(store, "d1"), "bob, eve");
  assert.equal(describe("ops", { role: "owner", unread: 350, mentions: 2 }), "ops, private, 99+ unread, 2 mentions");
});

test("initials are at most two whole characters", () => {
  const names = ["Ben van Okafor", "ben.okafor", "carla", "O'Neil", "e\u0301va", "ßß", "山田太郎", "👩‍💻", "x", ""];
  assert.deepEqual(names.map(initials), ["BO", "BO", "CA", "ON", "E\u0301V", "SS", "山田", "👩‍💻", "X", "?"]);
});

test("the announced state of the connection changes neither with the countdown nor with each attempt", (t) => {
  let now = 0;
  t.mock.method(Date, "now", () => now);
  const store = new Store();
  const connect = (name, retryAt = null) => store.setConnection({ name, retryAt, node: new URL("http://a:1/") }, false);
  const report = connectionReporter(store);
  assert.equal(report().quiet, true);
  now = 2000;
  assert.deepEqual(report(), { text: "Connecting…", countdown: "", quiet: false });
  connect("open");
  store.setReady(true);
  const said = [];
  const look = (after = 0) => {
    now += after;
    const { text, countdown } = report();
    if (said.at(-1) !== text) said.push(text);
    return countdown;
  };
  assert.equal(look(), "");
  connect("waiting", now + 3000);
  assert.deepEqual([look(), look(1000), look(2500)], [" (in 3 s)", " (in 2 s)", "…"]);
  connect("connecting");
  assert.equal(look(), "…");
  connect("waiting", now + 6000);
  assert.equal(look(), " (in 6 s)");
  connect("open");
  look();
  store.setReady(true);
  assert.equal(look(), "");
  assert.deepEqual(said, ["Live", "Offline: trying again", "Live"]);
});
