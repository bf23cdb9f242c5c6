// Finds the cards in a program's message. The server writes an attachment as a quote, its colour as a dot at the start,
// and each field as a line "**Name:** value" (slack_text/message.py). A person's message must not be read so.
//
// Adds these blocks to those of markdown.js:
//   { kind: "card", colour, blocks }   { kind: "title", inline }   { kind: "fields", fields: [{ name, inline }] }

/** @typedef {string | { kind: string, inline?: Part[], text?: string }} Part */
/** @typedef {{ kind: string, inline?: Part[], blocks?: Block[], colour?: string, fields?: Field[] }} Block */
/** @typedef {{ name: string, inline: Part[] }} Field */

/** @type {Record<string, string>} */
const COLOURS = { "🔴": "red", "🟠": "orange", "🟡": "yellow", "🟢": "green", "🔵": "blue", "🟣": "purple" };
const DOT = /^([🔴🟠🟡🟢🔵🟣])(?:[ \n]|$)/u;
const FIELD_MAX = 60; // characters; a longer value keeps its own line
const TITLE_LINES = 2; // an author may come before it

/** @type {(parts: Part[]) => string} */
const textOf = (parts) =>
  parts.map((part) => (typeof part === "string" ? part : (part.text ?? textOf(part.inline ?? [])))).join("");

const dotOf = (/** @type {Block | undefined} */ block) => {
  const first = block?.kind === "text" && block.inline?.[0];
  return typeof first === "string" ? DOT.exec(first) : null;
};

/** @param {Part[]} inline */
function linesOf(inline) {
  /** @type {Part[][]} */
  const lines = [[]];
  for (const part of inline) {
    const [first, ...others] = typeof part === "string" ? part.split("\n") : [part];
    if (first) lines[lines.length - 1].push(first);
    for (const other of others) lines.push(other ? [other] : []);
  }
  return lines;
}

/** @param {Part[]} inline @param {boolean} mayHaveTitle */
function paragraphs(inline, mayHaveTitle) {
  /** @type {Block[]} */
  const found = [];
  for (const [n, line] of linesOf(inline).entries()) {
    const [first, ...rest] = line;
    const bold = typeof first === "object" && first.kind === "strong" ? (first.inline ?? []) : [];
    const [name, value, last] = [textOf(bold), textOf(rest), found.at(-1)];
    const isName = name.endsWith(":") && bold.every((part) => typeof part === "string");
    if (isName && value.trim() && value.length <= FIELD_MAX) {
      const field = { name: name.slice(0, -1), inline: rest };
      if (last?.fields) last.fields.push(field);
      else found.push({ kind: "fields", fields: [field] });
    } else if (mayHaveTitle && n < TITLE_LINES && name && !isName && !value) {
      found.push({ kind: "title", inline: bold });
      mayHaveTitle = false;
    } else if (last?.kind === "text" && last.inline) {
      for (const part of ["\n", ...line]) {
        const before = last.inline.at(-1);
        if (typeof part === "string" && typeof before === "string") last.inline[last.inline.length - 1] += part;
        else last.inline.push(part);
      }
    } else if (line.length) {
      found.push({ kind: "text", inline: line });
    }
  }
  return found;
}

/** @param {Block[]} blocks @returns {Block} */
function card(blocks) {
  const dot = dotOf(blocks[0]);
  const content = blocks.flatMap((block, n) => {
    if (block.kind !== "text" || !block.inline) return block;
    const [first, ...rest] = block.inline;
    return paragraphs([dot && n === 0 ? String(first).slice(dot[0].length) : first, ...rest], n === 0);
  });
  return content.length ? { kind: "card", colour: dot ? COLOURS[dot[1]] : "", blocks: content } : blocks[0];
}

/** The tree of a hook's message, with cards. @param {Block[]} tree */
export function withCards(tree) {
  // Apprise has no attachments: its dot begins the message.
  const firstQuote = tree.findIndex(({ kind }) => kind === "quote");
  const end = dotOf(tree[0]) ? (firstQuote < 0 ? tree.length : firstQuote) : 0;
  const rest = tree.slice(end).map((block) => (block.kind === "quote" ? card(block.blocks ?? []) : block));
  return end ? [card(tree.slice(0, end)), ...rest] : rest;
}
