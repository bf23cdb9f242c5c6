// Markdown as people type it in a chat, parsed into plain values in linear time. room/rich.js makes elements of them.
// Unlike in CommonMark, line breaks and indentation are kept, a line without its marker ends a quote or a list, and
// HTML is text. The server's chat/conversation/markdown.py follows these rules to find mentions: change both.
//
// A block is one of these; markdown-inline.js describes `inline`.
//   { kind: "text", inline }   { kind: "heading", level, inline }   { kind: "code", text, language? }   { kind: "rule" }
//   { kind: "quote", blocks }  { kind: "list", items: [{ number?, label?, checked?, blocks }] }, where `label` is the number as typed: "01)"
//   { kind: "table", align, rows: [{ cells: [{ inline }] }] }, where the first row is the head

import { inline } from "./markdown-inline.js";

export const NODES_MAX = 2000; // a message that needs more is shown as typed
const CODE_EXTRA = 4; // a block of code scrolls, which costs as much as these further nodes
const DEPTH_MAX = 6; // of quotes and lists
const LANGUAGE_MAX = 16; // characters

const FENCE = /^([^`]*)(`{3,8})([^`]*)$/;
const TILDE_FENCE = /^( *)(~~~)(\w*)$/;
const ONE_LINE_FENCE = /^ *```(?!`)((?:(?!```).)+)``` *$/;
const LANGUAGE = /^ ?[\w+#.-]*$/;
const COMMON_LANGUAGE = /^(|c|cpp|css|diff|go|html|java|js|json|py|python|rust|sh|bash|sql|text|ts|xml|yaml)$/;
const HEADING = /^ {0,3}(?!# of )(#{1,6})[ \t]+(\S.*)$/; // not "# of users"
const RULE = /^ {0,3}([-*_])(?: *\1){2,} *$/;
const QUOTE = /^ {0,3}>(?![=:\d]|[_.]?<) ?/; // not ">= 3" or ">_<"
const ITEM = /^[ \t]*(?:([-*+•])|(\d{1,3})[.)])[ \t]+(?=\S)/;
const EMPTY_ITEM = /^ *(?:([-*•])|(\d{1,3})[.)]) *$/; // continues a list, but starts none
const TASK = /^\[([ xX])\] +(?=\S)/;
const HAS_CONTENT = /[^\s*+-]/;

const isBlank = (line) => !line.trim();
const indentOf = (line) => /^[ \t]*/.exec(line)[0].replaceAll("\t", "    ").length;

function dedent(line, columns) {
  let n = 0;
  while (columns > 0 && (line[n] === " " || line[n] === "\t")) columns -= line[n++] === " " ? 1 : 4;
  return " ".repeat(Math.max(0, -columns)) + line.slice(n);
}

// Each reader looks at `lines[start]` and returns null, or { end, block?, text? }: `end` is the first line that it did
// not use, and `text` has lines of ordinary text that come before the block.

// As in Slack, a fence need not have a line to itself.
function readCode(lines, start, { unclosed }) {
  const single = ONE_LINE_FENCE.exec(lines[start])?.[1].trim();
  if (single) return { block: { kind: "code", text: single }, end: start + 1 };
  const line = lines[start].trimEnd();
  const [, before, fence, first] = FENCE.exec(line) ?? TILDE_FENCE.exec(line) ?? [];
  if (!fence || unclosed.has(fence)) return null;
  if (!isBlank(before) && (ITEM.test(line) || QUOTE.test(line) || !COMMON_LANGUAGE.test(first))) return null;
  const closing = new RegExp(`^(?:[ \t]*|((?:(?!${fence}).)*[^\\s${fence[0]}]))${fence}+\\s*$`);
  for (let n = start + 1; n < lines.length; n++) {
    const [closed, last] = closing.exec(lines[n]) ?? [];
    if (!closed) continue;
    const indent = indentOf(line);
    const code = [...lines.slice(start + 1, n), ...(last ? [last] : [])].map((each) => dedent(each, indent));
    const block = { kind: "code" };
    if (!(last || !code.length ? COMMON_LANGUAGE : LANGUAGE).test(first)) code.unshift(first);
    else if (first) block.language = first.trim().toLowerCase().slice(0, LANGUAGE_MAX);
    return { text: [before.trimEnd()], block: { ...block, text: code.join("\n") }, end: n + 1 };
  }
  unclosed.add(fence); // searching again from each line would take quadratic time
  return null;
}

function readHeading(lines, start) {
  const [, marks, title] = HEADING.exec(lines[start].trimEnd()) ?? [];
  if (!marks) return null;
  const block = { kind: "heading", level: marks.length, inline: inline(title.replace(/ #+$/, "").trimEnd()) };
  return { block, end: start + 1 };
}

// Alone it separates nothing: it is a hidden password, or a schedule of cron.
const readRule = (lines, start) =>
  lines.length > 1 && RULE.test(lines[start]) ? { block: { kind: "rule" }, end: start + 1 } : null;

function readQuote(lines, start, { depth }) {
  let end = start;
  while (depth < DEPTH_MAX && QUOTE.test(lines[end] ?? "")) end += 1;
  if (end === start) return null;
  const text = lines.slice(start, end);
  const inner = parse(text.map((line) => line.replace(QUOTE, "")), depth + 1);
  return inner.length ? { block: { kind: "quote", blocks: inner }, end } : { text, end };
}

const itemAt = (line = "") => (HAS_CONTENT.test(line) && !line.startsWith("* * ") ? ITEM.exec(line) : null);

function skipBlank(lines, n) {
  while (n < lines.length && isBlank(lines[n])) n += 1;
  return n;
}

// An item goes on over lines that are indented by two more columns, however wide its marker is.
function readItem(lines, start, marker, depth) {
  const indent = indentOf(marker);
  let columns = Infinity;
  let end = start + 1;
  for (let n; (n = skipBlank(lines, end)) < lines.length && indentOf(lines[n]) >= indent + 2; end = n + 1) {
    columns = Math.min(columns, indentOf(lines[n]));
  }
  const first = lines[start].slice(marker.length);
  const rest = lines.slice(start + 1, end).map((line) => dedent(line, columns));
  const item = { blocks: parse([first.replace(TASK, ""), ...rest], depth + 1) };
  if (TASK.test(first)) item.checked = first[1] !== " ";
  return { item, end };
}

function readList(lines, start, { depth }) {
  const first = depth < DEPTH_MAX && itemAt(lines[start]);
  if (!first) return null;
  const items = [];
  const bullets = new Set();
  let end = start;
  for (let n = start; ; n = skipBlank(lines, end)) {
    const [marker, bullet, number] = itemAt(lines[n]) ?? EMPTY_ITEM.exec(lines[n] ?? "") ?? [];
    if (!marker || Boolean(bullet) !== Boolean(first[1])) break;
    const read = readItem(lines, n, marker, depth);
    // Numbers stay as typed: "2." and "5." may answer two questions, and "1. März" is a date.
    if (number) Object.assign(read.item, { number: Number(number), label: marker.trim() });
    items.push(read.item);
    bullets.add(bullet);
    end = read.end;
  }
  // The signs have a meaning in "+ 1", in a diff, and in pros and cons.
  const isSigned = bullets.has("+") && (bullets.has("-") || (!depth && end === start + 1));
  if (isSigned) return { text: lines.slice(start, end), end };
  return { block: { kind: "list", items }, end };
}

function cellsOf(line) {
  const cells = line.trim().replace(/^\||(?<!\\)\|$/g, "").split(/(?<!\\)\|/);
  return cells.map((cell) => cell.trim().replaceAll("\\|", "|"));
}

function readTable(lines, start) {
  if (!lines[start].includes("|") || !lines[start + 1]?.includes("|")) return null;
  const dashes = cellsOf(lines[start + 1]);
  if (!dashes.every((cell) => /^:?-+:?$/.test(cell)) || cellsOf(lines[start]).length !== dashes.length) return null;
  let end = start + 2;
  while (lines[end]?.includes("|")) end += 1;
  const typed = [lines[start], ...lines.slice(start + 2, end)].map(cellsOf);
  // A row with too many cells widens the table, so that nothing is lost.
  const length = typed.reduce((most, row) => Math.max(most, row.length), 0);
  const text = lines.slice(start, end);
  // Filling up short rows must not make more cells than there are characters.
  if (length * typed.length > text.join("").length) return { text, end };
  const rows = typed.map((row) => ({ cells: Array.from({ length }, (_, n) => ({ inline: inline(row[n] ?? "") })) }));
  const align = dashes.map((cell) => (!cell.endsWith(":") ? "start" : cell[0] === ":" ? "center" : "end"));
  return { block: { kind: "table", align, rows }, end };
}

const READERS = [readCode, readHeading, readRule, readQuote, readList, readTable];

function parse(lines, depth) {
  const context = { depth, unclosed: new Set() };
  const found = [];
  let text = [];
  const endText = () => {
    const kept = text.slice(skipBlank(text, 0), text.findLastIndex((line) => !isBlank(line)) + 1);
    if (kept.length) found.push({ kind: "text", inline: inline(kept.join("\n")) });
    text = [];
  };
  for (let n = 0, tries = NODES_MAX; n < lines.length; ) {
    let read = null;
    if (lines[n] && tries-- > 0) for (const reader of READERS) read ??= reader(lines, n, context);
    read ??= { text: [lines[n]], end: n + 1 };
    for (const line of read.text ?? []) text.push(line);
    if (read.block) {
      endText();
      found.push(read.block);
    }
    n = read.end;
  }
  endText();
  return found;
}

export const childrenOf = (node) => node.inline ?? node.blocks ?? node.items ?? node.rows ?? node.cells ?? [];
const countCode = (blocks) => CODE_EXTRA * blocks.filter(({ kind }) => kind === "code").length;
const count = (nodes) => nodes.reduce((sum, node) => sum + (typeof node === "string" ? 0 : countNode(node)), 0);
const countNode = (node) => 1 + count(childrenOf(node)) + (node.inline ? 0 : countCode(childrenOf(node)));
const LINE_END = /\r\n?|[\n\u2028\u2029]/;

// The tree, however large it is.
export const parsed = (text) => parse(text.split(LINE_END), 0);

// The tree to show.
export function blocks(text, tree = parsed(text)) {
  if (tree.length && count(tree) + countCode(tree) <= NODES_MAX) return tree;
  return [{ kind: "text", inline: [text.split(LINE_END).join("\n")] }];
}

function textOf(node, asCode, isInline = false) {
  if (typeof node === "string") return node;
  if (node.kind === "code") return asCode(node.text, !isInline);
  const label = node.label ? `${node.label} ` : node.blocks && !node.kind && !("checked" in node) ? "• " : "";
  const edge = node.kind === "struck" ? "~~" : ""; // without it, what was taken back would count
  const box = "checked" in node ? (node.checked ? "☑ " : "☐ ") : "";
  const separator = node.inline ? "" : node.cells ? ", " : "\n";
  return node.text ?? label + box + edge + childrenOf(node).map((child) => textOf(child, asCode, Boolean(node.inline))).join(separator) + edge;
}

// The text without its marks, for notifications and screen readers. asCode(text, isBlock): what code becomes.
export const plainText = (text, asCode = (code) => code) => textOf({ kind: "message", blocks: blocks(text) }, asCode);

// Whether a message is long enough to be folded.
export const isLong = (text) => text.length > 2500 || text.split(LINE_END, 26).length > 25;
