// Markdown inside a block: marks, code, links and escapes. Marks pair up as in CommonMark, except where that would eat
// what people paste into a chat: arithmetic, file patterns, Windows paths, `__init__` and the shrug.
// The server's chat/conversation/markdown_inline.py follows these rules to find mentions: change both.
//
// A part is a string, { kind: "code", text }, { kind: "link", href, inline },
// { kind: "strong" | "emphasis" | "struck", inline } or { kind: "silent", text }, an escaped @ that mentions nobody.

const OPEN_MARKS_MAX = 8; // bounds the depth of the tree, and the search for an opening mark
const either = (...patterns) => patterns.map((pattern) => pattern.source ?? pattern).join("|");

const PATH_START = either(/(?<![\p{L}\p{N}])[A-Za-z]:\\|(?<!\S)\.\.?\\/u, /%\w{1,30}%\\|\\\\?(?=[\p{L}\p{N}])/u);
const PATH_REST = /(?:[\p{L}\p{N}_.$~()[\] -]{1,60}(?<! )\\)*(?:\*\.\*?|\*(?!\*))?[\p{L}\p{N}_.$-]*(?![\w:])/u.source;
const HREF = /https?:\/\/(?:[^\s<>"'()]|\([^\s<>"'()]*\))+/.source;
const TARGET = String.raw`(?:(?<href>${HREF})|<(?<enclosed>https?:\/\/[^\s<>]+)>)`;
// Quotation marks, the dash, the ellipsis, and the stops, commas and brackets of other scripts end a bare URL.
const AFTER_URL =
  String.raw`\u00ab\u00bb\u060c\u061b\u061f\u06d4\u0964\u0965\u2014\u2018-\u201f\u2026\u3001\u3002\u3008-\u3011` +
  String.raw`\u3014-\u301b\uff01\uff08\uff09\uff0c\uff0e\uff1a\uff1b\uff1f\uff61-\uff64`;
// So does a script without spaces, right after the host. In a path it may be a page's name.
const UNSPACED = String.raw`[\u0e00-\u0e7f\u3040-\u9fff\uac00-\ud7af]`;
const HOST_IN_SENTENCE =
  String.raw`https?:\/\/[A-Za-z\d.-]{1,253}\.[A-Za-z]{2,24}(?::\d{1,5})?(?=${UNSPACED})(?!${UNSPACED}{1,20}\.[A-Za-z])`;
const FACE = /(?:\\|(?<=\\))_\(.{1,12}?\)_\/|(?<![^\s(])(?:[-^>*]_+[-^<*]|;_;|\._\.|>_>|<_<)(?!\w)/u;
// Other words between two underscores are bold.
const DUNDER = /(?<!\w)__(?:[a-z]\w{0,30}|[A-Z]{1,20}_[A-Z_]{1,30}|FILE|LINE|DIR|CLASS|METHOD|FUNCTION|DEV)__(?!\w)/u;
const QUOTED_MARK = /"[*_]{1,2}"|'[*_]{1,2}'|-\*-/u;
// It ends before a last underscore, which may close a span.
const SLASHED_PATH = /(?:(?<![^\s("':=~.])\/|(?<!\w)www\.)[\w./-]{0,200}[A-Za-z\d/](?![A-Za-z]{0,5}:[/\\])|\*\*\/[\w./-]{1,100}\/\*\*/u;
// a._b_, .*a.*, /*a*/ and a/_b_/c, but not ...*sigh*, *a*/*b* or and/_or_
const IN_NAME = /(?:(?<=\.)(?<!\.\.)[*_]|(?<=\/)(?<!\*\/)\*)(?=[A-Za-z\d])|(?<=[A-Za-z\d]\/)_(?=\w{1,60}\/)/u;
export const APOSTROPHE = /(?<=[A-Za-z])`(?=(?:[stmd]|re|ve|ll) )/u; // it`s
export const TOKEN = new RegExp(
  either(
    // These have no named group, so they stay as typed.
    FACE,
    DUNDER,
    QUOTED_MARK,
    SLASHED_PATH,
    IN_NAME,
    APOSTROPHE,
    `(?:${PATH_START})${PATH_REST}`,
    // A backslash is an escape only before a character that could mean something there.
    /\\(?<escaped>[*_~`[\]]|\\(?=[*_~`[])|(?<=^ *\\)[-+#>|]|(?<=^ *\d+\\)[.)](?= ))/u,
    /(?<=\w)\\@[\w.-]+(?=\\\w)|\\(?<silent>@+)/u, // but node_modules\@types\node is a path
    /(?<!`)(?<ticks>`{1,8})(?!`)(?<code>.+?)(?<!`)\k<ticks>(?!`)/u,
    String.raw`\[(?<label>(?:[^[\]\n]|\[[^[\]\n]{0,50}\]){1,300})\]\(${TARGET}(?: "[^"\n]*")?\)`,
    /<(?<bracketed>https?:\/\/[^\s<>"`|]+)>/u,
    String.raw`(?<url>${HOST_IN_SENTENCE}|https?:\/\/[\p{L}\p{N}[][^\s<>"'\x60${AFTER_URL}]*)`,
    /(?<mark>\*+|_+|~+)|(?<newline>\n\s*)/u,
  ),
  "gmu",
);

const SPACE = /\s/;
const PUNCTUATION = /[\p{P}$+<=>^`|~]/u;
const WORD = /(?![\ufe00-\ufe0f])[\p{L}\p{N}\p{Mn}\p{Mc}]/u; // with vowel signs, but not the end of an emoji
const UNSPACED_SCRIPT = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}\p{sc=Thai}]/u;

// A URL without the punctuation after it. A closing parenthesis belongs to it only if it has the opening one.
export function trimURL(url) {
  let surplus = url.split(")").length - url.split("(").length;
  let end = url.length;
  while (url[end - 1] === ")" ? surplus-- > 0 : ".,;:!?]}*_~".includes(url[end - 1])) end -= 1;
  return url.slice(0, end);
}

// Whether a run of marks between these two characters can open a span, and whether it can close one.
export function roles(mark, before = " ", after = " ") {
  if (mark[0] === "~" ? mark.length !== 2 : mark.length > 3) return {};
  const isStrict = mark === "*" || mark[0] === "_"; // never inside a word
  const fits = (inside, outside) => {
    if (SPACE.test(inside)) return false;
    if (!WORD.test(outside)) return true;
    return !isStrict && (!PUNCTUATION.test(inside) || inside === ":" || UNSPACED_SCRIPT.test(outside));
  };
  const isFilePattern = before === "/" ? "./".includes(after) : mark === "*" && "./".includes(after);
  const isPower = mark === "**" && /[A-Za-z\d)]/.test(before) && /\d/.test(after);
  const isProduct = mark === "*" && ")]".includes(before);
  const isName = before === "@" && mark[0] === "_";
  return {
    opens: fits(after, before) && !isFilePattern && !isPower && !isProduct && !isName && !")],".includes(after),
    closes: fits(before, after) && !"([".includes(before) && !(before === "/" && (isFilePattern || mark === "*")),
  };
}

// Two runs that are both inside words pair up only within one word: un**believ**able, but not 2**n + 3**n.
function placeInWord(text, start, end) {
  const inWord = /^[A-Za-z\d]\*+[A-Za-z\d]$/.test(text.slice(Math.max(0, start - 1), end + 1));
  return { inWord, leavesWord: inWord && !/^[\p{L}\p{N}]{1,20}\*/u.test(text.slice(end, end + 41)) };
}

// CommonMark's "rule of three": in *a**b**c* the first ** does not close the *.
const isPair = (opener, closer) =>
  opener.mark[0] === closer.mark[0] &&
  !(opener.leavesWord && closer.inWord) &&
  !((opener.closes || closer.opens) && opener.mark.length + closer.mark.length === 3);

function joinStrings(parts) {
  const joined = [];
  for (const part of parts) {
    if (typeof part === "string" && typeof joined.at(-1) === "string") joined[joined.length - 1] += part;
    else if (part) joined.push(part);
  }
  return joined;
}

// Closes as many open spans as `run` can. The rest of it is added as text, which a later run may use to open a span.
function addMark(run, parts, openers) {
  let rest = run.mark;
  while (rest && run.closes) {
    const n = openers.findLastIndex((opener) => isPair(opener, run));
    if (n < 0) break;
    const { at } = openers[n];
    const used = Math.min(2, rest.length, parts[at].length);
    const kind = rest[0] === "~" ? "struck" : used === 2 ? "strong" : "emphasis";
    parts.push({ kind, inline: joinStrings(parts.splice(at + 1)) });
    parts[at] = parts[at].slice(used);
    rest = rest.slice(used);
    openers.length = parts[at] ? n + 1 : n;
  }
  if (rest && run.opens) {
    run.at = parts.length;
    if (openers.push(run) > OPEN_MARKS_MAX) openers.shift();
  }
  parts.push(rest);
}

// One space on each side lets code begin or end with a backtick.
const unpad = (code) => (code[0] === " " && code.at(-1) === " " && code.trim() ? code.slice(1, -1) : code);

function partOf({ escaped, silent, code, label, href, enclosed, bracketed, url }, typed, inLink) {
  if (escaped) return escaped;
  if (silent) return { kind: "silent", text: silent };
  if (code) return { kind: "code", text: unpad(code) };
  if (inLink) return typed;
  if (label) return { kind: "link", href: href ?? enclosed, inline: inline(label, true) };
  if (bracketed || url) return { kind: "link", href: bracketed ?? typed, inline: [bracketed ?? typed] };
  return typed;
}

// Whole characters, also those that take two units of a string.
export const characterBefore = (text, at) => [...text.slice(Math.max(0, at - 2), at)].at(-1);
export const characterAt = (text, at) => [...text.slice(at, at + 2)][0];

export function inline(text, inLink = false) {
  const parts = [];
  let openers = [];
  let end = 0;
  for (;;) {
    TOKEN.lastIndex = end;
    const token = TOKEN.exec(text);
    if (!token) return joinStrings([...parts, text.slice(end)]);
    const { mark, url, newline } = token.groups;
    const typed = url ? trimURL(url) : token[0];
    parts.push(text.slice(end, token.index));
    end = token.index + typed.length;
    // A single mark ends with its line, others with their paragraph.
    if (newline) openers = openers.filter((opener) => opener.mark.length > 1 && !newline.includes("\n", 1));
    const run = mark && { mark, ...roles(mark, characterBefore(text, token.index), characterAt(text, end)) };
    if (run) addMark({ ...run, ...placeInWord(text, token.index, end) }, parts, openers);
    else parts.push(partOf(token.groups, typed, inLink));
  }
}
