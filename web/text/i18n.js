// Translates the page's texts. The server picks the language, and its catalog runs before any module. So these functions
// work at the top of a module too, and another language takes a reload. A translation is only ever text, never markup.

import { balanced, RIGHT_TO_LEFT } from "./direction.js";

/**
 * @typedef {{ language: string, direction: string, samples: (number | null)[], texts: Record<string, string[]> }} Catalog
 *   `texts` has the plural forms of each translation, and `samples` one count for each form.
 * @typedef {Record<string, string | number>} Values
 * @typedef {Record<string, ((content: unknown[]) => unknown) | object | string | number | boolean | null>} RichValues
 */

/** @type {Catalog} */
const catalog = /** @type {any} */ (globalThis).raftchatCatalog ?? { language: "en", direction: "ltr", samples: [], texts: {} };

/** The BCP 47 tag of the language that is shown. */
export const language = catalog.language;
export const isRightToLeft = catalog.direction === "rtl";

function formatLocale() {
  const { locale: own, hourCycle } = new Intl.DateTimeFormat(undefined, { hour: "numeric" }).resolvedOptions();
  if (own.split("-")[0] === language.split("-")[0]) return own;
  // Whoever reads English for want of their own language expects no American dates.
  return language === "en" ? `en-001-u-hc-${hourCycle}` : language;
}

/** The catalogs, the server's texts and the badges write 3, so a date beside them must not write ٣. @param {string} tag */
const withLatinDigits = (tag) =>
  new Intl.NumberFormat(tag).format(3) === "3" ? tag : String(new Intl.Locale(tag, { numberingSystem: "latn" }));

/** The locale for dates and numbers: the language that is shown, in the browser's regional variant if that fits. */
export const locale = withLatinDigits(formatLocale());

const plurals = new Intl.PluralRules(language);
const categories = catalog.samples.map((count) => (count === null ? "other" : plurals.select(count)));
const numbers = new Intl.NumberFormat(locale);
const PLACEHOLDER = /\{(\w+)\}/g;

/** Keeps a name from reordering the text around it, where either runs from right to left. @param {string} text */
export const isolated = (text) => text && (isRightToLeft || RIGHT_TO_LEFT.test(text) ? `\u2068${balanced(text)}\u2069` : balanced(text));

/** @param {string} key */
const formsOf = (key) => (Object.hasOwn(catalog.texts, key) ? catalog.texts[key] : []);

/** @param {string} one @param {string} other @param {number} count */
function pluralForm(one, other, count) {
  const forms = formsOf(one);
  return forms[categories.indexOf(plurals.select(count))] ?? forms.at(-1) ?? (count === 1 ? one : other);
}

/** @param {string} text @param {RichValues} values @returns {unknown[]} */
const filled = (text, values) =>
  text.split(PLACEHOLDER).map((piece, n) => (n % 2 === 0 ? piece : typeof values[piece] === "string" ? isolated(values[piece]) : values[piece]));

/** @param {string} text @param {RichValues} values */
function richParts(text, values) {
  const pieces = text.split(/<(\w+)>([^<>]*)<\/\1>/); // text, tag, content, text, …
  return pieces.flatMap((piece, n) => {
    if (n % 3 === 1) return [];
    const wrap = n % 3 && values[pieces[n - 1]];
    return typeof wrap === "function" ? wrap(filled(piece, values)) : filled(piece, values);
  });
}

/** Translates a text, and fills its placeholders: `t("Leave {room}?", { room })`. @param {string} text @param {Values} [values] */
export const t = (text, values = {}) => filled(formsOf(text)[0] ?? text, values).join("");

/**
 * Translates a text that has another meaning elsewhere: `tc("verb", "Archive")`.
 * @param {string} context @param {string} text @param {Values} [values]
 */
export const tc = (context, text, values = {}) => filled(formsOf(`${context}\x04${text}`)[0] ?? text, values).join("");

/**
 * Translates a text in the plural form for `count`: `tn("{count} reply", "{count} replies", count)`.
 * @param {string} one @param {string} other @param {number} count @param {Values} [values]
 */
export const tn = (one, other, count, values) => filled(pluralForm(one, other, count), { count: numbers.format(count), ...values }).join("");

/**
 * Translates a sentence with elements in it, and returns its parts. A value may be a template or a node. A pair of tags
 * goes to the function of its name: `tx("See the <link>manual</link>.", { link: (content) => … })`. Tags do not nest.
 * @param {string} text @param {RichValues} values
 */
export const tx = (text, values) => richParts(formsOf(text)[0] ?? text, values);

/**
 * Translates a sentence with elements in it, in the plural form for `count`.
 * @param {string} one @param {string} other @param {number} count @param {RichValues} values
 */
export const txn = (one, other, count, values) => richParts(pluralForm(one, other, count), { count: numbers.format(count), ...values });

/** Joins names as the language does: "a, b and c". @param {string[]} items @param {Intl.ListFormatOptions} [options] */
export const listText = (items, options) => new Intl.ListFormat(language === "en" ? "en-GB" : locale, options).format(items.map(isolated));

/** Joins whole sentences, and skips those that are falsy. Full-width punctuation brings its own space. @param {unknown[]} each */
export const sentences = (...each) => each.filter(Boolean).join(" ").replace(/(?<=[。！？]) /g, "");

// The page may name a catalog that did not arrive.
Object.assign(globalThis.document?.documentElement ?? {}, { lang: language, dir: catalog.direction });
