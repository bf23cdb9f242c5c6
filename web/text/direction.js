// The direction of what users write, and how to keep it from reordering the text around it.

export const RIGHT_TO_LEFT = /[\u0590-\u08ff\u200f\ufb1d-\ufdff\ufe70-\ufefc]/;
// Code, links, mentions, rooms and emoji, or else a word. Each ideograph counts as one.
const TOKEN = /`[^`]+`|(?:https?:|[@#:])\S+|(\p{Ideo}|\p{L}[\p{L}\p{M}]*)/gu;

/**
 * Returns the value for `dir` that suits most words. A tie is right to left, because those languages borrow more.
 * @param {string} text
 */
export function directionOf(text) {
  let lead = 0;
  if (!RIGHT_TO_LEFT.test(text)) return "ltr";
  for (const [, word] of text.matchAll(TOKEN)) if (word) lead += RIGHT_TO_LEFT.test(word) ? 1 : -1;
  return lead < 0 ? "ltr" : "rtl";
}

/**
 * Drops overrides and the ends of isolates that never began, and ends those that are open. They break out even of <bdi>.
 * @param {string} text
 */
export function balanced(text) {
  let open = 0;
  const keeps = (/** @type {string} */ control) => (control === "\u2069" ? open && open-- : control >= "\u2066" && ++open);
  return text.replace(/[\u202a-\u202e\u2066-\u2069]/g, (control) => (keeps(control) ? control : "")) + "\u2069".repeat(open);
}
