// Whether a message mentions the user. Follows the server's rule, so that a count is the same after a reload.

const CODE = /```.*?(?:```|$)|``[^\n]+?``|`[^`\n]+`/gs;
// Thai, Lao, Burmese, Khmer, Japanese, Chinese and Korean put no space beside a name.
const UNSPACED = "\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3005-\u9fff\uac00-\ud7a3\uff66-\uff9f\u{20000}-\u{3ffff}";
export const WORD = `(?![${UNSPACED}])[\\p{L}\\p{N}_]`;
const EVERYONE = ["here", "all", "channel", "everyone"];

let last = { choice: null, pattern: null };

// Matches @here, @all and the longest of these names. A dot, hyphen or @ inside a word belongs to the name.
// The pattern is global and shared: use it with `matchAll` or `search`.
export function mentionPattern(...names) {
  const choice = [...names.filter(Boolean), ...EVERYONE]
    .sort((a, b) => b.length - a.length)
    .map((name) => name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"))
    .join("|");
  if (choice !== last.choice) {
    last = { choice, pattern: new RegExp(`(?<!${WORD}|\\\\)@(?:${choice})(?![.@-]?${WORD})`, "giu") };
  }
  return last.pattern;
}

export function mentions(text, name) {
  if (!text?.includes("@")) return false;
  return text.replace(CODE, " ").search(mentionPattern(name)) >= 0;
}

// Whether a mention of `mentioned` is meant for the user `name`.
export const addresses = (mentioned, name) => [...EVERYONE, name.toLowerCase()].includes(mentioned.toLowerCase());

// The server lists the mentioned accounts. byText: there is no such list for this user, a guest or an older node's.
export function isMentioned({ Mentions = [], Message }, name, byText = false) {
  return Mentions.some((each) => addresses(each, name)) || (byText && mentions(Message, name));
}
