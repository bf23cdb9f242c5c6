// What a paste does to a draft, as plain values. It is loaded at the first paste.

import { codeSpan } from "../text/escaping.js";
import { byteLength } from "../text/units.js";
import { codeAt } from "./code.js";
import { asBlock, edited, LINE_START } from "./edits.js";
import { emojiEdit, emojiNames, mayHaveCodes } from "./emoji-codes.js";
import { fenceFor, literal } from "./literal.js";
import { MARKDOWN_MAX, pastedMarkdown } from "./pasted.js";

/** @typedef {import("./edits.js").Edit} Edit */

/** Whether a list, a quote or a heading could begin at this place. @param {string} value @param {number} at */
const beginsLine = (value, at) => !value.slice(value.slice(0, at).lastIndexOf("\n") + 1, at).replace(LINE_START, "").trim();

/**
 * The edit that gives the code the backticks that it needs now, or null if it has them. Such code is also closed, since
 * the user would not type that many.
 * @param {string} value The draft after the paste. @param {number} start @param {number} end Of the pasted text.
 * @param {import("./code.js").Code} code In the draft with one character in place of the pasted text.
 * @returns {Edit | null}
 */
function refenced(value, start, end, code) {
  const pasted = value.slice(start, end);
  const codeEnd = code.isOpen ? end : code.end - 1 + pasted.length;
  const marks = code.fence ?? /`+$/.exec(value.slice(Math.max(0, code.start - 8), code.start))?.[0] ?? "";
  const around = { start: code.start - marks.length, end: codeEnd + (code.isOpen ? 0 : marks.length) };
  const inner = value.slice(code.start, codeEnd);
  if (code.fence) {
    // Right after the backticks, a first word would be taken for the name of the language.
    const head = value.slice(code.start, start);
    const lead = /^[\w+#.-]*$/.test(head) && pasted.includes("\n") && pasted[0] !== "\n" ? "\n" : "";
    if (!pasted.includes(marks)) return lead ? { start, end, text: lead + pasted } : null;
    const fence = fenceFor(inner);
    return { ...around, text: `${fence}${head}${lead || (head ? "" : "\n")}${value.slice(start, codeEnd).replace(/\n$/, "")}\n${fence}` };
  }
  const text = inner.replace(/^\n+|\n+$/g, "");
  if (text.includes("\n")) return asBlock(value, { ...around, text: [fenceFor(text), text, fenceFor(text)].join("\n") });
  if (pasted.includes("`")) return { ...around, text: codeSpan(text) };
  // Editors copy a line with its end.
  return text === inner ? null : { start: code.start, end: codeEnd, text };
}

/** @param {string} value @param {Edit} edit @returns {Promise<Edit>} */
async function withEmoji(value, edit) {
  if (!mayHaveCodes(edit.text)) return edit;
  await emojiNames.load();
  const [whole, rest] = [edited(value, edit), value.length - edit.end];
  const emoji = emojiEdit(whole, edit.start, whole.length - rest, (name) => emojiNames.known?.get(name));
  return emoji && emoji.start >= edit.start ? { ...edit, text: edited(whole, emoji).slice(edit.start, -rest || undefined) } : edit;
}

/**
 * `edit` converts the plain text that the browser has pasted. Text without formatting may be meant as Markdown, so it
 * stays, and `escape` is the edit for those who did not mean it so.
 * @param {string} value The draft after the paste.
 * @param {{ start: number, end: number, html: string, language?: string, isPlain?: boolean }} paste
 * @param {(markdown: string) => string} typed Writes Markdown in the marks that the user types.
 * @returns {Promise<{ edit?: Edit, escape?: Edit }>}
 */
export async function pasteEdits(value, { start, end, html, language, isPlain }, typed = (markdown) => markdown) {
  const [plain, isFirst] = [value.slice(start, end), beginsLine(value, start)];
  const ifUseful = (/** @type {Edit | null} */ edit) =>
    edit && edited(value, edit) !== value && byteLength(edited(value, edit)) <= MARKDOWN_MAX ? edit : undefined;
  // The stand-in keeps two backticks around the caret apart.
  const code = codeAt(edited(value, { start, end, text: "x" }), start);
  if (code) return isPlain ? {} : { edit: ifUseful(refenced(value, start, end, code)) };
  const rich = isPlain ? null : pastedMarkdown({ html, plain, language }, isFirst);
  const converted = { start, end, text: rich ? typed(rich.text) : plain };
  const edit = isPlain ? undefined : ifUseful(await withEmoji(value, rich?.isBlock ? asBlock(value, converted) : converted));
  return edit ? { edit } : { escape: ifUseful({ start, end, text: typed(literal(plain, isFirst)) }) };
}
