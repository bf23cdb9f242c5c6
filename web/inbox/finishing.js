// "Done" for many conversations at once, with one undo for all of them. Does not know the document.

/** @typedef {() => Promise<unknown>} Undo */

/**
 * Stops at the first failure, and then resolves with that `problem` too. What arrives meanwhile stays unread.
 * @param {Pick<import("./card.js").Card, "lastShownID" | "finish">[]} cards
 * @returns {Promise<{ count: number, undo: Undo, problem?: unknown }>}
 */
export async function finishAll(cards) {
  /** @type {(Undo | undefined)[]} */
  const undos = [];
  const undo = async () => {
    // In reverse, because a reply can be in two conversations. One failure must not keep the others from coming back.
    /** @type {unknown[]} */
    const failures = [];
    for (const each of [...undos].reverse()) await each?.().catch((problem) => failures.push(problem));
    if (failures.length) throw failures[0];
  };
  const shown = cards.map(({ lastShownID }) => lastShownID);
  try {
    for (const [n, card] of cards.entries()) undos.push((await card.finish(shown[n])).undo);
  } catch (problem) {
    return { count: undos.length, undo, problem };
  }
  return { count: undos.length, undo };
}
