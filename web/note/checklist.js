// Finds the boxes of a checklist in its Markdown, and ticks them. Does not know the document.

import { childrenOf, parsed } from "../text/markdown.js";

const LIKE_A_BOX = /(?<=\[)[ xX](?=\] )/g;

/** Whether each box of a tree is ticked, in the order in which they are drawn. @param {any[]} nodes @returns {boolean[]} */
const statesIn = (nodes) =>
  nodes.flatMap((node) => (typeof node === "string" ? [] : [...("checked" in node ? [node.checked] : []), ...statesIn(childrenOf(node))]));

/**
 * Returns the text with one box ticked or cleared.
 *
 * Only the parser knows which `[ ]` are boxes, and not code or words, and it keeps no positions. So each candidate is
 * ticked by one bit of its number at a time, and the box spells out its number.
 * @param {string} text @param {number} box Its place among the drawn boxes. @param {boolean} isTicked
 */
export function withBox(text, box, isTicked) {
  const places = [...text.matchAll(LIKE_A_BOX)].map(({ index }) => index);
  let found = 0;
  for (let bit = 1; bit < places.length; bit *= 2) {
    let number = 0;
    if (statesIn(parsed(text.replace(LIKE_A_BOX, () => (number++ & bit ? "x" : " "))))[box]) found += bit;
  }
  return text.slice(0, places[found]) + (isTicked ? "x" : " ") + text.slice(places[found] + 1);
}
