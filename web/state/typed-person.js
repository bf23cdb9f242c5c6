// Tells whom a typed name means. Does not know the document.

import { resolveName } from "../text/names.js";
import { people } from "./people.js";

/**
 * The account with this name, or else the only one that is shown by it. Anybody can take a display name, so one that
 * the page shows with its account beside it does not count.
 * @param {string} text @returns {string | undefined}
 */
export function personNamed(text) {
  const name = text.replace(/^@/, "");
  const account = resolveName(people.names, text) ?? resolveName(people.names, name);
  if (account) return account;
  const [first, second] = people.find(name).filter(({ User }) => people.rank(User, name) === 0);
  return first && !second && !people.parts(first.User).note ? first.User : undefined;
}
