// A button can give its place to another. The second half of a double click would then hit that one.

/** Returns a listener that ignores the second half of a double click. @param {() => unknown} run */
export const singleClick = (run) => (/** @type {MouseEvent} */ { detail }) => detail > 1 || run();

/**
 * Drops the second half of each double click whose first half has removed its own button, such as one of a list's row.
 * A third click and later ones count: they come from somebody who clears a list quickly.
 */
export function dropStrayClicks() {
  /** @type {Element | null} */
  let clicked = null;
  addEventListener("click", (event) => {
    if (event.detail === 1) clicked = /** @type {Element} */ (event.target).closest("button");
    if (event.detail !== 2 || clicked?.isConnected !== false) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  }, true);
}
