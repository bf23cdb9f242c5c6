import assert from "node:assert/strict";
import test from "node:test";

import { sections, titleOf, titleSorter } from "../../web/frame/rooms.js";
import { suggestRooms } from "../../web/room/suggestions.js";
import { postRefusal, takeSettings } from "../../web/state/room-settings.js";
import { Store } from "../../web/state/store.js";

test("a title that looks like another room comes with the room's name", () => {
  const store = new Store();
  takeSettings(store, "mine", { Title: "General" });
  assert.equal(titleOf(store, "mine"), "General");
  store.noteRoom("general");
  assert.deepEqual([titleOf(store, "mine"), titleOf(store, "general")], ["mine: General", "general"]);
  takeSettings(store, "general", { Title: "Town Square" });
  assert.equal(titleOf(store, "mine"), "General");
});

test("the sidebar follows the titles, and keeps an archive only while it is unread", () => {
  const store = new Store();
  const sorted = titleSorter(store);
  for (const name of ["a", "b", "c"]) store.noteRoom(name);
  const listed = () => sections(store, sorted, false).rooms;
  assert.deepEqual(listed(), ["a", "b", "c"]);
  takeSettings(store, "a", { Title: "Zoo" });
  assert.deepEqual(listed(), ["b", "c", "a"]);
  takeSettings(store, "b", { Archived: true });
  assert.deepEqual(listed(), ["c", "a"]);
  store.noteRoom("b").unread = 1;
  assert.deepEqual(listed(), ["b", "c", "a"]);
});

test("a room is completed by a word of its title, and written by its name", () => {
  const store = new Store();
  takeSettings(store, "tmp-2", { Title: "Customer Launch" }, ["Customer Launch"]);
  const [{ text, name }] = suggestRooms("laun", store.rooms);
  assert.deepEqual([text, name], ["#Customer-Launch", "Customer Launch"]);
});

test("an announcement room takes replies from all, and new messages from its owners", () => {
  const store = new Store();
  takeSettings(store, "news", { Announcements: true });
  assert.deepEqual([postRefusal(store, "news", false), postRefusal(store, "news", true)], ["announcements_only", ""]);
  store.noteRoom("news").role = "owner";
  assert.equal(postRefusal(store, "news", false), "");
});
