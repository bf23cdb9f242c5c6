// Turns pasted rich text into the Markdown of text/markdown.js.

import { codeSpan } from "../text/escaping.js";
import { linkTo } from "./edits.js";
import { mayHaveCodes } from "./emoji-codes.js";
import { parseHTML } from "./html.js";
import { checked, escaped, fenceFor, literal } from "./literal.js";
import { outlineOf } from "./outline.js";

/** @typedef {import("./outline.js").Line} Line */
/** @typedef {import("./outline.js").Run} Run */
/** @typedef {"href" | "struck" | "bold" | "italic" | "code"} Mark */

const HTML_MAX = 2_000_000; // characters. Browsers write about 50 of styles for each one of text.
export const MARKDOWN_MAX = 32 * 1024;
const LABEL = /^(?:[^[\]]|\[[^[\]]{0,50}\]){0,250}$/; // as in markdown-inline.js, with room for marks
const SIGNS = { struck: "~~", bold: "**", italic: "_" };
/** @type {Mark[][]} The marks to try, from the outside inwards. Italics inside a word, for one, cannot be written. */
const ATTEMPTS = [["href", "struck", "bold", "italic", "code"], ["href", "struck", "bold", "code"], ["href", "struck", "code"]];
const LIST_MARKER = /^(?:-|\d{1,3}[.)]) /; // others, such as "(a)", are text
const PROSE = /^(markdown|plaintext|scminput|git-commit)$/; // as VS Code calls it

/** @param {Run[]} runs */
const textOf = (runs) => runs.map(({ text }) => text).join("").replaceAll("\u00a0", " ");

/** @template T @param {T[]} items @param {(item: T) => unknown} keyOf @returns {T[][]} Neighbours with the same key. */
function grouped(items, keyOf) {
  /** @type {T[][]} */
  const groups = [];
  items.forEach((item, n) => (n && keyOf(item) === keyOf(items[n - 1]) ? groups[groups.length - 1].push(item) : groups.push([item])));
  return groups;
}

/** @param {Run[]} runs @param {Mark[]} marks @param {boolean} escapes @returns {string} */
function written(runs, [mark, ...inner], escapes) {
  if (!mark) return escapes ? escaped(textOf(runs)) : textOf(runs);
  const write = (/** @type {Run[]} */ group) => {
    const value = group[0][mark];
    const text = mark === "code" && value ? textOf(group) : written(group, inner, escapes);
    const core = text.trim();
    if (!value || !core) return text;
    // A mark must touch its words.
    const around = (/** @type {string} */ marked) => text.replace(core, () => marked);
    if (mark === "href") return around(linkTo(String(value), core));
    return around(mark === "code" ? codeSpan(core) : SIGNS[mark] + core + SIGNS[mark]);
  };
  return grouped(runs, (run) => run[mark] || false).map(write).join("");
}

/**
 * A link that shows its own address, whole or cut, needs no label. Text that cannot be a label stands before the address.
 * @param {Run[]} runs @param {boolean} keepsLabels
 * @returns {Run[]}
 */
function withBareLinks(runs, keepsLabels = true) {
  const bare = (/** @type {string} */ url) => url.trim().replace(/^https?:\/\/|(\/|…|\.\.\.)$/g, "");
  return grouped(runs, ({ href }) => href).flatMap((group) => {
    const [{ href, struck }, label] = [group[0], textOf(group)];
    const isAddress = href && /^\s*https?:\/\//.test(label) && bare(href).startsWith(bare(label));
    if (isAddress) return [{ text: label.replace(label.trim(), () => href), struck }];
    return !href || (keepsLabels && LABEL.test(label)) ? group : [...group.map((run) => ({ ...run, href: undefined })), { text: ` ${href}`, struck }];
  });
}

/** The address of a link for mail or a phone follows its words, unless they tell it. @param {Run[]} runs @returns {Run[]} */
function withAddresses(runs) {
  const bare = (/** @type {string} */ text) => text.toLowerCase().replace(/[\s()./-]/g, "");
  return grouped(runs, ({ address }) => address).flatMap((group) => {
    const [{ address, struck }, label] = [group[0], textOf(group)];
    if (!address || !label.trim() || bare(label).includes(bare(address))) return group;
    return [...group, { text: /\s$/.test(label) ? `(${address}) ` : ` (${address})`, struck }];
  });
}

/** With spaces around what must not lose its mark. @param {Run[]} runs @returns {Run[]} */
const spaced = (runs) =>
  grouped(runs, ({ href, struck, code }) => [href, Boolean(struck), Boolean(code)].join()).flatMap((group, n, all) =>
    n && /\S\S/.test(textOf(all[n - 1]).slice(-1) + textOf(group)[0]) ? [{ text: " " }, ...group] : group);

/**
 * As many of the marks as can be written without a change to the text. What is struck stays so, or it would count again.
 * @param {Run[]} given @param {{ without?: Mark, beginsLine?: boolean }} options
 */
function lineText(given, { without, beginsLine = false }) {
  const runs = withBareLinks(withAddresses(given));
  const asCode = () => spaced(withBareLinks(runs, false).map((run) => ({ ...run, code: true })));
  for (const variant of [() => runs, () => spaced(runs), asCode]) {
    const tried = variant();
    for (const marks of ATTEMPTS) {
      for (const escapes of [false, true]) {
        const attempt = written(tried, marks.filter((mark) => mark !== without), escapes).trim();
        const line = attempt.length > MARKDOWN_MAX ? attempt : checked(attempt, textOf(tried).trim(), beginsLine);
        if (line !== null) return line;
      }
    }
  }
  return codeSpan(textOf(runs).trim());
}

/** @param {Run[][][]} rows @returns {Generator<string>} */
function* tableLines(rows) {
  const width = rows.reduce((most, { length }) => Math.max(most, length), 0);
  const line = (/** @type {(n: number) => string} */ cell) => `| ${Array.from({ length: width }, (_, n) => cell(n)).join(" | ")} |`;
  for (const [top, row] of rows.entries()) {
    yield line((n) => lineText(row[n] ?? [], { without: top ? undefined : "bold" }).replaceAll("|", "\\|"));
    if (!top) yield line(() => "---");
  }
}

/** @param {string} code @param {string} language */
function fenced(code, language) {
  const fence = fenceFor(code);
  return [fence + language, ...code.replace(/^\n+/, "").trimEnd().split("\n"), fence];
}

/** @param {Line} line */
const isBlank = ({ runs, rows }) => !rows && runs.every(({ text }) => !text.trim());

/** Word and Google Docs have no blocks of code, only lines in a font for it. @param {Line} line */
const isCode = (line) =>
  !line.rows && !line.runs.some(({ struck }) => struck) &&
  (line.language !== undefined ||
    (!line.marker && !line.heading && !isBlank(line) && line.runs.every(({ code, href, address, text }) => (code && !href && !address) || !text.trim())));

/** Lines of code that follow each other become one block. @param {Line[]} lines @returns {Line[][]} */
const blocksOf = (lines) =>
  grouped(lines, (line) => (isCode(line) ? `${line.quotes} ${line.indent} ${line.language}` : line));

/** @param {Line[]} lines */
const codeOf = (lines) => lines.map((line, n) => (n && line.gap ? "\n" : "") + textOf(line.runs)).join("\n");

/** @param {Line[]} block @param {boolean} beginsLine @returns {Generator<string>} */
function* blockLines(block, beginsLine) {
  const [{ runs, rows, heading, language, marker }] = block;
  const label = LIST_MARKER.test(marker) ? "" : marker;
  const isFenced = isCode(block[0]) && (block.length > 1 || language !== undefined);
  if (label && (rows || isFenced)) yield label.trim();
  if (rows) yield* tableLines(rows);
  else if (isFenced) yield* fenced(codeOf(block), language ?? "");
  else if (!heading) yield lineText([{ text: label }, ...runs], { beginsLine });
  else {
    const title = lineText([{ text: label }, ...runs], { without: "bold" });
    // "# of" begins no heading, and the signs at a heading's end are dropped once.
    yield `${"#".repeat(heading)} ${title.replace(/^of /, " $&").replace(/ #+$/, "$& #")}`;
  }
}

/** Null if it is too long for a message. @param {Line[][]} blocks @param {boolean} beginsLine */
function markdownOf(blocks, beginsLine) {
  let [markdown, gap, quotes, depth] = ["", false, 0, 0];
  for (const block of blocks) {
    const [first] = block;
    gap ||= first.gap || block.every(isBlank);
    if (block.every(isBlank)) continue;
    if (gap && markdown) markdown += `${">".repeat(Math.min(quotes, first.quotes))}\n`;
    // A selection may begin in a nested list.
    depth = Math.min(first.indent, depth + Number(Boolean(first.marker)));
    [gap, quotes] = [false, first.quotes];
    let { marker } = first;
    for (const text of blockLines(block, beginsLine || markdown !== "")) {
      const indent = "  ".repeat(Math.max(0, depth - Number(Boolean(marker))));
      // A dash before nothing but signs is no bullet.
      const sign = marker === "- " && /^[\s*+-]*$/.test(text) ? "• " : LIST_MARKER.test(marker) ? marker : "";
      markdown += `${"> ".repeat(quotes)}${indent}${sign}${text}\n`;
      marker = "";
      if (markdown.length > MARKDOWN_MAX) return null;
    }
  }
  return markdown.trimEnd();
}

/** @param {Run} run */
const looksOf = ({ bold, italic, struck, code }) => [bold, italic, struck, code].map(Boolean).join();

/** @param {string} text */
const countLetters = (text) => text.replace(/\s/g, "").length;

/** Pasted code as Markdown. One line stays plain if Markdown would leave it alone. @param {string} code @param {string} language @param {boolean} beginsLine */
function pastedCode(code, language, beginsLine) {
  const line = code.trim();
  if (/[\r\n]/.test(line)) return { text: fenced(code, /^[\w+#-]{1,20}$/.test(language) ? language : "").join("\n"), isBlock: true };
  const isSafe = checked(line, line, beginsLine) === line && !mayHaveCodes(line);
  return { text: isSafe ? code : code.replace(line, codeSpan), isBlock: false };
}

/** @param {string} html @param {string} plain @param {boolean} beginsLine */
function pastedHTML(html, plain, beginsLine) {
  const { lines, hidden, rewritten } = outlineOf(parseHTML(html));
  const filled = lines.filter((line) => !isBlank(line));
  const runs = filled.flatMap((line) => line.runs).filter(({ text }) => text.trim());
  // The plain text has 106 for 10⁶, no sign of what is struck, and often what is hidden.
  const isPlainWrong = rewritten || runs.some(({ struck }) => struck) || (hidden && countLetters(plain) > countLetters(textOf(runs)));
  // Who copies a few words of a heading or of a list wants the words.
  const isPhrase = filled.length < 2 && !filled[0]?.rows;
  if (filled.length && filled.every(isCode) && !(isPhrase && isPlainWrong)) {
    return pastedCode(isPlainWrong ? codeOf(lines) : plain, filled[0].language ?? "", beginsLine);
  }
  const hasMarks = runs.some((run) => run.href || run.address || looksOf(run) !== looksOf(runs[0]));
  const isBlock = !isPhrase && filled.some((line) => line.marker || line.quotes || line.heading || line.rows || isCode(line));
  if (!filled.length || !(hasMarks || isBlock || isPlainWrong)) return { text: literal(plain, beginsLine), isBlock: false };
  if (!isPhrase) return { text: markdownOf(blocksOf(lines), isBlock || beginsLine), isBlock };
  const text = lineText(filled[0].runs, { without: filled[0].heading ? "bold" : undefined, beginsLine });
  return { text: plain.replaceAll("\t", " ").replace(/\S(?:[^]*\S)?|$/, () => text), isBlock: false };
}

/**
 * Returns { text, isBlock }, or null if the plain text is as good, or is to be read as Markdown. A block has to begin a line.
 * @param {{ html: string, plain: string, language?: string }} clipboard `language` is what an editor says of it.
 * @param {boolean} beginsLine Whether the caret is where a list or a quote could begin.
 * @returns {{ text: string, isBlock: boolean } | null}
 */
export function pastedMarkdown({ html, plain, language }, beginsLine = true) {
  if (language ? PROSE.test(language) : !html || html.length > HTML_MAX) return null;
  const { text, isBlock } = language ? pastedCode(plain, language, beginsLine) : pastedHTML(html, plain, beginsLine);
  return !text || text.length > MARKDOWN_MAX || text.trim() === plain.trim() ? null : { text, isBlock };
}
