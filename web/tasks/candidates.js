// The people who are offered for a task. Does not know the document.

import { people } from "../state/people.js";
import { isExternal } from "../ui/external.js";

const OFFERED_MAX = 50;

/**
 * The names that fit the text, the best first. Without a text, the likely ones come first, and then the colleagues.
 * @param {string} text
 * @param {string[]} likely
 * @param {string[] | null} members Null in a public room. Its bots and external people are offered only by name or if likely.
 */
export function candidates(text, likely, members) {
  const readers = members && new Set(members);
  const found = people.find(text).filter(({ User }) => readers?.has(User) ?? true);
  const names = found.map(({ User }) => User);
  if (text) return names.slice(0, OFFERED_MAX);
  const others = found.filter((person) => readers || !(person.Bot || isExternal(person))).map(({ User }) => User);
  const fit = new Set(names);
  return [...new Set([...likely.filter((user) => fit.has(user)), ...others])].slice(0, OFFERED_MAX);
}
