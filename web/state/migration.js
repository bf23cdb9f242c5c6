// Takes over what the page of 0.1.0 left in a browser: settings, unsent messages and read marks. That page had one
// prefix for all paths, and kept an account's marks in the browser.

import { read, readText, storedAs, write } from "./storage.js";

const OLD_PREFIX = "raft-chat.";
const CLAIM = "root"; // a page at "/" keeps the old prefix, and says so
const SETTINGS = ["user", "notify", "rooms.order"];
const INHERITED = "inherited";

const isAtRoot = () => storedAs("") === OLD_PREFIX;

// Copied, not moved: another cluster may still use them.
function copySettings() {
  for (const name of SETTINGS) {
    try {
      const text = localStorage.getItem(OLD_PREFIX + name);
      if (text !== null && readText(name) === null) localStorage.setItem(storedAs(name), text);
    } catch {
      // The storage is full: this cluster begins without.
    }
  }
}

/** Call it before anything else reads or writes the storage. */
export function migrateStorage() {
  if (isAtRoot()) write(CLAIM, true);
  else if (!read("moved", false) && write("moved", true)) copySettings();
  // Later marks may be a guest's, who must not mark an account's rooms as read.
  if (readText(INHERITED) === null) write(INHERITED, { ...read("seen", {}), owner: read("owner", 0) });
}

/**
 * Returns the old read marks, once: to the account that used the old page, or else to the first that asks.
 * @param {number} account @returns {{ epoch: number, from: number, rooms: [string, number][] } | null}
 */
export function takeOldMarks(account) {
  const old = read(INHERITED, {});
  if (!old.rooms || (old.owner && old.owner !== account)) return null;
  write(INHERITED, {});
  return old;
}

/** Returns the old values whose cluster is unknown. They are not removed. @param {string} prefix Of their names. */
export function unclaimed(prefix) {
  try {
    if (isAtRoot() || localStorage.getItem(OLD_PREFIX + CLAIM) !== null) return [];
    const found = Object.keys(localStorage).filter((name) => name.startsWith(OLD_PREFIX + prefix));
    return found.map((name) => JSON.parse(localStorage.getItem(name) ?? "null")).filter(Boolean);
  } catch {
    return [];
  }
}
