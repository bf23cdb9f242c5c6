// Finds the lines of pasted HTML, and what they look like. It knows how Google Docs, Word, Slack, GitHub, editors and
// spreadsheets write lists, code and tables. pasted.js writes the lines as Markdown.

/** @typedef {import("./html.js").Tag} Tag */
/** @typedef {{ bold?: boolean, italic?: boolean, struck?: boolean, code?: boolean, href?: string }} Marks */
/** @typedef {Marks & { text: string }} Run */
/** @typedef {{ quotes: number, indent: number, heading: number, language?: string, keepsSpace?: boolean }} Place */
/**
 * `marker` begins a list's item. `gap`: an empty line comes first. `language` is given in a block of code.
 * @typedef {Place & { runs: Run[], marker: string, gap: boolean, rows?: Run[][][] }} Line
 */
/** @typedef {Marks & Place} Context */

const NESTING_MAX = 5;
const ROMAN_DIGITS = ["", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"];
const SPAN_MAX = 20;
const HREF = /^https?:\/\/[^\s<>]{1,2000}$/i;
const BLOCK = /^(p|div|li|ul|ol|dl|dt|dd|tr|table|h[1-6]|pre|blockquote|hr|section|article|header|footer|figure|summary|caption)$/;
const UNSEEN = /^(head|template|svg|select|object|video|audio|canvas|rt|rp|clipboard-copy)$/;
// By the first font only: Excel ends Japanese fonts with "monospace".
const MONOSPACE = /^[^,]*(mono(?!type)|courier|consolas|menlo|monaco|\bcode\b)/;

/** @param {Tag} element @returns {Map<string, string>} */
function styleOf({ attributes }) {
  const rules = attributes.get("style")?.toLowerCase().split(";").map((rule) => rule.split(":"));
  return new Map(rules?.map(([name, value = ""]) => [name.trim(), value.trim()]));
}

/** @param {Tag | string} node @returns {string} */
const textOf = (node) => (typeof node === "string" ? node : node.children.map(textOf).join(""));

/** The outermost elements below this one that pass the test. @param {Tag} element @param {(tag: Tag) => boolean} test @returns {Tag[]} */
const below = (element, test) =>
  element.children.flatMap((child) => (typeof child === "string" ? [] : test(child) ? [child] : below(child, test)));

/** Word writes an item as a paragraph that begins with its own bullet or number. @param {Tag} element */
const isWordMarker = (element) => styleOf(element).get("mso-list") === "ignore";

/** Text refers to "4.1" or "(a)", so such a label stays. Word's bullets are signs, or an "o". @param {Tag} item */
function wordLabel(item) {
  const label = below(item, isWordMarker).map(textOf).join("").replace(/\s+/g, " ").trim();
  const number = /^(\d{1,3})[.)]?$/.exec(label)?.[1];
  return number ? `${number}. ` : /^[\p{L}\p{N}(§][\p{L}\p{N}()\][. -]{1,30}$/u.test(label) ? `${label} ` : "";
}

/** @param {number} number @param {string} type Of `<ol>`, or of `list-style-type`. */
function listLabel(number, type) {
  let label = String(number);
  if (/^i$|roman/i.test(type) && number > 0 && number < 40) label = "x".repeat(number / 10) + ROMAN_DIGITS[number % 10];
  if (/^a$|alpha|latin/i.test(type) && number > 0 && number <= 26) label = String.fromCharCode(96 + number);
  return `${/^[AI]$|upper/.test(type) ? label.toUpperCase() : label}. `;
}

/** @param {Tag} element @param {Map<string, string>} style */
function isHidden({ tag, attributes }, style) {
  const isForReaders = /\b(sr-only|offscreen)\b/.test(attributes.get("class") ?? "");
  const isWords = style.get("mso-list") === "ignore" || /^comment/.test(style.get("mso-element") ?? "");
  return UNSEEN.test(tag) || attributes.has("hidden") || style.get("display") === "none" || isForReaders || isWords;
}

/** @param {Tag} element @param {Map<string, string>} style @param {Context} outer @returns {Context} */
function contextOf({ tag, attributes }, style, outer) {
  const context = { ...outer };
  const [weight, slant, font, space] = ["font-weight", "font-style", "font-family", "white-space"].map((name) => style.get(name));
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
  /** @type {{ next: number | null, type: string }[]} The open lists. */
  #lists = [];

  /** @param {Tag | string} node @param {Context} outer */
  add(node, outer) {
    if (typeof node === "string") return this.#addText(node, outer);
    const { tag, attributes } = node;
    const style = styleOf(node);
    if (isHidden(node, style)) return;
    const context = contextOf(node, style, outer);
    if (tag === "br") return this.#break(context);
    if (tag === "img") return this.#addEmoji(node, context);
    if (tag === "input" && attributes.get("type") === "checkbox") return this.#addBox(attributes.has("checked"));
    if (attributes.get("data-stringify-type") === "paragraph-break") return this.#end(true);
    if (!BLOCK.test(tag) && style.get("display") !== "block") {
      for (const child of node.children) this.add(child, context);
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

  /** @param {Tag} element @param {Map<string, string>} style @param {Context} context */
  #addBlock(element, style, context) {
    const { tag, attributes, children } = element;
    const isList = tag === "ul" || tag === "ol";
    const wordLevel = /level(\d)/.exec(style.get("mso-list") ?? "")?.[1];
    const type = style.get("list-style-type") ?? attributes.get("type");
    if (isList) this.#lists.push({ next: tag === "ol" ? parseInt(attributes.get("start") ?? "") || 1 : null, type: type ?? "" });
    if (tag === "li") {
      const list = this.#lists.at(-1);
      // Word for the web and Slack write nested lists one after the other, and name their levels.
      const level = attributes.get("data-aria-level") ?? attributes.get("aria-level");
      const named = Number(level ?? Number(attributes.get("data-stringify-indent")) + 1);
      context.indent = Math.min(Math.max(named || 1, this.#lists.length), NESTING_MAX);
      this.#marker = list?.next ? listLabel(list.next++, type ?? list.type) : "- ";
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
    const cells = below(table, ({ tag }) => tag === "tr").map((row) => below(row, ({ tag }) => /^t[dh]$/.test(tag)));
    if (cells.length < 2 || cells.every((row) => row.filter((cell) => textOf(cell).trim()).length < 2)) return false;
    /** @type {Run[][][]} */
    const rows = cells.map(() => []);
    cells.forEach((row, top) => {
      let left = 0;
      for (const cell of row) {
        while (rows[top][left]) left += 1;
        const span = (/** @type {string} */ name) => Math.min(Math.max(Number(cell.attributes.get(name)) || 1, 1), SPAN_MAX);
        for (const covered of rows.slice(top, top + span("rowspan"))) {
          for (let n = 0; n < span("colspan"); n++) covered[left + n] = [];
        }
        rows[top][left] = linesOf(cell).flatMap(({ runs }, n) => (n ? [{ text: " " }, ...runs] : runs));
      }
    });
    this.#end(true);
    this.#open(context).rows = rows;
    this.#end(true);
    return true;
  }

  /** Other pictures are left out. Slack's emoji become their codes. @param {Tag} image @param {Context} context */
  #addEmoji({ attributes }, context) {
    const name = attributes.get("data-stringify-emoji") ?? attributes.get("alt") ?? "";
    if (/^:[\w:+-]{1,99}:$|^[\p{Extended_Pictographic}\p{RI}]\S{0,15}$/u.test(name)) this.#addText(name, context);
  }

  /** @param {boolean} isChecked */
  #addBox(isChecked) {
    if (this.#marker && !this.#marker.includes("[")) this.#marker += isChecked ? "[x] " : "[ ] ";
  }

  /** @param {string} text @param {Context} context */
  #addText(text, context) {
    const { bold, italic, struck, code, href, keepsSpace } = context;
    (keepsSpace ? text.split(/\r\n?|\n/) : [text.replace(/[ \t\r\n]+/g, " ")]).forEach((part, n) => {
      if (n) this.#break(context);
      const last = this.#line?.runs.at(-1)?.text ?? " ";
      const kept = !keepsSpace && last.endsWith(" ") ? part.replace(/^ /, "") : part;
      if (kept) this.#open(context).runs.push({ text: kept, bold, italic, struck, code, href });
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

/** @param {Tag} element @returns {Line[]} */
export function linesOf(element) {
  const outline = new Outline();
  outline.add(element, { quotes: 0, indent: 0, heading: 0 });
  return outline.lines;
}
