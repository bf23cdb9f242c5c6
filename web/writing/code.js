// Where a draft has code. Unlike text/markdown.js, it also counts code that is begun and not yet closed.

import { APOSTROPHE } from "../text/markdown-inline.js";

/** @typedef {{ start: number, end: number, fence?: string, isOpen?: boolean }} Code `start` is after the opening marks. */

const OPENING = /^(?:([^`]*)(`{3,8})([^`]*)| *(~~~)\w*)$/;

/** Backticks in the middle of a sentence open nothing. @param {string} line */
function openingOf(line) {
  const [, before = "", ticks, rest = "", tildes] = OPENING.exec(line) ?? [];
  const fence = ticks ?? tildes;
  return fence && (!before.trim() || /^[\w+#.-]*$/.test(rest.trimEnd())) ? fence : "";
}

/** @param {string} line @param {number} offset @returns {Generator<Code>} */
function* spansOf(line, offset) {
  let [ticks, start] = ["", 0];
  for (const { 0: run, index } of line.matchAll(/\\`|`+/g)) {
    if (!ticks && APOSTROPHE.test(line.slice(Math.max(0, index - 1), index + 4))) continue;
    if (!ticks && run[0] === "`") [ticks, start] = [run, offset + index + run.length];
    else if (run === ticks || (run === "\\`" && ticks === "`")) {
      yield { start, end: offset + index + run.length - ticks.length };
      ticks = "";
    }
  }
  if (ticks) yield { start, end: offset + line.length, isOpen: true };
}

/** In the order of the text. @param {string} text @returns {Code[]} */
export function codeIn(text) {
  /** @type {Code[]} */
  const found = [];
  let [offset, start, fence] = [0, 0, ""];
  for (const line of text.split("\n")) {
    const trimmed = line.trimEnd();
    if (!fence) {
      fence = openingOf(line);
      if (fence) start = offset + line.indexOf(fence) + fence.length;
      else for (const span of spansOf(line, offset)) found.push(span);
    } else if (trimmed.endsWith(fence) && !/^[`~]*[^`~]/.test(trimmed.slice(trimmed.indexOf(fence)))) {
      found.push({ start, end: offset + trimmed.indexOf(fence), fence });
      fence = "";
    }
    offset += line.length + 1;
  }
  if (fence) found.push({ start, end: text.length, fence, isOpen: true });
  return found;
}

/** The code that the caret is in, if any. @param {string} text @param {number} at */
export const codeAt = (text, at) => codeIn(text).find(({ start, end }) => start <= at && at <= end);

/** The text, as long as it was, with NUL in place of its code and its addresses. @param {string} text */
export function prose(text) {
  let [kept, done] = ["", 0];
  for (const { start, end } of codeIn(text)) {
    kept += text.slice(done, start) + "\0".repeat(end - start);
    done = end;
  }
  return (kept + text.slice(done)).replace(/https?:\/\/[^\s)]+/g, (url) => "\0".repeat(url.length));
}

/** The text with its last block of code closed. @param {string} text */
export function withClosedFence(text) {
  const { fence, isOpen, start = 0 } = codeIn(text).at(-1) ?? {};
  return fence && isOpen && !/^[\w+#.-]*\s*$/.test(text.slice(start)) ? `${text.trimEnd()}\n${fence}` : text;
}
