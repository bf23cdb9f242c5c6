// The Markdown that /me and /shrug post.

import { inline } from "../text/markdown-inline.js";
import { parsed } from "../text/markdown.js";

// The parser leaves this face as it is typed, so it needs no escapes, and programs read it right too.
const SHRUG = "¯\\_(ツ)_/¯";

/** Puts a line in italics, with a mark that its own marks do not disturb. @param {string} line */
function italic(line) {
  const meaning = JSON.stringify([{ kind: "emphasis", inline: inline(line.trim()) }]);
  return ["_", "*"].map((mark) => mark + line.trim() + mark).find((each) => JSON.stringify(inline(each)) === meaning) ?? line;
}

/** Puts the text in italics. If it has lists, quotes or code, only its first line, and only if that is prose. @param {string} text */
export function asAction(text) {
  const isProse = parsed(text).map((/** @type {{ kind: string }} */ { kind }) => kind === "text");
  return isProse[0] ? text.replace(isProse.length > 1 ? /^(?!.*```).+/ : /.+/g, italic) : text;
}

/** Appends the shrug. After a block of code or a table, it needs its own line. @param {string} text */
export const withShrug = (text) => (text ? text.trimEnd() + (parsed(text).at(-1)?.kind === "text" ? " " : "\n") : "") + SHRUG;
