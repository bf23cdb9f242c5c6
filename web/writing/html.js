// Reads the HTML of a clipboard into plain values, in linear time. The browser's parser never sees it, so nothing in it
// can run or load. DOMParser would need a Trusted Types policy for foreign text, and break the CSP with each `style`.
// This is no full parser: programs write their clipboard well formed, apart from a few end tags.

/** @typedef {{ tag: string, attributes: Map<string, string>, children: (Tag | string)[] }} Tag */

const DEPTH_MAX = 100;
const VOID = new Set(/* untranslated */ "area base br col embed hr img input link meta source track wbr".split(" "));
const RAW = new Set(/* untranslated */ "script style title textarea iframe noscript xml".split(" "));
/** @type {Map<string, RegExp>} The open tags that a start tag ends. */
const ENDS = new Map([["li", /^(li|p)$/], ["td", /^(td|th|p)$/], ["th", /^(td|th|p)$/], ["tr", /^(tr|td|th|p)$/], ["p", /^p$/]]);
const MARKUP = /<(?:!--|[!?]|(\/?)([a-z][^\s/>]*))/gi;
const ATTRIBUTE = /[\s/]*(?:>|$|([^\s/>][^\s/>=]*)(?:\s*=\s*(?:"([^"]*)"?|'([^']*)'?|([^\s>]*)))?)/y;

// The names of U+00A0 to U+00FF, which older office programs use.
const LATIN_1 = /* untranslated */ `nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo not shy reg macr deg plusmn sup2 sup3 acute
  micro para middot cedil sup1 ordm raquo frac14 frac12 frac34 iquest Agrave Aacute Acirc Atilde Auml Aring AElig Ccedil
  Egrave Eacute Ecirc Euml Igrave Iacute Icirc Iuml ETH Ntilde Ograve Oacute Ocirc Otilde Ouml times Oslash Ugrave Uacute
  Ucirc Uuml Yacute THORN szlig agrave aacute acirc atilde auml aring aelig ccedil egrave eacute ecirc euml igrave iacute
  icirc iuml eth ntilde ograve oacute ocirc otilde ouml divide oslash ugrave uacute ucirc uuml yacute thorn yuml`;
// From U+03B1, and with a capital from U+0391.
const GREEK = /* untranslated */ "alpha beta gamma delta epsilon zeta eta theta iota kappa lambda mu nu xi omicron pi rho sigmaf sigma tau upsilon phi chi psi omega";
const ENTITIES = new Map([
  ...Object.entries({ amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", ndash: "–", mdash: "—", hellip: "…", bull: "•" }),
  ...Object.entries({ lsquo: "‘", rsquo: "’", ldquo: "“", rdquo: "”", bdquo: "„", euro: "€", trade: "™", rarr: "→" }),
  ...Object.entries({ minus: "−", le: "≤", ge: "≥", ne: "≠", asymp: "≈", infin: "∞", radic: "√", permil: "‰", larr: "←", thinsp: "\u2009" }),
  ...GREEK.split(" ").flatMap((name, n) => /** @type {[string, string][]} */ ([
    [name, String.fromCharCode(0x3b1 + n)],
    [name[0].toUpperCase() + name.slice(1), String.fromCharCode(0x391 + n)],
  ])),
  ...LATIN_1.split(/\s+/).map((name, n) => /** @type {[string, string]} */ ([name, String.fromCharCode(0xa0 + n)])),
]);

/** @param {number} code */
const character = (code) => (code && code <= 0x10ffff && code >> 11 !== 0x1b ? String.fromCodePoint(code) : "\ufffd");

/** @param {string} text */
const decoded = (text) =>
  text.replace(/&(?:#(\d{1,7}|x[\da-f]{1,6})|(\w{2,8}));/gi, (typed, number, name) =>
    number ? character(Number(`0${number}`)) : (ENTITIES.get(name) ?? typed),
  );

/** The place after the next `end`, or the end of the text. @param {string} html @param {RegExp} end @param {number} from */
function after(html, end, from) {
  end.lastIndex = from;
  return end.test(html) ? end.lastIndex : html.length;
}

/** @param {string} html @param {number} from */
function readAttributes(html, from) {
  /** @type {Tag["attributes"]} */
  const attributes = new Map();
  ATTRIBUTE.lastIndex = from;
  for (let found; (found = ATTRIBUTE.exec(html))?.[1]; ) {
    attributes.set(found[1].toLowerCase(), decoded(found[2] ?? found[3] ?? found[4] ?? ""));
  }
  return { attributes, end: ATTRIBUTE.lastIndex };
}

/** Apple's programs raise, lower and strike text by classes. @param {string} sheet @param {Map<string, string>} classes Gets their styles. */
function readSheet(sheet, classes) {
  for (const [selector, rules = ""] of sheet.split("}").map((rule) => rule.split("{"))) {
    const name = /^\s*(?:<!--\s*)?\w*\.([\w-]+)\s*$/.exec(selector.slice(-200))?.[1];
    const kept = rules.match(/vertical-align: ?su(?:per|b)|text-decoration: ?line-through/g);
    if (name && kept) classes.set(name, [...new Set(kept)].join(";"));
  }
}

/** @param {Tag | string} node @returns {string} */
export const textOf = (node) => (typeof node === "string" ? node : node.children.map(textOf).join(""));

/** The outermost elements below this one that pass the test. @param {Tag} element @param {(tag: Tag) => boolean} test @returns {Tag[]} */
export const below = (element, test) =>
  element.children.flatMap((child) => (typeof child === "string" ? [] : test(child) ? [child] : below(child, test)));

/** @param {string} html @returns {Tag} */
export function parseHTML(html) {
  /** @type {Map<string, string>} */
  const classes = new Map();
  /** @type {Tag[]} */
  const open = [{ tag: "", attributes: new Map(), children: [] }];
  const inner = () => open[open.length - 1];
  for (let at = 0; at < html.length; ) {
    MARKUP.lastIndex = at;
    const found = MARKUP.exec(html);
    const text = html.slice(at, found?.index);
    if (text) inner().children.push(decoded(text));
    if (!found) break;
    const [start, slash, name] = found;
    if (!name) {
      // Word puts an equation into a comment, beside a picture of it.
      const isComment = start === "<!--" && !html.startsWith("<!--[if gte msEquation", found.index);
      at = after(html, isComment ? /-->/g : />/g, found.index + 2);
      continue;
    }
    const tag = name.toLowerCase();
    const { attributes, end } = readAttributes(html, MARKUP.lastIndex);
    at = end;
    if (slash) {
      const depth = open.findLastIndex((each) => each.tag === tag);
      if (depth > 0) open.length = depth;
    } else if (RAW.has(tag)) {
      at = after(html, />/g, after(html, new RegExp(`</${tag}`, "gi"), at));
      if (tag === "style") readSheet(html.slice(end, at), classes);
    } else {
      while (ENDS.get(tag)?.test(inner().tag)) open.pop();
      const rules = classes.get(attributes.get("class") ?? "");
      if (rules) attributes.set("style", `${rules};${attributes.get("style") ?? ""}`);
      const element = { tag, attributes, children: [] };
      inner().children.push(element);
      const isEmpty = VOID.has(tag) || (/^m(?::|space|row|i$|o$)/.test(tag) && html[end - 2] === "/"); // formulas are XML
      if (!isEmpty && open.length < DEPTH_MAX) open.push(element);
    }
  }
  return open[0];
}
