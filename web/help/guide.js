// Reads a page of docs/users/ as blocks, by the parser of messages. It has no DOM.

import { parsed, plainText } from "../text/markdown.js";

/** The files of docs/users/, in the order of reading. */
export const PAGES = ["guide", "attention", "notifications", "two-step-login", "languages"];
/** A placeholder origin for links within the guide, because the parser accepts only absolute URLs. Drawing removes it. */
export const OWN_SITE = "https://guide.example.org/";

const LINK = /\[([^\]]+)\]\(([^)\s]+)\)/g;
// A line break within a paragraph or an item. A message would keep it.
const SOFT_BREAK = /\n(?!\s*(?:[-*] |\d+\. |\|)) */g;

/** The address of a page of the guide, or of a heading in it. @param {string} page @param {string} [anchor] */
export const addressOf = (page, anchor) => `#//help/${page}${anchor ? `/${anchor}` : ""}`;

/** A heading's anchor, as the manual's links have it. @param {string} title */
const anchorOf = (title) => title.toLowerCase().replace(/[^\p{L}\p{N} -]/gu, "").replaceAll(" ", "-");

/** Points the text's links at the page Help. Links to other parts of the manual become plain text. @param {string} page @param {string} text */
const withOwnLinks = (page, text) => text.replace(LINK, (whole, /** @type {string} */ label, /** @type {string} */ target) => {
  if (target.startsWith("https://")) return whole;
  const [file, anchor] = target.split("#");
  const name = file ? file.replace(/\.md$/, "") : page;
  return PAGES.includes(name) ? `[${label}](${OWN_SITE}${addressOf(name, anchor)})` : label;
});

/**
 * Returns the page's blocks, as text/markdown.js describes them. A heading also has its `title` and `address`.
 * @param {string} page @param {string} markdown @returns {any[]}
 */
export function blocksOf(page, markdown) {
  return markdown.trim().split(/\n{2,}/).flatMap((paragraph) => {
    const text = withOwnLinks(page, paragraph.replace(SOFT_BREAK, " "));
    return parsed(text).map((/** @type {any} */ block) => {
      if (block.kind !== "heading") return block;
      const title = plainText(text);
      return { ...block, title, address: addressOf(page, block.level > 1 ? anchorOf(title) : "") };
    });
  });
}
