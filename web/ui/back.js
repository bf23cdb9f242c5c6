// Makes the browser's Back close the topmost overlay: a modal dialog, the drawer, or a thread that covers its room.
//
// A visit to an address has one history entry, and one more for each overlay. An overlay that closes in another way
// leaves its entry behind, because `history.back()` is asynchronous and would undo a navigation that follows at once.
// The next overlay reuses such an entry, and Back and Forward skip it.

/** @typedef {{ visit: number, depth: number }} Position `visit` is an ID. `depth` counts its entries before this one. */

/** @type {Map<Element, () => void>} With the function that closes each. The topmost is last. */
const overlays = new Map();
/** The current entry. By the time of "popstate", the browser no longer tells which one was left. */
let current = { url: "", state: /** @type {Position} */ ({ visit: 0, depth: 0 }) };

/** Makes an entry that is new the start of a visit, and notes it as the current one. */
function noteEntry() {
  if (!history.state?.visit) history.replaceState({ ...history.state, visit: Math.random(), depth: 0 }, "");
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

function addEntries() {
  noteEntry();
  for (let { depth } = current.state; depth < openOverlays().length; depth++) history.pushState({ ...current.state, depth: depth + 1 }, "");
  noteEntry();
}

/**
 * Tells whether an element covers the page, and how Back closes it. A modal `<dialog>` needs no call.
 * @param {Element} element @param {boolean} isOpen @param {() => void} close
 */
export function setOverlay(element, isOpen, close) {
  if (!isOpen) return void overlays.delete(element);
  // Not at once: the overlay that it replaces may be about to close.
  if (!overlays.has(element)) queueMicrotask(addEntries);
  overlays.set(element, close);
}

/** @param {number} depth Of the entry that Back or Forward has reached. */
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

function onPopState() {
  const [reached, { visit, depth }] = [history.state, current.state];
  if (reached?.visit === visit) return moveWithinVisit(reached.depth);
  // A link to the current address replaces the entry, and drops its state.
  if (!reached && location.href === current.url) return updateEntry({ visit, depth });
  noteEntry();
  if (reached) for (const [element, close] of openOverlays().reverse()) if (element.matches("dialog")) close();
}

/** Call it before anything else listens to "popstate". */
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
    setTimeout(addEntries); // for the overlays that stay open at the new address
  });
  // A return from another site, through the back/forward cache, is no move within a visit.
  addEventListener("pagehide", () => (current.state = { visit: 0, depth: 0 }));
  addEventListener("pageshow", noteEntry);
  noteEntry();
}
