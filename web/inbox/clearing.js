// Clears the rows of the inbox's lists by keyboard, or by a swipe.

import { isRightToLeft } from "../text/i18n.js";
import { letterOf } from "../ui/keys.js";

export const DONE_KEY = /* untranslated */ "E";
export const UNDO_KEY = /* untranslated */ "Z";
const DECIDE_PX = 12;
const DONE_SHARE = 0.3; // of a row's width

/**
 * @typedef {import("./page.js").Row} Row
 * @typedef {{ rows(): Row[], done(row: Row): unknown, undo(): unknown }} Actions
 */

/** @param {Actions} actions @param {Element} target */
const rowAt = (actions, target) => actions.rows().find(({ root }) => root.contains(target));

/** @param {HTMLElement} page @param {Actions} actions */
export function mountKeys(page, actions) {
  page.addEventListener("keydown", (event) => {
    const [target, letter] = [/** @type {Element} */ (event.target), letterOf(event).toUpperCase()];
    if (event.altKey || event.shiftKey || event.defaultPrevented || target.closest("input, textarea, select, dialog, [role=menu]")) return;
    // Ctrl+Z undoes too, unless something else has just offered it, such as a task in an open row.
    if ((event.ctrlKey || event.metaKey) && (letter !== UNDO_KEY || document.querySelector("#snackbar [aria-keyshortcuts]"))) return;
    const step = target.closest(".opened") ? 0 : { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step && letter !== DONE_KEY && letter !== UNDO_KEY) return;
    event.preventDefault();
    // A held key would clear what nobody has seen.
    if (event.repeat && !step) return;
    const [rows, row] = [actions.rows(), rowAt(actions, target)];
    if (letter === UNDO_KEY) actions.undo();
    else if (!row) rows.find(({ root }) => root.getBoundingClientRect().top >= page.getBoundingClientRect().top)?.focus();
    else if (step) rows[rows.indexOf(row) + step]?.focus(target.closest("header .peek") ? ".peek" : "a");
    else actions.done(row);
  });
}

/** A row is swiped towards the line's start, because the other way opens the sidebar. @param {HTMLElement} page @param {Actions} actions */
export function mountSwipes(page, actions) {
  const forward = isRightToLeft ? -1 : 1;
  let isSwipe = false;
  // The browser would take a quick swipe for a fling, and drop the next tap, which may be on "Undo".
  page.addEventListener("touchmove", (event) => isSwipe && event.cancelable && event.preventDefault(), { passive: false });
  page.addEventListener("pointerdown", (down) => {
    const target = /** @type {Element} */ (down.target);
    const row = down.pointerType === "touch" && down.isPrimary && !target.closest(".opened") && rowAt(actions, target);
    if (!row || !row.root.querySelector(".done")) return;
    const [{ root }, touch] = [row, new AbortController()];
    let isFarEnough = false;

    const move = (/** @type {PointerEvent} */ { clientX, clientY, isPrimary }) => {
      const [x, y] = [(down.clientX - clientX) * forward, clientY - down.clientY];
      isSwipe ||= isPrimary && x > DECIDE_PX && x > 2 * Math.abs(y);
      if (!isSwipe || !isPrimary) return;
      isFarEnough = x > root.offsetWidth * DONE_SHARE;
      root.style.setProperty("--swiped", `${-Math.max(0, x) * forward}px`);
      root.dataset.swipe = isFarEnough ? "done" : "begun";
    };
    const end = (/** @type {PointerEvent} */ { type }) => {
      touch.abort();
      isSwipe = false;
      delete root.dataset.swipe;
      if (isFarEnough && type === "pointerup") actions.done(row);
    };
    addEventListener("pointermove", move, { signal: touch.signal });
    for (const type of /** @type {const} */ (["pointerup", "pointercancel"])) addEventListener(type, end, { signal: touch.signal });
  });
}
