// Draws the text of a message from the tree of text/markdown.js, whose links are all http or https.
// Makes elements directly: a text never changes in part, so it needs none of the renderer's bookkeeping.

import { addresses, mentionPattern } from "../state/mentions.js";
import { blocks, isLong } from "../text/markdown.js";
import { roomTags } from "../text/room-names.js";
import { element, permalink } from "../ui/element.js";

const LINK = { target: "_blank", rel: "noopener noreferrer nofollow" };
const SCROLLER = { tabindex: "0", role: "group" };
const MENTIONS_MAX = 100; // highlighted in one message
const ONLY_EMOJI = /^(?:\p{Emoji_Presentation}|\p{Extended_Pictographic}[\ufe0f\p{EMod}]|[\u200d\ufe0f ]){1,16}$/u;

function withRooms(text, { rooms }) {
  if (!rooms) return text;
  const nodes = [];
  let end = 0;
  for (const { 0: tag, 1: name, index } of roomTags(text, rooms)) {
    nodes.push(text.slice(end, index), element("a", { className: "room-link", href: permalink(name) }, tag));
    end = index + tag.length;
  }
  return [...nodes, text.slice(end)];
}

function withMentions(text, context) {
  if (!context.names || !text.includes("@")) return [text];
  const nodes = [];
  let end = 0;
  for (const { 0: mention, index } of text.matchAll(mentionPattern(...context.names))) {
    if (context.mentions++ >= MENTIONS_MAX) break;
    const [tag, className] = addresses(mention.slice(1), context.me) ? ["mark", "mention me"] : ["span", "mention"];
    nodes.push(text.slice(end, index), element(tag, { className }, mention));
    end = index + mention.length;
  }
  return [...nodes, text.slice(end)];
}

// The size is as typed. The level continues the page's outline below its <h1>, without gaps.
function heading({ level, inline }, context) {
  context.outline = [...context.outline.filter((outer) => outer < level), level];
  const tag = `h${Math.min(6, 1 + context.outline.length)}`;
  return element(tag, { className: `heading size-${level}`, dir: "auto" }, ...drawInline(inline, context));
}

function item({ number = null, checked, blocks }, context) {
  const content = drawBlocks(blocks, context);
  if (checked === undefined) return element("li", { value: number }, ...content);
  const className = checked ? "checkbox checked" : "checkbox";
  const box = element("span", { className, role: "img", "aria-label": checked ? "Done" : "Not done" });
  return element("li", { className: "task", value: number }, box, ...content);
}

// dir="auto" skips children that have a direction of their own, so they take the container's.
function container(tag, children) {
  const made = element(tag, { dir: "auto" }, ...children);
  for (const child of made.querySelectorAll('[dir="auto"]')) child.removeAttribute("dir");
  return made;
}

function list({ items }, context) {
  const isNumbered = "number" in items[0];
  const made = container(isNumbered ? "ol" : "ul", items.map((each) => item(each, context)));
  if (isNumbered) made.style.setProperty("--digits", Math.max(...items.map(({ number }) => String(number).length)));
  return made;
}

function table({ align, rows: [head, ...body] }, context) {
  const cell = (tag, inline, n) =>
    element(inline.length ? tag : "td", { className: `align-${align[n] ?? "start"}` }, ...drawInline(inline, context));
  const row = (tag, { cells }) => element("tr", {}, ...cells.map(({ inline }, n) => cell(tag, inline, n)));
  const parts = [element("thead", {}, row("th", head)), element("tbody", {}, ...body.map((each) => row("td", each)))];
  return element("div", { className: "table", ...SCROLLER, "aria-label": "Table" }, element("table", {}, ...parts));
}

const INLINE = {
  strong: ({ inline }, context) => element("strong", {}, ...drawInline(inline, context)),
  emphasis: ({ inline }, context) => element("em", {}, ...drawInline(inline, context)),
  struck: ({ inline }, context) => element("s", {}, ...drawInline(inline, context)),
  link: ({ href, inline }) => element("a", { href, title: href, ...LINK }, ...drawInline(inline, {})),
  code: ({ text }) => element("code", { text }),
};

const BLOCKS = {
  text: ({ inline }, context) => element("p", { dir: "auto" }, ...drawInline(inline, context)),
  code: ({ text }) => element("pre", { dir: "ltr", ...SCROLLER, "aria-label": "Code" }, element("code", { text })),
  quote: ({ blocks }, context) => container("blockquote", drawBlocks(blocks, context)),
  rule: () => element("hr"),
  heading,
  list,
  table,
};

const drawText = (text, context) =>
  withMentions(text, context).flatMap((part) => (typeof part === "string" ? withRooms(part, context) : part));
const drawInline = (parts, context) =>
  parts.flatMap((part) => (typeof part === "string" ? drawText : INLINE[part.kind])(part, context));
const drawBlocks = (tree, context) => tree.map((block) => BLOCKS[block.kind](block, context));

function foldButton(body) {
  const button = element("button", { className: "fold", type: "button" });
  const fold = (folded) => {
    body.classList.toggle("folded", folded);
    button.textContent = folded ? "Show more" : "Show less";
    button.setAttribute("aria-expanded", String(!folded));
  };
  button.addEventListener("click", () => fold(!body.classList.contains("folded")));
  fold(true);
  return button;
}

// New nodes on each call, so use it inside `memo`. The `mentioned` names are highlighted, `me` most of all.
// "#name" is a link if `rooms` has that name.
export function rich(text, { me = "", mentioned = [me], rooms = null } = {}) {
  const content = drawBlocks(blocks(text), { me, names: mentioned, mentions: 0, outline: [], rooms });
  const className = ONLY_EMOJI.test(text) ? "text only-emoji" : "text";
  const body = element("div", { className, dir: "auto" }, ...content);
  return isLong(text) ? [body, foldButton(body)] : [body];
}
