// Draws the text of a message from the tree of text/markdown.js, whose links are all http or https.
// Makes elements directly: a text never changes in part, so it needs none of the renderer's bookkeeping.

import { addresses } from "../state/mentions.js";
import { blocks, isLong, parsed } from "../text/markdown.js";
import { markMentions } from "../text/mentions.js";
import { roomTags } from "../text/room-names.js";
import { element, permalink } from "../ui/element.js";

const LINK = { target: "_blank", rel: "noopener noreferrer nofollow" };
const SCROLLER = { tabindex: "0", role: "group" };
const ONLY_EMOJI = /^(?:\p{Emoji_Presentation}|\p{Extended_Pictographic}[\ufe0f\p{EMod}]|[\u200d\ufe0f ]){1,16}$/u;

function appendWithRooms(parent, text, { rooms }) {
  let end = 0;
  for (const { 0: tag, 1: name, index } of rooms ? roomTags(text, rooms) : []) {
    parent.append(text.slice(end, index), element("a", { className: "room-link", href: permalink(name) }, tag));
    end = index + tag.length;
  }
  parent.append(text.slice(end));
}

function mention({ text, name }, { me }) {
  const isMe = addresses(name, me);
  return element(isMe ? "mark" : "span", { className: isMe ? "mention me" : "mention" }, text);
}

function inlineElement(tag, attributes, parts, context) {
  const made = element(tag, attributes);
  for (const part of parts) {
    if (typeof part === "string") appendWithRooms(made, part, context);
    else made.appendChild(INLINE[part.kind](part, context));
  }
  return made;
}

// The size is as typed. The level continues the page's outline below its <h1>, without gaps.
function heading({ level, inline }, context) {
  context.outline = [...context.outline.filter((outer) => outer < level), level];
  const tag = `h${Math.min(6, 1 + context.outline.length)}`;
  return inlineElement(tag, { className: `heading size-${level}`, dir: "auto" }, inline, context);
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
    inlineElement(inline.length ? tag : "td", { className: `align-${align[n] ?? "start"}` }, inline, context);
  const row = (tag, { cells }) => element("tr", {}, ...cells.map(({ inline }, n) => cell(tag, inline, n)));
  const parts = [element("thead", {}, row("th", head)), element("tbody", {}, ...body.map((each) => row("td", each)))];
  return element("div", { className: "table", ...SCROLLER, "aria-label": "Table" }, element("table", {}, ...parts));
}

const INLINE = {
  strong: ({ inline }, context) => inlineElement("strong", {}, inline, context),
  emphasis: ({ inline }, context) => inlineElement("em", {}, inline, context),
  struck: ({ inline }, context) => inlineElement("s", {}, inline, context),
  link: ({ href, inline }) => inlineElement("a", { href, title: href, ...LINK }, inline, {}),
  code: ({ text }) => element("code", { text }),
  silent: ({ text }) => element("span", { text }),
  mention,
};

const BLOCKS = {
  text: ({ inline }, context) => inlineElement("p", { dir: "auto" }, inline, context),
  code: ({ text }) => element("pre", { dir: "ltr", ...SCROLLER, "aria-label": "Code" }, element("code", { text })),
  quote: ({ blocks }, context) => container("blockquote", drawBlocks(blocks, context)),
  rule: () => element("hr"),
  heading,
  list,
  table,
};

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
// "#name" is a link if `rooms` has that name. `byHook`: quotes are the hook's attachments, so mentions count there.
export function richText(text, { me = "", mentioned = [me], rooms = null, byHook = false } = {}) {
  const tree = parsed(text);
  const names = markMentions(tree, mentioned, byHook);
  const content = drawBlocks(blocks(text, tree), { me, outline: [], rooms });
  const className = ONLY_EMOJI.test(text) ? "text only-emoji" : "text";
  const body = element("div", { className, dir: "auto" }, ...content);
  if (names.some((name) => addresses(name, me))) body.classList.add("mentions-me");
  return isLong(text) ? [body, foldButton(body)] : body;
}
