// Picks the spelling to suggest after a search that found nothing.

/**
 * Returns a function that corrects the typed text, or null. The fewest corrections win, then the most frequent ones.
 * @param {{ Corrections?: Record<string, string> }[]} results Those of a fuzzy search.
 */
export function corrector(results) {
  const offers = results.map(({ Corrections = {} }) => new Map(Object.entries(Corrections))).filter(({ size }) => size);
  const keyOf = (/** @type {Map<string, string>} */ offer) => [...offer].join().toLowerCase();
  const votes = (/** @type {Map<string, string>} */ offer) => offers.filter((each) => keyOf(each) === keyOf(offer)).length;
  const [best] = [...offers].sort((a, b) => a.size - b.size || votes(b) - votes(a));
  return best ? (/** @type {string} */ text) => text.replace(/["“”„][^"“”„]*["“”„]?|[^\s*＊"“”„]+/g, (part) => best.get(part) ?? part) : null;
}
