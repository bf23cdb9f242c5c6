// What keys and pasting do to a draft, as plain values.

import { codeAt } from "./code.js";

/** @typedef {{ value: string, selectionStart: number, selectionEnd: number }} Field */
/** @typedef {{ start: number, end: number, text: string, select?: [number, number] }} Edit `select` counts in `text`. */

export const LINE_START = /^((?: {0,3}>(?: |(?=>)|$))*)(?:([ \t]*)(?:([-*+•])|(\d{1,3})([.)]))[ \t]+(\[[ xX]\] +)?)?/;

/** @param {string} value @param {Edit} edit */
export const edited = (value, { start, end, text }) => value.slice(0, start) + text + value.slice(end);

/** @param {string} text */
export const isURL = (text) => /^https?:\/\/[^\s<>]+$/.test(text);

/** @param {string} url @param {string} label */
export const linkTo = (url, label) => `[${label}](${/["'()]/.test(url) ? `<${url}>` : url})`;

/** A new line goes on with a list or a quote. After an empty item, it ends it. @param {Field} field @returns {Edit | null} */
export function continued({ value, selectionStart: start, selectionEnd: end }) {
  const lineStart = value.slice(0, start).lastIndexOf("\n") + 1;
  const line = value.slice(lineStart, start);
  const [prefix = "", quotes, indent = "", bullet, number, dot, box] = LINE_START.exec(line) ?? [];
  if (!prefix || codeAt(value, start)?.fence) return null;
  const marker = bullet ?? (number && `${Number(number) + 1}${dot}`);
  if (prefix !== line) return { start, end, text: `\n${quotes}${indent}${marker ? `${marker} ` : ""}${box ? "[ ] " : ""}` };
  if (end < value.length && value[end] !== "\n") return null;
  const outer = indent ? quotes + line.slice(quotes.length).replace(/^(\t| {1,2})/, "") : quotes;
  return { start: lineStart, end, text: marker ? outer : "" };
}

/**
 * Puts a mark around each line of the selection, or around the word at the caret. Takes it away if it is there.
 * @param {Field} field
 * @param {string} mark
 * @returns {Edit}
 */
export function toggled({ value, selectionStart: start, selectionEnd: end }, mark) {
  const size = mark.length;
  const isWord = (/** @type {number} */ at) => /[\p{L}\p{M}\p{N}]/u.test(value.charAt(at));
  if (start === end) {
    // Who has typed the marked words goes on after them.
    if (value.startsWith(mark, end) && /\S/.test(value.charAt(start - 1)) && !value.endsWith(mark, start) && !isWord(end + size)) {
      return { start, end, text: "", select: [size, size] };
    }
    // Scripts without spaces have no words to find.
    const isLetter = (/** @type {number} */ at) => isWord(at) && value.charAt(at) < "\u0e00";
    while (isLetter(start - 1)) start -= 1;
    while (isLetter(end)) end += 1;
  }
  const selected = value.slice(start, end);
  start += selected.length - selected.trimStart().length;
  end = start + selected.trim().length;
  const core = value.slice(start, end);
  if (value.endsWith(mark, start) && value.startsWith(mark, end)) {
    return { start: start - size, end: end + size, text: core, select: [0, core.length] };
  }
  const lines = core.split("\n").map((line) => {
    const prefix = LINE_START.exec(line)?.[0] ?? "";
    return { line, prefix, words: line.slice(prefix.length).trim() };
  });
  const hasMark = (/** @type {string} */ words) =>
    words.length > 2 * size && words.startsWith(mark) && words.indexOf(mark, size) === words.length - size;
  const isMarked = lines.every(({ words }) => !words || hasMark(words));
  const change = (/** @type {string} */ words) => (isMarked ? words.slice(size, -size) : hasMark(words) ? words : mark + words + mark);
  const changed = lines.map(({ line, prefix, words }) => prefix + line.slice(prefix.length).replace(words, () => words && change(words)));
  const text = core ? changed.join("\n") : mark + mark;
  return { start, end, text, select: text === mark + core + mark ? [size, text.length - size] : [0, text.length] };
}

/** Code of several lines needs a fence. @param {Field} field @returns {Edit} */
export function asCode(field) {
  const { value, selectionStart: start, selectionEnd: end } = field;
  const code = value.slice(start, end).trimEnd();
  return code.includes("\n") ? asBlock(value, { start, end, text: `\`\`\`\n${code}\n\`\`\`` }) : toggled(field, "`");
}

/** Selects what is left to type: the address, or else the words. @param {Field} field @returns {Edit} */
export function asLink({ value, selectionStart: start, selectionEnd: end }) {
  const selected = value.slice(start, end);
  if (isURL(selected)) return { start, end, text: linkTo(selected, ""), select: [1, 1] };
  const text = linkTo("https://", selected);
  return { start, end, text, select: selected ? [selected.length + 3, text.length - 1] : [1, 1] };
}

/** Puts a sign before each selected line, or takes it away. @param {Field} field @param {string} sign @returns {Edit} */
export function prefixed({ value, selectionStart, selectionEnd }, sign) {
  const start = value.slice(0, selectionStart).lastIndexOf("\n") + 1;
  const end = `${value}\n`.indexOf("\n", Math.max(selectionStart, selectionEnd - 1));
  const lines = value.slice(start, end).split("\n");
  const isMarked = lines.every((line) => line.startsWith(sign));
  const text = lines.map((line) => (isMarked ? line.slice(sign.length) : line.startsWith(sign) ? line : sign + line)).join("\n");
  return { start, end, text, select: [selectionStart === selectionEnd ? text.length : 0, text.length] };
}

/** The edit, with lines of its own. @param {string} value @param {Edit} edit @returns {Edit} */
export function asBlock(value, { start, end, text }) {
  const before = start && value[start - 1] !== "\n" ? "\n" : "";
  return { start, end, text: before + text + (value[end] === "\n" ? "" : "\n") };
}

/** An address that is pasted over words makes them a link. @param {Field} field @param {string} pasted @returns {Edit | null} */
export function linked({ value, selectionStart: start, selectionEnd: end }, pasted) {
  const selected = value.slice(start, end);
  const label = selected.trim();
  if (!isURL(pasted.trim()) || !/^[^[\]\n]{1,300}$/.test(label) || codeAt(value, start)) return null;
  // Over an address, or a part of one, it is a correction.
  const word = value.slice(0, start).split(/\s/).at(-1) + selected;
  if (/:\/\/|\]\(|^www\./.test(word) || value.startsWith("](", end)) return null;
  return { start, end, text: selected.replace(label, () => linkTo(pasted.trim(), label)) };
}
