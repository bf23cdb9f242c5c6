// Picks the spelling to suggest after a search that did not find one of its words.

/**
 * Returns a function that corrects the typed text, or null. Among the results that lack the fewest words, the fewest
 * corrections win, then the most frequent ones.
 * @param {{ Corrections?: Record<string, string>, Lacks?: string[] }[]} results Those of a fuzzy search.
 * @param {(word: string) => boolean} mayBeTypo
 */
export function corrector(results, mayBeTypo) {
  const fewest = Math.min(...results.map(({ Lacks = [] }) => Lacks.length));
  const offers = results
    .filter(({ Lacks = [] }) => Lacks.length === fewest)
    .map(({ Corrections = {} }) => new Map(Object.entries(Corrections).filter(([word]) => mayBeTypo(word))))
    .filter(({ size }) => size);
  const keyOf = (/** @type {Map<string, string>} */ offer) => [...offer].join().toLowerCase();
  const votes = (/** @type {Map<string, string>} */ offer) => offers.filter((each) => keyOf(each) === keyOf(offer)).length;
  const [best] = [...offers].sort((a, b) => a.size - b.size || votes(b) - votes(a));
  return best ? (/** @type {string} */ text) => text.replace(/["“”„][^"“”„]*["“”„]?|[^\s*＊"“”„]+/g, (part) => best.get(part) ?? part) : null;
}
