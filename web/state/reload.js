// Carries where the user is through a reload of this tab. A logout erases it, like all that the tab has stored.

import { Places } from "./places.js";
import { IN_TAB, read } from "./storage.js";

/** Also true for a tab that the browser has restored, but not for a link that was opened. */
const isReload = performance.getEntriesByType("navigation").some((entry) => "type" in entry && entry.type !== "navigate");

/**
 * Stores what `current` returns whenever the page may end. Returns what this user has stored before the reload.
 * @template Value @param {import("./store.js").Store} store @param {string} name @param {() => Value} current
 * @returns {Value | undefined}
 */
export function keepThroughReload(store, name, current) {
  const save = () => {
    // A tab that has not yet heard of a logout must not bring back what was erased.
    if (store.owner !== read("owner", 0)) return;
    try {
      sessionStorage.setItem(`${IN_TAB}left.${name}`, JSON.stringify({ owner: store.owner, value: current() }));
    } catch {
      // Without storage, a reload begins afresh.
    }
  };
  addEventListener("pagehide", save);
  // Phones end a hidden page without another event.
  addEventListener("visibilitychange", save);
  const { owner, value } = read(`left.${name}`, {});
  return isReload && owner === store.owner ? value : undefined;
}

/**
 * Restores the reader's places after a reload. Returns the address whose messages were shown before it.
 * @param {Pick<import("../app.js").App, "store" | "session" | "beside">} app
 */
export function keepPlaces({ store, session, beside }) {
  const { places } = session.cache;
  const left = keepThroughReload(store, "places", () => {
    const now = Object.assign(new Places(), { all: places.all });
    // After a jump past a mention, the end is a place too: without one, the room would open at that mention.
    for (const each of [store.timeline, beside.timeline]) if (each) now.note({ ...each, following: each.following && !each.keepsUnread });
    return { all: now.all, shown: store.timeline.window.messages.length > 0 && location.hash };
  });
  places.all = left?.all ?? [];
  return left?.shown;
}
