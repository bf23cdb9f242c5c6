// Converts between stored Markdown and a draft with Slack's marks: *bold* and ~struck~. All else is Markdown in both.

import { characterAt, characterBefore, roles, TOKEN, trimURL } from "../text/markdown-inline.js";
import { childrenOf, parsed } from "../text/markdown.js";

/** @typedef {{ mark: string, open: number, close: number }} Span The offsets of a pair of marks. */

const TAG = "\ufdd0"; // a noncharacter, which Unicode keeps for such internal uses
// Thai, Japanese, Chinese and Korean put no space beside a star. A tilde in them is a range or a long vowel.
const UNSPACED = /[\u0e00-\u0e7f\u3005-\u9fff\uac00-\ud7af\uff66-\uff9f]/;
// There, bold begins only after these, and ends within its clause. Other stars multiply (縦*横*高さ) or mask a name (张*三).
// The server's slack_text/marks.py has the same rule.
const BEFORE_PHRASE = /[\s、。，：！？「はがをにでともへのず是请請]/;
const CLAUSE_END = /[、。，]/;

/** What a mark can do by Markdown's rules, and what it can do for a phrase without spaces. @param {string} text @param {number} at @param {string} mark */
function rolesAt(text, at, mark) {
  const [before, after] = [characterBefore(text, at) ?? " ", characterAt(text, at + mark.length) ?? " "];
  const { opens, closes } = roles("*", before, after);
  const opensPhrase = mark[0] === "*" && BEFORE_PHRASE.test(before) && roles("*", " ", after).opens;
  return { opens, closes, opensPhrase, closesPhrase: closes || (UNSPACED.test(after) && roles("*", before, " ").closes) };
}

/** @param {string} text @param {Span} span */
function isPair(text, { mark, open, close }) {
  const [{ opens, opensPhrase }, { closes, closesPhrase }] = [rolesAt(text, open, mark), rolesAt(text, close, mark)];
  return (opens && closes) || (opensPhrase && closesPhrase && !CLAUSE_END.test(text.slice(open, close)));
}

/** Pairs up the `wanted` marks within each line. The parser's tokens skip inline code, links and paths. @param {string} text @param {string[]} wanted */
function pairsIn(text, wanted) {
  /** @type {Span[]} */
  const pairs = [];
  const [tokens, opened] = [new RegExp(TOKEN), new Map()];
  for (let token; (token = tokens.exec(text)); ) {
    const { index, groups: { mark, url, newline } = {} } = token;
    if (url) tokens.lastIndex = index + trimURL(url).length;
    if (newline) opened.clear();
    if (!wanted.includes(mark)) continue;
    const [{ opens, opensPhrase }, open] = [rolesAt(text, index, mark), opened.get(mark)];
    if (open !== undefined && isPair(text, { mark, open, close: index })) {
      pairs.push({ mark, open, close: index });
      // Spans cannot overlap.
      for (const [other, at] of opened) if (at >= open) opened.delete(other);
    } else if (opens || opensPhrase) opened.set(mark, index);
  }
  return pairs;
}

/** Replaces both marks of each span. @param {string} text @param {Span[]} spans @param {(mark: string, n: number) => string} replacement */
function replaced(text, spans, replacement) {
  const units = text.split("");
  for (const [n, { mark, open, close }] of spans.entries()) {
    for (const at of [open, close]) units.fill("", at, at + mark.length)[at] = replacement(mark, n);
  }
  return units.join("");
}

/**
 * Returns the pairs of marks that lie within one paragraph, heading or cell, and so not in a block of code.
 * The parser keeps no offsets, so the marks are replaced by numbered tags, which are then looked up in its tree.
 * @param {string} text @param {string[]} wanted
 */
function spansIn(text, wanted) {
  const pairs = pairsIn(text, wanted);
  /** @type {(node: any) => Span[]} */
  const within = (node) => {
    if (!node.inline) return childrenOf(node).flatMap(within);
    const tags = JSON.stringify(node.inline, ["inline"]).split(TAG).filter((_, at) => at % 2).sort();
    return tags.filter((tag, at) => tag === tags[at + 1]).map((tag) => pairs[Number(tag)]);
  };
  // The quotation marks keep a tag out of an address before it.
  return pairs.length ? parsed(replaced(text.replaceAll(TAG, "?"), pairs, (_, n) => `"${TAG}${n}${TAG}"`)).flatMap(within) : [];
}

/** @param {string} draft */
export const toMarkdown = (draft) => replaced(draft, spansIn(draft, ["*", "~"]), (mark) => mark + mark);

/** Returns a draft that is shown exactly as this Markdown is, or null if none was found. @param {string} markdown */
export function fromMarkdown(markdown) {
  const long = replaced(markdown, spansIn(markdown, ["*", "~"]), (mark) => (mark === "*" ? "_" : "\\~"));
  const short = replaced(long, spansIn(long, ["**", "~~"]), (mark) => mark[0]);
  const meaning = JSON.stringify(parsed(markdown));
  return [short, long].find((draft) => JSON.stringify(parsed(toMarkdown(draft))) === meaning) ?? null;
}
