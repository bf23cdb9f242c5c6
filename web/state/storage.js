// What the browser keeps for this page. Storage can be forbidden or full: then nothing is kept, and nothing breaks.

// Behind a proxy, several clusters can share an origin under different paths. Each has its own keys.
const path = (globalThis.location?.pathname ?? "/").replace(/[^/]*$/, "");
const PREFIX = path === "/" ? "raft-chat." : `raft-chat${path}.`;

// The full key, as storage events and locks need it.
export const storedAs = (name) => PREFIX + name;

// A borrowed browser keeps values in the tab's storage, which ends with the tab, except these: they name no person
// and no room, and other tabs or the next visit need them.
const LASTING = /^(borrowed|login|owner|recent|root|moved|theme|team|nodes|notify|toolbar|rooms\.order|socket\..*|push.*)$/;
export const IN_TAB = `${PREFIX}tab/`;
const keysIn = (storage) => Array.from({ length: storage?.length ?? 0 }, (_, n) => storage.key(n));

export const isBorrowed = () => read("borrowed", false);

// The ID of the account that a value belongs to; 0: a guest, or nobody in particular.
export const writerOf = (name, value) =>
  Number(/^(?:(?:draft|edit|reply|options)\.(?=\d+\/[^/])|(?:attached|changes|rooms\.seen)\.)(\d+)/.exec(name)?.[1] ?? value?.owner ?? 0);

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
  // A tab that has not yet heard of a logout must not bring back what was erased.
  const writer = value === null ? 0 : writerOf(name, value);
  if (writer && writer !== read("owner", writer)) return false;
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
