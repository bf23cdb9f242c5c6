// Finds the mentions in a tree of markdown.js, by the rules of the server's chat/conversation/mentions.py.
// tests/unit/chat/mention_examples.json has examples for both.

import { lookalikeKey, NAME_MAX_BYTES } from "./names.js";

/**
 * @typedef {{ kind?: string, text?: string, name?: string, inline?: (Part | string)[], blocks?: Part[],
 *   items?: Part[], rows?: Part[], cells?: Part[] }} Part
 * @typedef {{ at: number, end: number, name: string }} Mention
 */

// The words for everybody, and the name under which the server reports each.
export const GROUPS = new Map([["here", "here"], ["all", "all"], ["channel", "all"], ["everyone", "all"]]);
const MENTIONS_MAX = 100; // in one message

// Thai, Lao, Burmese, Khmer, Japanese, Chinese and Korean put no space beside a name.
const UNSPACED =
  String.raw`[\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3005-\u9fff\uac00-\ud7a3\uf900-\ufaff\uff66-\uff9f` +
  String.raw`\u{20000}-\u{3ffff}]`;
const WORD = String.raw`(?!${UNSPACED})[\p{L}\p{N}_]`;
const KATAKANA = String.raw`[\u30a1-\u30fa\u30fc-\u30ff\uff66-\uff9f]`; // a word goes on until the script changes
const OF_EMOJI = String.raw`[\ufe0f\u20e3\p{EMod}\u{e0020}-\u{e007f}]`;
const MARK = String.raw`(?!${OF_EMOJI})[\p{M}ะาำๅະາຳゃゅょ々]`; // these letters cannot begin a syllable
const INVISIBLE = String.raw`[\u00ad\u061c\u200c-\u200f\u202a-\u202e\u2060-\u2069]`;
const INSIDE_NAME = "[-.@‐‑·・־׳״]";

// Not the @ of a mail address.
const START = new RegExp(String.raw`@(?<!(?:[\\@]|${WORD}(?:${MARK}|${INVISIBLE}){0,32})@)(?=\S)`, "gu");
// @yan.li, @all-hands, @रामू and @アンナ do not end after yan, all, राम and アン.
const GOES_ON = [
  `${INVISIBLE}{0,4}(?:${MARK}|${OF_EMOJI}|${INSIDE_NAME}?${WORD})`,
  String.raw`\u200d\S`,
  `(?<=${KATAKANA})${INSIDE_NAME}?${KATAKANA}`,
];
const LAST_CHARACTER = new RegExp(String.raw`\S(?!${GOES_ON.join("|")})`, "gu");
const NEVER_IN_NAME = /[\n\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069]/;
const PATH_BEFORE = /[/\\][\w.~%+=&?#-]{0,100}$/;
const PATH_AFTER = /^\/(?! ?@)/;
const ONE_WORD = /^[^\s/\\]+$/;
const QUOTATION_MARK = /["'“”„‘’‚«»‹›「」『』]/;

/**
 * To the server, names with different joiners are different names.
 * @param {string} name
 * @returns {string}
 */
const keyOf = (name) => lookalikeKey(name.replace(/\s/g, " ").replace(/\u200c|\u200d/g, encodeURIComponent));

/**
 * The longest name or group at the beginning of `rest`.
 * @param {string} rest
 * @param {Map<string, string>} names by their keys
 */
function longest(rest, names) {
  const lengthMax = Math.min(rest.split(NEVER_IN_NAME, 1)[0].length, NAME_MAX_BYTES);
  const keys = [...names.keys()];
  let found = "";
  for (const { 0: last, index } of rest.matchAll(LAST_CHARACTER)) {
    const typed = rest.slice(0, index + last.length);
    if (typed.length > lengthMax) break;
    const key = keyOf(typed);
    if (GROUPS.has(typed.toLowerCase()) || names.has(key)) found = typed;
    if (!keys.some((each) => each.startsWith(key))) break;
  }
  return found;
}

/**
 * @param {string} text
 * @param {Map<string, string>} names by their keys
 * @param {{ left: number }} budget
 * @returns {Generator<Mention>}
 */
function* mentionsIn(text, names, budget) {
  const starts = [...Array.from(text.matchAll(START), ({ index }) => index), text.length];
  let listedAt = -1; // a slash here separates two mentions, as in @ann/@bob
  for (let n = 0; n < starts.length - 1 && budget.left > 0; n++) {
    budget.left -= 1;
    const [at, following] = [starts[n], starts[n + 1]];
    const path = PATH_BEFORE.exec(text.slice(Math.max(0, at - 101), at))?.[0];
    if (path && !(path === "/" && at - 1 === listedAt)) continue;
    const typed = longest(text.slice(at + 1, Math.min(following, at + NAME_MAX_BYTES + 16)), names);
    const end = at + 1 + typed.length;
    listedAt = !typed && ONE_WORD.test(text.slice(end, following - 1)) ? following - 1 : end;
    if (!typed || PATH_AFTER.test(text.slice(end, end + 3))) continue;
    // Who writes "@all" speaks of the word.
    const isCited = QUOTATION_MARK.test(text.charAt(at - 1)) && QUOTATION_MARK.test(text.charAt(end));
    const name = (!isCited && GROUPS.get(typed.toLowerCase())) || names.get(keyOf(typed));
    if (name) yield { at, end, name };
  }
}

/**
 * Puts a { kind: "mention", text, name } into the tree for each mention of a group or of one of `names`, and returns
 * the mentioned names. `quotesToo` is for the messages of hooks, whose attachments are shown as quotes.
 * @param {Part[]} tree
 * @param {string[]} names
 */
export function markMentions(tree, names, quotesToo = false) {
  const people = names.filter((name) => name && name !== GROUPS.get(name));
  const byKey = new Map(people.map((name) => [keyOf(name), name]));
  const budget = { left: MENTIONS_MAX };
  /** @type {Set<string>} */
  const found = new Set();

  /**
   * @param {string} text
   * @returns {(Part | string)[]}
   */
  function split(text) {
    const parts = [];
    let done = 0;
    for (const { at, end, name } of text.includes("@") ? mentionsIn(text, byKey, budget) : []) {
      parts.push(text.slice(done, at), { kind: "mention", text: text.slice(at, end), name });
      found.add(name);
      done = end;
    }
    return [...parts, text.slice(done)].filter(Boolean);
  }

  /**
   * @param {Part} node
   * @returns {Part}
   */
  function mark(node) {
    if (node.kind === "link" || (node.kind === "quote" && !quotesToo)) return node;
    node.inline &&= node.inline.flatMap((part) => (typeof part === "string" ? split(part) : [mark(part)]));
    (node.blocks ?? node.items ?? node.rows ?? node.cells)?.forEach(mark);
    return node;
  }

  tree.forEach(mark);
  return [...found];
}
