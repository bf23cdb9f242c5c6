// What the browser keeps for this page. Storage can be forbidden or full: then nothing is kept, and nothing breaks.

// Behind a proxy, several clusters can share an origin under different paths. Each has its own keys.
const path = (globalThis.location?.pathname ?? "/").replace(/[^/]*$/, "");
const EVERYWHERE = "raft-chat.";
const PREFIX = path === "/" ? EVERYWHERE : `raft-chat${path}.`;

// The full key, as storage events and locks need it.
export const storedAs = (name) => PREFIX + name;

// A borrowed browser keeps values in the tab's storage, which ends with the tab, except these: they name no person
// and no room, and other tabs or the next visit need them.
const LASTING = /^(borrowed|login|owner|recent|root|moved|theme|team|nodes|notify|toolbar|rooms\.order|socket\..*|push.*)$/;
export const IN_TAB = `${PREFIX}tab/`;
const keysIn = (storage) => Array.from({ length: storage?.length ?? 0 }, (_, n) => storage.key(n));

export const isBorrowed = () => read("borrowed", false);

// Removes all that this tab alone has stored.
export function forgetTab() {
  try {
    for (const key of keysIn(sessionStorage)) if (key.startsWith(IN_TAB)) sessionStorage.removeItem(key);
  } catch {
    // Nothing was stored.
  }
}

// The raw text, for detecting changes; null if there is none.
export function readText(name) {
  try {
    return globalThis.sessionStorage?.getItem(IN_TAB + name) ?? localStorage.getItem(PREFIX + name);
  } catch {
    return null;
  }
}

export function read(name, fallback) {
  try {
    return JSON.parse(readText(name)) ?? fallback;
  } catch {
    return fallback;
  }
}

export function write(name, value) {
  try {
    const places = [[localStorage, PREFIX + name], [globalThis.sessionStorage, IN_TAB + name]];
    const [[storage, key], [other, otherKey]] = isBorrowed() && !LASTING.test(name) ? places.reverse() : places;
    if (value === null) storage.removeItem(key);
    // A tab reads from a cache. Writing the same value again could undo another tab's newer change.
    else if (storage.getItem(key) !== JSON.stringify(value)) storage.setItem(key, JSON.stringify(value));
    other?.removeItem(otherKey);
    return true;
  } catch {
    return false;
  }
}

export function names(prefix) {
  try {
    const namesIn = (storage, start) => keysIn(storage).filter((key) => key.startsWith(start + prefix)).map((key) => key.slice(start.length));
    return [...new Set([...namesIn(localStorage, PREFIX), ...namesIn(globalThis.sessionStorage, IN_TAB)])];
  } catch {
    return [];
  }
}

// Released pages used one prefix for all paths. A page at "/" keeps it, and stores this claim.
const CLAIM = "root";
const SETTINGS = ["user", "notify", "rooms.order"];
const textOfAll = (name) => localStorage.getItem(EVERYWHERE + name);

if (PREFIX === EVERYWHERE) {
  write(CLAIM, true);
} else if (!read("moved", false) && write("moved", true)) {
  // Copied, not moved: another cluster may still use them.
  for (const name of SETTINGS) {
    try {
      const text = textOfAll(name);
      if (text !== null && readText(name) === null) localStorage.setItem(PREFIX + name, text);
    } catch {
      // It is full: this cluster begins without.
    }
  }
}

// Values that released pages left for an unknown cluster. They are not removed.
export function unclaimed(prefix) {
  try {
    if (PREFIX === EVERYWHERE || textOfAll(CLAIM) !== null) return [];
    const found = Object.keys(localStorage).filter((name) => name.startsWith(EVERYWHERE + prefix));
    return found.map((name) => JSON.parse(localStorage.getItem(name))).filter(Boolean);
  } catch {
    return [];
  }
}
