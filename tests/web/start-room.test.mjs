// Which room opens for a member who is not in `general`.

import assert from "node:assert/strict";
import { test } from "node:test";
import { followOwnRole } from "../../web/people/own-role.js";
import { Store } from "../../web/state/store.js";

/** Logs in at an address, on a device that has stored nothing. @param {string} hash */
function loggedInAt(hash) {
  const stored = new Map();
  const location = { hash, replace: (/** @type {string} */ next) => (location.hash = next) };
  Object.assign(globalThis, { location });
  const value = { getItem: (/** @type {string} */ key) => stored.get(key) ?? null, setItem: stored.set.bind(stored) };
  Object.defineProperty(globalThis, "localStorage", { value, configurable: true });
  const store = new Store();
  followOwnRole(/** @type {any} */ ({ store }));
  store.setAccount({ ID: 7, User: "zoe", Role: "member", StartRoom: "news" });
  store.setPage("room");
  return { store, location };
}

test("the start room opens instead of general, but only the first time", () => {
  const { store, location } = loggedInAt("#/general");
  assert.equal(location.hash, "#/news");
  location.hash = "#/general";
  store.setPage("room");
  assert.equal(location.hash, "#/general");
});

test("a link to another room or to a message wins over the start room", () => {
  for (const hash of ["#/ops", "#/general/12"]) assert.equal(loggedInAt(hash).location.hash, hash);
});
