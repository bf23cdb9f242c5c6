// Finds people by part of a name.

import { keysOf, rank } from "./finding.js";

// The people whose `User`, `DisplayName` or `Title` contains `text`. Case, accents and width do not matter.
export function matching(people, text) {
  const parts = keysOf(text);
  return people.filter(({ User, DisplayName = "", Title = "" }) =>
    [User, DisplayName, Title].some((name) => rank(keysOf(name), parts) < Infinity));
}
