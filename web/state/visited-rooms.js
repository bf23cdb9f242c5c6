// The rooms that were last opened in this browser, for the quick switcher. A logout forgets them.

import { read, write } from "./storage.js";

/** @typedef {import("./store.js").Store} Store */

const KEY = "rooms.visited";
const KEPT_MAX = 12;

/** Returns the names, the latest first. Some may be gone by now. @param {Store} store @returns {string[]} */
export function visitedRooms({ owner }) {
  const kept = read(KEY, {});
  return kept.owner === owner ? kept.rooms : [];
}

/** @param {Store} store */
export function noteVisits(store) {
  const note = () => store.room && write(KEY, { owner: store.owner, rooms: [...new Set([store.room, ...visitedRooms(store)])].slice(0, KEPT_MAX) });
  store.on("room", note);
  store.on("owner", () => store.owner && note());
}
