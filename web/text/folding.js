// What each character counts as in a search, by the rules of the server's search/folding.py.
// tests/unit/search/test_keywords.py compares the two.

// Accents, Hebrew and Arabic vowel signs, joiners, variants and skin tones.
// eslint-disable-next-line no-misleading-character-class -- It is meant to match combining characters by themselves.
const IGNORED = /[\u0300-\u036f\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20ff\u0591-\u05bd\u05bf\u05c1\u05c2\u05c7\u0640\u064b-\u065f\u0670\u093c\u00ad\u200c-\u200f\u2060\ufe00-\ufe0f\p{EMod}]/u;
// In scripts without spaces, each character counts as a word.
const UNSPACED = /[\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u1100-\u11ff\u2e80-\u9fff\uf900-\ufaff\u{20000}-\u{3ffff}]/u;
const JOIN = "\b"; // takes back the space before it
/** @type {Record<string, string>} */
const UNDECOMPOSED = {
  ø: "o", ł: "l", đ: "d", ħ: "h", æ: "ae", œ: "oe", ς: "σ",
  "\u02bb": " ", "\u02bc": " ", "\u06a9": "\u0643", "\u06cc": "\u064a", "\u0649": "\u064a",
  "\u06c1": "\u0647", "\u06d5": "\u0647", "\u0901": "\u0902",
};

/** Returns the value of a digit of any script. Unicode keeps each script's digits in a row. @param {number} code @returns {number} */
const digitOf = (code) => (/\p{Nd}/u.test(String.fromCodePoint(code - 1)) ? (digitOf(code - 1) + 1) % 10 : 0);

/** @param {string} character */
function classified(character) {
  if (IGNORED.test(character)) return "";
  if (/[\p{So}\p{Cn}]/u.test(character)) return ` ${character} `;
  if (/\p{Nd}/u.test(character)) return digitOf(character.codePointAt(0) ?? 0);
  if (!/[\p{L}\p{N}\p{M}]/u.test(character)) return " ";
  if (!UNSPACED.test(character)) return UNDECOMPOSED[character] ?? character;
  return `${/[\p{M}\u1160-\u11ff]/u.test(character) ? JOIN : " "}${character} `;
}

/** @param {string} character */
function fold(character) {
  // The way through upper case turns ß into ss.
  const plain = character.normalize("NFKD").toLowerCase().toUpperCase().toLowerCase().normalize("NFKD");
  const folded = [...plain].map(classified).join("").replaceAll(` ${JOIN}`, "");
  return /[\p{So}\u3131-\u318e]/u.test(character) ? ` ${folded.replace(/^[\b]/, "")} ` : folded;
}

/** @type {Map<string, string>} `fold` takes microseconds, and a long text repeats its characters. */
const folds = new Map();

/** @param {string} character */
export function cachedFold(character) {
  const folded = folds.get(character) ?? fold(character);
  if (folds.size < 10_000) folds.set(character, folded);
  return folded;
}

/** The words of a text without case and accents, each between two spaces. @param {string} text */
export const wordsOf = (text) => ` ${text.replace(/[^a-z0-9 ]/gu, cachedFold).replace(/ +/g, " ").replace(/ ?[\b]/g, "").trim()} `;
