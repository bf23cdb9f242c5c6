// Finds the lines of pasted HTML, and what they look like. It knows how Google Docs, Word, Slack, GitHub, editors and
// spreadsheets write lists, code and tables. pasted.js writes the lines as Markdown.

import { formulaOf, inFont, scriptText } from "./formulas.js";
import { below, textOf } from "./html.js";

/** @typedef {import("./html.js").Tag} Tag */
/** @typedef {{ bold?: boolean, italic?: boolean, struck?: boolean, code?: boolean, href?: string, address?: string }} Marks `address`: for mail or a phone. */
/** @typedef {Marks & { text: string }} Run */
/** @typedef {{ quotes: number, indent: number, heading: number, language?: string, keepsSpace?: boolean }} Place */
/**
 * `marker` begins a list's item. `gap`: an empty line comes first. `language` is given in a block of code.
 * @typedef {Place & { runs: Run[], marker: string, gap: boolean, rows?: Run[][][] }} Line
 */
/** @typedef {Marks & Place & { font?: string, isInvisible?: boolean, isTiny?: boolean }} Context */
/** @typedef {{ hidden: boolean, rewritten: boolean }} Changes Whether text was left out, and whether some got other characters. */

const NESTING_MAX = 5;
const ROMAN_DIGITS = ["", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"];
const SPAN_MAX = 20;
const TOP = { quotes: 0, indent: 0, heading: 0 };
const HREF = /^https?:\/\/[^\s<>]{1,2000}$/i;
const BLOCK = /^(p|div|li|ul|ol|dl|dt|dd|tr|table|h[1-6]|pre|blockquote|hr|section|article|header|footer|figure|summary|caption)$/;
const UNSEEN = /^(head|template|svg|select|object|video|audio|canvas|rt|rp|clipboard-copy)$/;
// By the first font only: Excel ends Japanese fonts with "monospace".
const MONOSPACE = /^[^,]*(mono(?!type)|courier|consolas|menlo|monaco|\bcode\b)/;

/** @param {Tag} element @returns {Map<string, string>} */
function styleOf({ attributes }) {
  const rules = attributes.get("style")?.toLowerCase().split(";").map((rule) => rule.split(":"));
  return new Map(rules?.map(([name, value = ""]) => [name.trim(), value.replace("!important", "").trim()]));
}

/** Word writes an item as a paragraph that begins with its own bullet or number. @param {Tag} element */
const isWordMarker = (element) => styleOf(element).get("mso-list") === "ignore";

/** Text refers to "4.1" or "(a)", so such a label stays. Word's bullets are signs, or an "o". @param {Tag} item */
function wordLabel(item) {
  const label = below(item, isWordMarker).map(textOf).join("").replace(/\s+/g, " ").trim();
  return /^\d{1,3}$/.test(label) ? `${label}. ` : /^[\p{L}\p{N}(§][\p{L}\p{N}()\][. -]{1,30}$/u.test(label) ? `${label} ` : "";
}

/** @param {number} number From 1 to 3999. */
const roman = (number) =>
  [...String(number)].reverse().map((digit, n) => ROMAN_DIGITS[Number(digit)].replace(/./g, (sign) => "ivxlcdm"[2 * n + "ivx".indexOf(sign)])).reverse().join("");

/** a to z, then aa. @param {number} number @returns {string} */
const lettered = (number) => (number ? lettered(Math.floor((number - 1) / 26)) + String.fromCharCode(97 + ((number - 1) % 26)) : "");

/** @param {number} number @param {string} type Of `<ol>`, or of `list-style-type`. */
function listLabel(number, type) {
  const given = /^"(\d{1,3}[.)]) "$/.exec(type)?.[1]; // as in this chat's messages
  let label = String(number).padStart(type.includes("leading-zero") ? 2 : 1, "0");
  if (/^i$|roman/i.test(type) && number > 0 && number < 4000) label = roman(number);
  if (/^a$|alpha|latin/i.test(type) && number > 0 && number < 4000) label = lettered(number);
  return `${given ?? `${/^[AI]$|upper/.test(type) ? label.toUpperCase() : label}.`} `;
}

/** @param {Tag} element @param {string} name */
function numberIn({ attributes }, name) {
  const number = parseInt(attributes.get(name) ?? "");
  return Number.isSafeInteger(number) ? number : undefined;
}

/** @param {Tag} element @param {Map<string, string>} style */
const isNoText = ({ tag }, style) => UNSEEN.test(tag) || style.get("mso-list") === "ignore" || /^comment/.test(style.get("mso-element") ?? "");

/** @param {Tag} element @param {Map<string, string>} style */
function isHidden(element, style) {
  const isForReaders = /\b(sr-only|offscreen|visually-?hidden|screen-reader-text)\b/.test(element.attributes.get("class") ?? "");
  // In the fraction 1+3⁄4, the plus keeps two numbers apart.
  if (isForReaders || /^rect\((?:[01](?:px)?[, ]*){4}\)/.test(style.get("clip") ?? "")) return textOf(element) !== "+";
  return element.attributes.has("hidden") || style.get("display") === "none" || style.get("opacity") === "0";
}

/** Whether an element is a superscript or subscript. Its tag overrules its style, which many pages reset. @param {Tag} element @param {Map<string, string>} style */
function scriptOf({ tag }, style) {
  const place = tag === "sup" ? "super" : tag === "sub" ? tag : (style.get("font-variant-position") ?? "").replace("normal", "") || style.get("vertical-align");
  return (place === "super" || place === "sub") && !BLOCK.test(tag) ? place : null;
}

/** The address of a link that Markdown cannot hold, such as one for mail. @param {string} href */
function otherAddress(href) {
  const [, mail, phone, other] = /^(?:mailto:([^?]+)|(?:tel|sms|callto):([^?]+)|((?:s?ftps?|smb|ssh):\/\/\S+$))/i.exec(href) ?? [];
  const address = (mail ?? phone ?? other ?? "").replace(/%[2-7][\da-f]/gi, (code) => (other ? code : decodeURIComponent(code))).trim();
  const isValid = mail ? /^[^\s@,]+@[^\s@,]+(?:, ?[^\s@,]+@[^\s@,]+)*$/.test(address) : other || /^[+(\d][\w ().;=,#*/-]*$/.test(address);
  return isValid && address.length <= 300 ? address : undefined;
}

/** @param {Tag} element @param {Map<string, string>} style @param {Context} outer @returns {Context} */
function contextOf({ tag, attributes }, style, outer) {
  const context = { ...outer };
  const names = ["font-weight", "font-style", "white-space", "font-size", "visibility"];
  const [weight, slant, space, size, visibility] = names.map((name) => style.get(name));
  const font = style.get("font-family") ?? attributes.get("face")?.toLowerCase();
  if (font) context.font = font.split(",")[0].replace(/["']/g, "").trim();
  if (size) context.isTiny = parseFloat(size) === 0;
  if (visibility) context.isInvisible = /hidden|collapse/.test(visibility);
  // A style counts more than the tag: Google Docs puts everything in a <b> of normal weight.
  context.bold = weight && weight !== "inherit" ? /bold|[6-9]00/.test(weight) : outer.bold || /^(b|strong)$/.test(tag);
  context.italic = slant && slant !== "inherit" ? slant !== "normal" : outer.italic || /^(i|em)$/.test(tag);
  const decoration = style.get("text-decoration") ?? style.get("text-decoration-line") ?? "";
  context.struck ||= /^(s|del|strike)$/.test(tag) || decoration.includes("line-through");
  if (space) context.keepsSpace = /^(pre|break-spaces)/.test(space);
  const isEditor = space === "pre" && font?.includes("monospace");
  context.code ||= /^(code|kbd|samp|tt)$/.test(tag) || MONOSPACE.test(font ?? "");
  const named = /(?:language|highlight-source)-([\w+#]{1,20})/.exec(attributes.get("class") ?? "")?.[1];
  if (named || tag === "pre" || (isEditor && tag === "div")) context.language = named ?? outer.language ?? "";
  if (tag === "pre") context.keepsSpace = true;
  const href = tag === "a" && attributes.get("href")?.trim().replaceAll(" ", "%20");
  if (href && HREF.test(href)) context.href = href.replace(/^https?/i, (scheme) => scheme.toLowerCase());
  else if (href) context.address = otherAddress(href);
  if (tag === "blockquote") context.quotes = Math.min(outer.quotes + 1, NESTING_MAX);
  if (/^h[1-6]$/.test(tag)) context.heading = Number(tag[1]);
  return context;
}

class Outline {
  /** @type {Line[]} */
  lines = [];
  /** @type {Line | null} */
  #line = null;
  #marker = "";
  #gap = false;
  /** @type {{ next: number | null, step: number, type: string }[]} The open lists. */
  #lists = [];
  #changes;

  /** @param {Changes} changes */
  constructor(changes) {
    this.#changes = changes;
  }

  /** @param {Tag | string} node @param {Context} outer */
  add(node, outer) {
    if (typeof node === "string") return this.#addText(node, outer);
    const { tag, attributes } = node;
    const style = styleOf(node);
    if (isNoText(node, style) || this.#hides(node, style)) return;
    const context = contextOf(node, style, outer);
    const [formula, script] = [formulaOf(node), scriptOf(node, style)];
    this.#changes.rewritten ||= Boolean(formula || tag === "q");
    if (formula) return this.#addText(formula.text, { ...outer, code: formula.code, keepsSpace: false });
    if (tag === "br") return this.#break(context);
    if (tag === "img") return this.#addEmoji(node, context);
    if (tag === "input" && attributes.get("type") === "checkbox") return this.#addBox(attributes.has("checked"));
    if (attributes.get("data-stringify-type") === "paragraph-break") return this.#end(true);
    if (script) return this.#addScript(node, script, context);
    if (!BLOCK.test(tag) && style.get("display") !== "block") {
      for (const child of tag === "q" ? ["“", ...node.children, "”"] : node.children) this.add(child, context);
      if (tag === "td" || tag === "th") this.#addText(" ", { ...outer, keepsSpace: false });
      return;
    }
    // Word and Google Docs have a paragraph for each line, and empty ones between them.
    const isTight = /^Mso/.test(attributes.get("class") ?? "") || style.has("mso-list") || /^0/.test(style.get("margin-bottom") ?? "");
    const gap = !outer.indent && (tag === "p" ? !isTight : /^(h\d|hr|blockquote)$/.test(tag));
    this.#end(gap);
    if (tag !== "table" || !this.#addTable(node, context)) this.#addBlock(node, style, context);
    this.#end(gap);
  }

  /** @param {Tag} element @param {Map<string, string>} style */
  #hides(element, style) {
    const hides = isHidden(element, style);
    this.#changes.hidden ||= hides;
    return hides;
  }

  /** The lines of some nodes, as one line. @param {(Tag | string)[]} nodes @param {Context} context @returns {Run[]} */
  #runsOf(nodes, context) {
    const inner = new Outline(this.#changes);
    for (const node of nodes) inner.add(node, context);
    return inner.lines.flatMap(({ marker, runs }, n) => [{ text: (n ? " " : "") + marker }, ...runs]).filter(({ text }) => text);
  }

  /** @param {Tag} element @param {import("./formulas.js").Script} script @param {Context} context */
  #addScript(element, script, context) {
    const runs = this.#runsOf(element.children, context);
    const text = runs.map((run) => run.text).join("");
    const written = scriptText(text, script);
    this.#changes.rewritten ||= written !== text;
    if (/^[ \r\n]/.test(textOf(element)) && !context.keepsSpace) this.#addText(" ", context);
    for (const run of written === text ? runs : [{ ...runs[0], text: written }]) this.#addText(run.text, { ...context, ...run, font: "" });
  }

  /** @param {Tag} element @param {Map<string, string>} style @param {Context} context */
  #addBlock(element, style, context) {
    const { tag, attributes, children } = element;
    const isList = tag === "ul" || tag === "ol";
    const wordLevel = /level(\d)/.exec(style.get("mso-list") ?? "")?.[1];
    const type = style.get("list-style-type") ?? attributes.get("type");
    if (isList) {
      const step = attributes.has("reversed") ? -1 : 1;
      const first = numberIn(element, "start") ?? (step > 0 ? 1 : below(element, (each) => each.tag === "li").length);
      this.#lists.push({ next: tag === "ol" ? first : null, step, type: type ?? "" });
    }
    if (tag === "li") {
      const list = this.#lists.at(-1);
      // Word for the web and Slack write nested lists one after the other, and name their levels.
      const level = attributes.get("data-aria-level") ?? attributes.get("aria-level");
      const named = Number(level ?? Number(attributes.get("data-stringify-indent")) + 1);
      context.indent = Math.min(Math.max(named || 1, this.#lists.length), NESTING_MAX);
      this.#marker = "- ";
      if (list && list.next !== null) {
        const number = numberIn(element, "value") ?? list.next;
        this.#marker = listLabel(number, type ?? list.type);
        list.next = number + list.step;
      }
      if (attributes.has("aria-checked")) this.#addBox(attributes.get("aria-checked") === "true");
    } else if (wordLevel && context.heading) {
      this.#addText(wordLabel(element), context);
    } else if (wordLevel) {
      context.indent = Math.min(Number(wordLevel) || 1, NESTING_MAX);
      this.#marker = wordLabel(element) || "- ";
    }
    for (const child of children) this.add(child, context);
    if (isList) this.#lists.pop();
    if (tag === "li" || wordLevel) this.#marker = "";
  }

  /** Returns false for a table that only lays out a mail or numbered code. @param {Tag} table @param {Context} context */
  #addTable(table, context) {
    if (below(table, ({ tag }) => tag === "table").length) return false;
    const shown = (/** @type {Tag} */ outer, /** @type {RegExp} */ names) => {
      const hides = (/** @type {Tag} */ each) => this.#hides(each, styleOf(each));
      return below(outer, (each) => names.test(each.tag) || hides(each)).filter((each) => !hides(each));
    };
    const shownRows = shown(table, /^tr$/);
    const cells = shownRows.map((row) => shown(row, /^t[dh]$/));
    if (cells.length < 2 || cells.every((row) => row.filter((cell) => textOf(cell).trim()).length < 2)) return false;
    /** @type {Run[][][]} */
    const rows = cells.map(() => []);
    cells.forEach((row, top) => {
      const { struck, isInvisible } = contextOf(shownRows[top], styleOf(shownRows[top]), context);
      let left = 0;
      for (const cell of row) {
        while (rows[top][left]) left += 1;
        const span = (/** @type {string} */ name) => Math.min(Math.max(Number(cell.attributes.get(name)) || 1, 1), SPAN_MAX);
        for (const covered of rows.slice(top, top + span("rowspan"))) {
          for (let n = 0; n < span("colspan"); n++) covered[left + n] = [];
        }
        rows[top][left] = this.#runsOf([cell], { ...TOP, struck, isInvisible });
      }
    });
    for (const caption of shown(table, /^caption$/)) this.add(caption, context);
    this.#end(true);
    this.#open(context).rows = rows;
    this.#end(true);
    return true;
  }

  /** Other pictures are left out. Slack's emoji become their codes. @param {Tag} image @param {Context} context */
  #addEmoji({ attributes }, context) {
    const name = attributes.get("data-stringify-emoji") ?? attributes.get("alt") ?? "";
    if (/^:[\p{L}\p{M}\p{N}_:+-]{1,99}:$|^[\p{Extended_Pictographic}\p{RI}]\S{0,15}$/u.test(name)) this.#addText(name, context);
  }

  /** @param {boolean} isChecked */
  #addBox(isChecked) {
    if (this.#marker && !this.#marker.includes("[")) this.#marker += isChecked ? "[x] " : "[ ] ";
  }

  /** @param {string} typed @param {Context} context */
  #addText(typed, context) {
    const { bold, italic, struck, code, href, address, keepsSpace } = context;
    // A link may show only a part of its address, and keep the rest for those who copy it.
    const isUnseen = typed.trim() !== "" && (context.isInvisible || (context.isTiny && !href));
    const text = isUnseen ? "" : inFont(typed, context.font ?? "").replace(/[\u2028\u2029]/g, "\n");
    if (isUnseen) this.#changes.hidden = true;
    else if (text !== typed) this.#changes.rewritten = true;
    (keepsSpace ? text.split(/\r\n?|\n/) : [text.replace(/[ \t\r\n]+/g, " ")]).forEach((part, n) => {
      if (n) this.#break(context);
      const last = this.#line?.runs.at(-1)?.text ?? " ";
      const kept = !keepsSpace && last.endsWith(" ") ? part.replace(/^ /, "") : part;
      if (kept) this.#open(context).runs.push({ text: kept, bold, italic, struck, code, href, address });
    });
  }

  /** @param {Context} context */
  #open({ quotes, indent, heading, language, keepsSpace }) {
    if (!this.#line) {
      const [marker, gap] = [this.#marker, this.#gap];
      this.#line = { quotes, indent, heading, language: keepsSpace ? language : undefined, marker, gap, runs: [] };
      this.lines.push(this.#line);
      [this.#marker, this.#gap] = ["", false];
    }
    return this.#line;
  }

  /** @param {Context} context */
  #break(context) {
    if (context.language !== undefined) this.#open(context);
    this.#end(!this.#line);
  }

  /** @param {boolean} gap */
  #end(gap) {
    this.#line = null;
    this.#gap ||= gap;
  }
}

/** @param {Tag} element @returns {Changes & { lines: Line[] }} */
export function outlineOf(element) {
  const changes = { hidden: false, rewritten: false };
  const outline = new Outline(changes);
  outline.add(element, TOP);
  return { ...changes, lines: outline.lines };
}
