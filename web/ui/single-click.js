// A button can give its place to another. The second half of a double click would then hit that one.

/** Returns a listener that ignores the second half of a double click. @param {() => unknown} run */
export const singleClick = (run) => (/** @type {MouseEvent} */ { detail }) => detail > 1 || run();
