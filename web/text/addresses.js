// Finds "www." addresses and mail addresses in plain text. They are not part of the Markdown, which the server shares.

import { trimURL } from "./markdown-inline.js";

const HOST = String.raw`(?:[A-Za-z\d-]{1,63}\.){1,8}[A-Za-z]{2,24}(?![\w@-]|\.\w)`;
const ADDRESS = new RegExp(
  // git@host:path and user@host:22 are no mail addresses.
  String.raw`(?<![\w@./:%+-])(?:(?<mail>\w[\w.%+-]{0,63}@${HOST})(?![:/]\S)|www\.${HOST}(?::\d{1,5})?(?:[/?#][!#-&(-;=?-_a-~]*)?)`,
  "g",
);
const HTTPS = "https://";
const FILE_NAME = /@\dx\.\w+$/; // logo@2x.png

/** @param {string} text @returns {{ at: number, text: string, href: string }[]} */
export function addressesIn(text) {
  if (!text.includes("@") && !text.includes("www.")) return [];
  return [...text.matchAll(ADDRESS)].filter(([typed]) => !FILE_NAME.test(typed)).map(({ 0: typed, index: at, groups }) => {
    const shown = groups?.mail ?? trimURL(typed);
    return { at, text: shown, href: groups?.mail ? `mailto:${shown.replaceAll("%", "%25")}` : HTTPS + shown };
  });
}
