// Which encoding a file has that is not Unicode. No DOM.

import { tc } from "../text/i18n.js";

const WESTERN = "windows-1252";
const SAMPLE_BYTES = 16 * 1024;
/** How much likelier the reader's own encoding is, and the Western one. A few words fit several encodings about as well. */
const PREFERENCE = 2;

/** Each has its label, and the languages in which Windows saves it. @type {Record<string, [string, RegExp?]>} */
export const ENCODINGS = {
  [WESTERN]: [tc("encoding", "Western")],
  macintosh: [tc("encoding", "Western (Mac)")],
  "windows-1250": [tc("encoding", "Central European"), /^(bs|cs|hr|hu|pl|ro|sk|sl|sq)\b/],
  "windows-1257": [tc("encoding", "Baltic"), /^(et|lt|lv)\b/],
  "windows-1251": [tc("encoding", "Cyrillic"), /^(be|bg|kk|mk|ru|sr|uk)\b/],
  "koi8-r": [`${tc("encoding", "Cyrillic")} (KOI8-R)`],
  "windows-1253": [tc("encoding", "Greek"), /^el\b/],
  "windows-1254": [tc("encoding", "Turkish"), /^(az|tr)\b/],
  "windows-1255": [tc("encoding", "Hebrew"), /^he\b/],
  "windows-1256": [tc("encoding", "Arabic"), /^(ar|fa|ur)\b/],
  "windows-874": [tc("encoding", "Thai"), /^th\b/],
  "windows-1258": [tc("encoding", "Vietnamese"), /^vi\b/],
  shift_jis: [tc("encoding", "Japanese"), /^ja\b/],
  "euc-jp": [`${tc("encoding", "Japanese")} (EUC-JP)`],
  "euc-kr": [tc("encoding", "Korean"), /^ko\b/],
  gb18030: [tc("encoding", "Simplified Chinese"), /^zh\b(?!-(Hant|HK|MO|TW))/],
  big5: [tc("encoding", "Traditional Chinese"), /^zh-(Hant|HK|MO|TW)/],
  "utf-8": ["UTF-8"],
};

/** The detector's names that browsers do not know. @type {Record<string, string>} */
const ALIASES = { cp874: "windows-874", cp932: "shift_jis", cp949: "euc-kr", macroman: "macintosh" };

/** Returns the encoding that a reader of these languages meets most. @param {readonly string[]} languages */
export function usualEncoding(languages) {
  const usual = languages.map((language) => Object.keys(ENCODINGS).find((name) => ENCODINGS[name][1]?.test(language)));
  return usual.find(Boolean) ?? WESTERN;
}

/**
 * Returns the encoding in which the bytes read most like a language, or `usual` if they read like none.
 * @param {any} detector jschardet. @param {Uint8Array} bytes @param {string} usual
 */
export function likeliestEncoding(detector, bytes, usual) {
  // Whole lines, from the first one that is not ASCII.
  const start = bytes.lastIndexOf(10, bytes.findIndex((byte) => byte > 127)) + 1;
  const end = bytes.length > start + SAMPLE_BYTES ? bytes.lastIndexOf(10, start + SAMPLE_BYTES) : bytes.length;
  let best = { name: usual, score: 0 };
  for (const { encoding, confidence } of detector.detectAll(bytes.subarray(start, end > start ? end : undefined), { minimumThreshold: 0 })) {
    const found = String(encoding).toLowerCase();
    const name = ALIASES[found] ?? found;
    const score = confidence * (name === usual || name === WESTERN ? PREFERENCE : 1);
    if (name in ENCODINGS && score > best.score) best = { name, score };
  }
  return best.name;
}
