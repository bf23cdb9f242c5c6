// A button can give its place to another. The second half of a double click would then hit that one.

/** Returns a listener that ignores the second half of a double click. @param {() => unknown} run */
export const singleClick = (run) => (/** @type {MouseEvent} */ { detail }) => detail > 1 || run();

/**
 * Drops the second half of each double click whose first half has removed its own button, such as one of a list's row,
 * or has sent a form or opened a dialog: a question that nobody has read yet may be under the pointer by then.
 * A third click and later ones count: they come from somebody who clears a list quickly.
 */
export function dropStrayClicks() {
  /** @type {HTMLButtonElement | null} */
  let clicked = null;
  // Two quick taps on Send count as a double click, also with a new message between them.
  addEventListener("input", () => (clicked = null), true);
  addEventListener("click", (event) => {
    const target = /** @type {Element} */ (event.target);
    if (event.detail === 1) clicked = target.closest("button");
    if (event.detail !== 2 || !clicked) return;
    const hasSent = clicked.form && clicked.type === "submit";
    if (clicked.isConnected && !hasSent && clicked.closest("dialog") === target.closest("dialog")) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  }, true);
}
