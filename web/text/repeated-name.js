// Whoever types "@Priya Nair" mentions the account priya, which is shown under that whole name. "Nair" must not follow it.

const IN_WORD = /^[\p{Ll}\p{Lu}\p{M}\p{N}\p{sc=Arabic}]/u;

/**
 * Returns the text after a mention without the later words of the display name. Returns null if they are there in
 * another case: in "@mark will you", the mention is better shown as it was typed.
 * @param {string} displayName @param {string} following
 */
function afterName(displayName, following) {
  for (const word of displayName.split(" ").slice(1)) {
    const rest = following.replace(/^ +/, "");
    const typed = rest.slice(0, word.length);
    if (typed.toLowerCase() !== word.toLowerCase() || IN_WORD.test(rest.slice(word.length))) continue;
    if (typed !== word) return null;
    following = rest.slice(word.length);
  }
  return following;
}

/**
 * Returns the inline parts of a message as they are shown.
 * @param {any[]} parts @param {{ get(user: string): { DisplayName?: string } | undefined }} people
 */
export function withoutRepeatedNames(parts, people) {
  const shown = [...parts];
  for (const [at, part] of parts.entries()) {
    if (part.kind !== "mention" || typeof parts[at + 1] !== "string") continue;
    const rest = afterName(people.get(part.name)?.DisplayName ?? "", parts[at + 1]);
    if (rest === null) shown[at] = { ...part, asTyped: true };
    else shown[at + 1] = rest;
  }
  return shown;
}
