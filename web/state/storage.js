// What the browser keeps for this page. Storage can be forbidden or full: then nothing is kept, and nothing breaks.

// Behind a proxy, several clusters can share an origin under different paths. Each has its own keys.
const path = (globalThis.location?.pathname ?? "/").replace(/[^/]*$/, "");
const EVERYWHERE = "raft-chat.";
const PREFIX = path === "/" ? EVERYWHERE : `raft-chat${path}.`;

// The full key, as storage events and locks need it.
export const storedAs = (name) => PREFIX + name;

// The raw text, for detecting changes; null if there is none.
export function readText(name) {
  try {
    return localStorage.getItem(PREFIX + name);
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
    if (value === null) localStorage.removeItem(PREFIX + name);
    // A tab reads from a cache. Writing the same value again could undo another tab's newer change.
    else if (readText(name) !== JSON.stringify(value)) localStorage.setItem(PREFIX + name, JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
}

export function names(prefix) {
  try {
    const found = [];
    for (let n = 0; n < localStorage.length; n++) {
      const name = localStorage.key(n);
      if (name.startsWith(PREFIX + prefix)) found.push(name.slice(PREFIX.length));
    }
    return found;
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
