// "Join" and "Leave" take each other's place, so a double click on "Leave" would turn the microphone on again.

/** Returns a listener that ignores the second half of a double click. @param {() => unknown} run */
export const singleClick = (run) => (/** @type {MouseEvent} */ { detail }) => detail > 1 || run();
