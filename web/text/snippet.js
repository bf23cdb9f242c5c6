// The part of a found message that a list shows: the text around its first marked word. Only code keeps its looks.

import { slots } from "../slots.js";
import { translatedStart } from "./excerpt.js";
import { plainText } from "./markdown.js";

const BEFORE = 40;
const LENGTH = 200;
const LINES_MAX = 5;
// Noncharacters, which carry the marks and the edges of code through the Markdown parser.
const [EDGE, CODE, BLOCK] = "\ufdd0\ufdd1\ufdd2";
const SIGNS = { [EDGE]: "marked", [CODE]: "code", [BLOCK]: "block" };

// [{ text, marked, code, block }] for each character. Outside blocks, white space is one blank.
function lettersOf(text) {
  const [letters, looks] = [[], { marked: false, code: false, block: false }];
  for (const letter of text) {
    if (letter in SIGNS) looks[SIGNS[letter]] = !looks[SIGNS[letter]];
    else if (looks.block || !/\s/.test(letter)) letters.push({ text: letter, ...looks });
    else if (letters.at(-1)?.text !== " ") letters.push({ text: " ", ...looks });
  }
  return letters;
}

// Returns [{ text, marked, code, block }]. Marks: [start, end] in code points of the Markdown source.
export function snippet({ Post, Marks = [] }) {
  const [{ Message, Poll, Call }, worded] = [Post, slots.messageTexts.first(Post)];
  if (worded) return [{ ...lettersOf(worded)[0], text: worded }];
  const source = [...Message.replace(/[\ufdd0-\ufdd2]/g, " ")];
  for (const [start, end] of Marks) {
    source[start] = EDGE + source[start];
    source[end - 1] += EDGE;
  }
  const plain = plainText(Poll || Call ? translatedStart(source.join("")) : source.join(""), (code, isBlock) => (isBlock ? BLOCK + code + BLOCK : CODE + code + CODE));
  // A match in a link's address is only in the source.
  const letters = lettersOf(plain.split(EDGE).length === 2 * Marks.length + 1 ? plain : source.join(""));
  const first = Math.max(0, letters.findIndex(({ marked }) => marked));
  const lineStart = letters.slice(0, first).findLastIndex(({ text }) => text === "\n") + 1;
  let from = lineStart || letters.length > LENGTH ? Math.max(0, first - BEFORE) : 0;
  if (lineStart && first - lineStart <= 2 * BEFORE) from = lineStart;
  else if (from) from += letters.slice(from, first).findIndex(({ text }) => text === " ") + 1;
  let lines = 1;
  const end = letters.findIndex(({ text }, n) => n >= from && (n >= from + LENGTH || (text === "\n" && ++lines > LINES_MAX)));
  const parts = from ? [{ ...letters[from], text: from === lineStart ? "…\n" : "…", marked: false }] : [];
  for (const letter of letters.slice(from, end < 0 ? undefined : end)) {
    const last = parts.at(-1);
    if (last && Object.values(SIGNS).every((looks) => last[looks] === letter[looks])) last.text += letter.text;
    else parts.push({ ...letter });
  }
  return end < 0 ? parts : [...parts, { ...letters[end - 1], text: "…", marked: false }];
}
