// Widens a search to other forms of its English words: "invoices" becomes "invoice*".

const STEM_MIN = 3;
// Phrases, operators and excluded words are passed over.
const PART = /["“”„][^"“”„]*["“”„]?|\S*[:：]\s+[^\s"]+|\S+/g;
/** @type {[RegExp, string][]} The first that fits counts. */
const ENDINGS = [
  [/(?<=[^aeiou])(ies|ied|y)$/, ""],
  [/(?<=ss|x|ch|sh)es$/, ""],
  [/(?<![siu])s$/, ""],
  [/([bgmnprt])\1(ing|ed)$/, "$1"],
  [/(?<=[aeiouy].*)(ing|ed)$/, ""],
];

/** @param {string} word */
function stemOf(word) {
  const [ending, rest] = ENDINGS.find(([each]) => each.test(word)) ?? [];
  return ending ? word.replace(ending, rest ?? "") : word;
}

/** Returns "" if no word has an ending. @param {string} text */
export function withOtherForms(text) {
  const widened = text.replace(PART, (part) => {
    const stem = /^[a-z]+$/i.test(part) ? stemOf(part.toLowerCase()) : part;
    return stem.length >= STEM_MIN && stem.length < part.length ? `${stem}*` : part;
  });
  return widened === text ? "" : widened.trim();
}
