// Writes as plain characters what pasted HTML says by position or by font: superscripts, subscripts, formulas and symbols.

import { t } from "../text/i18n.js";
import { below, textOf } from "./html.js";

/** @typedef {import("./html.js").Tag} Tag */
/** @typedef {"super" | "sub"} Script */

/** @param {string} from @param {string} to */
const pairs = (from, to) => new Map([...from].map((character, n) => [character, [...to][n]]));

const SCRIPTS = {
  super: pairs("0123456789+-−–=(),abcdefghijklmnoprstuvwxyz", "⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁻⁻⁼⁽⁾,ᵃᵇᶜᵈᵉᶠᵍʰⁱʲᵏˡᵐⁿᵒᵖʳˢᵗᵘᵛʷˣʸᶻ"),
  sub: pairs("0123456789+-−–=(),aehijklmnoprstuvx", "₀₁₂₃₄₅₆₇₈₉₊₋₋₋₌₍₎,ₐₑₕᵢⱼₖₗₘₙₒₚᵣₛₜᵤᵥₓ"),
};
// They mean the same on the line: 1st, a note such as [1], and signs that are raised or lowered already.
const LEVEL_FREE = /^(?:st|nd|rd|th|\[.*\]|[*†‡§®™©°′″'ºª.,²³¹\u2070-\u209c]*)$/;
const FONTS = new Map([
  ["symbol", pairs("abcdefghijklmnopqrstuwxyzDFGLPQSWXY£³¹»´¸®¬¥Ö-", "αβχδεφγηιϕκλμνοπθρστυωξψζΔΦΓΛΠΘΣΩΞΨ≤≥≠≈×÷→←∞√−")],
  ["wingdings", pairs("JKLàßèüû", "🙂😐🙁→←→✓✗")],
]);
const FORMULA_CLASS = /(?:^|\s)(?:katex|MathJax\w*|mwe-math-element)(?:\s|$)/;
// What cannot be written in a line: matrices, accents, limits and the like.
const STACKED = /^(?:mtable|munder|mover|munderover|mmultiscripts|menclose|m:(?:m|eqarr|nary|acc|bar|limlow|limupp|spre|groupchr))$/;

/** 10⁶ and H₂O where Unicode has the characters, else x^(1.5) and v_(b). @param {string} text @param {Script} script */
export function scriptText(text, script) {
  const core = text.trim();
  if (LEVEL_FREE.test(core)) return text;
  const characters = [...core].map((character) => SCRIPTS[script].get(character));
  const written = core === "TM" ? "™" : characters.every(Boolean) ? characters.join("") : `${script === "sub" ? "_" : "^"}(${core})`;
  return text.replace(core, () => written);
}

/** In the font Symbol, "5 mg" reads "5 μg". LibreOffice moves such letters to U+F000. @param {string} text @param {string} font */
export function inFont(text, font) {
  const signs = FONTS.get(font);
  if (!signs) return text;
  const moved = text.replace(/[\uf020-\uf0ff]/g, (sign) => String.fromCharCode(sign.charCodeAt(0) - 0xf000));
  return [...moved].map((character) => signs.get(character) ?? character).join("");
}

/** @param {string} term */
const grouped = (term) => (/^(?:[\d.]+|\p{L})$/u.test(term) ? term : `(${term})`);

/** MathML, or Word's equations, in one line. @param {Tag | string} node @returns {string} */
function linear(node) {
  if (typeof node === "string") return node.trim().replace(/[\u2061-\u2064]/g, "");
  if (/^(?:annotation|mphantom|m:\w+pr$)/.test(node.tag)) return "";
  const parts = node.children.filter((child) => typeof child !== "string" || child.trim()).map(linear);
  const [whole, [one = "", two = "", three = ""]] = [parts.join(""), parts];
  const setting = (/** @type {string} */ name, /** @type {string} */ usual) =>
    below(node, ({ tag }) => tag === name || tag === "m:e").find(({ tag }) => tag === name)?.attributes.get("m:val") ?? usual;
  switch (node.tag) {
    case "msup": return one + scriptText(two, "super");
    case "msub": return one + scriptText(two, "sub");
    case "msubsup": return one + scriptText(two, "sub") + scriptText(three, "super");
    case "mfrac": return `(${grouped(one)}/${grouped(two)})`;
    case "msqrt": return `√${grouped(whole)}`;
    case "mroot": return `${scriptText(two, "super")}√${grouped(one)}`;
    case "mfenced": return `${node.attributes.get("open") ?? "("}${parts.join(",")}${node.attributes.get("close") ?? ")"}`;
    case "m:sup": return scriptText(whole, "super");
    case "m:sub": return scriptText(whole, "sub");
    case "m:num": return `(${grouped(whole)}/`;
    case "m:den": return `${grouped(whole)})`;
    case "m:deg": return scriptText(whole, "super");
    case "m:rad": return `${parts.slice(0, -1).join("")}√${grouped(parts.at(-1) ?? "")}`;
    case "m:d": return setting("m:begchr", "(") + parts.filter(Boolean).join(",") + setting("m:endchr", ")");
    default: return whole;
  }
}

/** @param {string} source */
const asTeX = (source) => ({ text: source.trim().replace(/^\{\\(?:display|text)style ([^]*)\}$/, "$1").replace(/\s+/g, " ").trim(), code: true });

/**
 * What stands for an element that is a formula: its characters, its TeX as code, or a note that one is missing.
 * @param {Tag} element @returns {{ text: string, code?: boolean } | null}
 */
export function formulaOf(element) {
  const { tag, attributes } = element;
  const classes = attributes.get("class") ?? "";
  if (tag === "img") return /math|latex|equation/i.test(classes) && attributes.get("alt") ? asTeX(attributes.get("alt") ?? "") : null;
  // Wikipedia draws a fraction in two blocks, with a slash that only screen readers get.
  if (/(?:^|\s)sfrac(?:\s|$)/.test(classes)) return { text: textOf(element).replaceAll("\u2060", "") };
  const isMath = (/** @type {Tag} */ each) => each.tag === "math" || each.tag === "m:omath";
  const math = isMath(element) ? element : (tag === "mjx-container" || FORMULA_CLASS.test(classes)) && below(element, isMath)[0];
  if (!math) return null;
  if (!below(math, (each) => STACKED.test(each.tag)).length) return { text: linear(math) };
  const source = math.attributes.get("alttext") ?? below(math, (each) => /tex/i.test(each.attributes.get("encoding") ?? "")).map(textOf)[0];
  // Translators: Stands in a draft for a mathematical formula that could not be pasted.
  return source ? asTeX(source) : { text: `[${t("formula")}]` };
}
