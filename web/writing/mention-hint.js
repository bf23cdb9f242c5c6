// Finds an @Ben that would notify nobody, or an @Ben Olsen that would notify another Ben, and the people it may mean.

import { parsed } from "../text/markdown.js";
import { markMentions } from "../text/mentions.js";
import { prose } from "./code.js";

/** @typedef {import("../state/people.js").People} People */

const TRIES_MAX = 5;
const OFFERED_MAX = 3;
const BEGINS_WORD = 2; // see `People.rank`
const MENTION = /(?<![^\s(*_~])@(\p{L}[\p{L}\p{M}\p{N}]{0,40})(?![\p{L}\p{M}\p{N}_@/]|[.-][\p{L}\p{N}])((?: [\p{L}\p{M}]{1,40}){0,2})/gu;

/** @param {string} text @param {string[]} names */
const firstMentioned = (text, names) => markMentions(parsed(text), names).at(0);

/**
 * The last such mention, as { start, end, users, notified }, or null.
 * @param {string} text
 * @param {People} people
 * @param {Set<string>} meant The words, such as "@Ben", that the writer wants as they are.
 */
export function missedMention(text, people, meant) {
  if (!text.includes("@")) return null;
  for (const { 1: word, 2: following, index: start } of [...prose(text).matchAll(MENTION)].slice(-TRIES_MAX).reverse()) {
    const found = people.find(word).filter(({ User }) => people.rank(User, word) <= BEGINS_WORD).map(({ User }) => User);
    if (!found.length || meant.has(`@${word}`)) continue;
    const notified = firstMentioned(text.slice(start, start + 100).split(/[\n@]/, 2).join("@"), found);
    // A quote mentions nobody anyway.
    if (/^ *>/.test(text.slice(text.lastIndexOf("\n", start) + 1, start))) continue;
    // "@Ben Okafor" may be the shown name of the account ben.o.
    const words = (word + following).split(" ");
    for (let count = words.length; count > (notified ? 1 : 0); count--) {
      const name = words.slice(0, count).join(" ");
      const users = count > 1 ? found.filter((user) => people.rank(user, name) === 0) : found;
      if (notified && users.includes(notified)) break;
      if (users.length) return { start, end: start + 1 + name.length, users: users.slice(0, OFFERED_MAX), notified };
    }
  }
  return null;
}
