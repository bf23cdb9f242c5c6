// Makes the browser's Back close the topmost overlay: a modal dialog, the drawer, or a thread that covers its room.
//
// A visit to an address has one history entry, and one more for each overlay. An overlay that closes in another way
// leaves its entry behind, because `history.back()` is asynchronous and would undo a navigation that follows at once.
// The next overlay reuses such an entry, and Back and Forward skip it.
//
// In a tab's first visit, Back has nowhere to skip to, and a script cannot leave an installed app as Back would. Only
// there does the page rewind over such entries by itself, and restore whatever that has undone.

/**
 * @typedef {object} Position The place of a history entry, kept in its state.
 * @property {number} visit The ID of its visit.
 * @property {number} depth The number of that visit's entries before it.
 */

const FIRST_VISIT = 1; // the IDs of the other visits are random, and below 1
const REWIND_TIMEOUT_MS = 1000; // a navigation can cancel a rewind, and no event tells of that

/** @type {Map<Element, () => void>} The open overlays, each with the function that closes it. The topmost is last. */
const overlays = new Map();
/** The current entry. By the time of "popstate", the browser no longer tells which one was left. */
let current = { url: "", state: /** @type {Position} */ ({ visit: 0, depth: 0 }) };
let rewindDeadline = 0;
const isRewinding = () => performance.now() < rewindDeadline;

/** Remembers the current history entry. One that belongs to no visit yet starts a new visit. */
function noteEntry() {
  const visit = history.length === 1 ? FIRST_VISIT : Math.random();
  if (!history.state?.visit) history.replaceState({ ...history.state, visit, depth: 0 }, "");
  current = { url: location.href, state: history.state };
}

/** Like `history.replaceState`, but keeps the rest of the state. @param {object} change @param {string} [url] */
export function updateEntry(change, url) {
  history.replaceState({ ...history.state, ...change }, "", url);
  noteEntry();
}

function openOverlays() {
  for (const element of overlays.keys()) if (!element.isConnected) overlays.delete(element);
  return [...overlays];
}

/** The open modal dialogs. The topmost is last. */
export const modalDialogs = () => /** @type {HTMLDialogElement[]} */ ([...overlays.keys()].filter((each) => each.matches("dialog:modal")));

/** Adds a history entry for each open overlay that lacks one. */
function addEntries() {
  noteEntry();
  for (let { depth } = current.state; depth < openOverlays().length; depth++) history.pushState({ ...current.state, depth: depth + 1 }, "");
  noteEntry();
}

/** Adds the missing history entries. In the first visit, rewinds to its start once all overlays are closed. */
function syncEntries() {
  addEntries();
  const { visit, depth } = current.state;
  if (visit !== FIRST_VISIT || !depth || overlays.size || isRewinding()) return;
  rewindDeadline = performance.now() + REWIND_TIMEOUT_MS;
  history.go(-depth);
}

/** Restores the address and state from before the rewind arrived. @param {number} depth The reached entry's depth. */
function finishRewind(depth) {
  const { state, url } = current;
  rewindDeadline = 0;
  if (state.visit === FIRST_VISIT) history.replaceState({ ...state, depth }, "", url);
  else history.pushState({ ...state, depth: 0 }, "", url);
  syncEntries();
}

/**
 * Registers whether an element covers the page, and how Back closes it. A modal `<dialog>` needs no call.
 * @param {Element} element @param {boolean} isOpen @param {() => void} close
 */
export function setOverlay(element, isOpen, close) {
  if (!isOpen) return void (overlays.delete(element) && setTimeout(syncEntries));
  // Not at once: the overlay that it replaces may be about to close.
  if (!overlays.has(element)) queueMicrotask(addEntries);
  overlays.set(element, close);
}

/** Handles Back or Forward within a visit: closes overlays, or skips unused entries. @param {number} depth The reached entry's depth. */
function moveWithinVisit(depth) {
  const [{ state, url }, open] = [current, openOverlays()];
  // The entry that was left may have been updated since this one was made.
  history.replaceState({ ...state, depth }, "", url);
  noteEntry();
  if (depth > state.depth) history.forward();
  if (depth >= state.depth) return;
  if (!open.length) history.go(-depth - 1);
  for (const [, close] of open.slice(Math.min(depth, open.length - 1)).reverse()) close();
}

/** @param {PopStateEvent} event */
function onPopState(event) {
  const [reached, { visit, depth }] = [history.state, current.state];
  if (reached?.visit === FIRST_VISIT && isRewinding()) {
    event.stopImmediatePropagation();
    return finishRewind(reached.depth);
  }
  if (reached?.visit === visit) return moveWithinVisit(reached.depth);
  // A link to the current address replaces the entry, and drops its state.
  if (!reached && location.href === current.url) return updateEntry({ visit, depth });
  noteEntry();
  if (reached) for (const [element, close] of openOverlays().reverse()) if (element.matches("dialog")) close();
}

/** Starts to watch dialogs and the history. Call it before anything else listens to "popstate". */
export function closeOverlaysOnBack() {
  new MutationObserver((changes) => {
    for (const { target } of changes) {
      if (!(target instanceof HTMLDialogElement)) continue;
      const closeAsEscapeDoes = () => target.dispatchEvent(new Event("cancel", { cancelable: true })) && target.close();
      setOverlay(target, target.matches(":modal"), closeAsEscapeDoes);
    }
  }).observe(document.body, { subtree: true, attributeFilter: ["open"] });
  addEventListener("popstate", onPopState);
  addEventListener("hashchange", () => {
    noteEntry();
    setTimeout(syncEntries); // once the new address has opened or closed its overlays
  });
  // A return from another site, through the back/forward cache, is no move within a visit.
  addEventListener("pagehide", () => (current.state = { visit: 0, depth: 0 }));
  addEventListener("pageshow", syncEntries);
  noteEntry();
}
