// Draws the text of a message from the tree of text/markdown.js, whose links are all http or https.
// Makes elements directly: a text never changes in part, so it needs none of the renderer's bookkeeping.

import { codeBlock } from "../code/block.js";
import { addresses } from "../state/mentions.js";
import { teamLists } from "../state/team-lists.js";
import { addressesIn } from "../text/addresses.js";
import { withCards } from "../text/cards.js";
import { balanced, directionOf } from "../text/direction.js";
import { t, tc } from "../text/i18n.js";
import { inline as parseInline } from "../text/markdown-inline.js";
import { people, shownName } from "../state/people.js";
import { blocks, childrenOf, isLong, parsed } from "../text/markdown.js";
import { GROUPS, markMentions } from "../text/mentions.js";
import { withoutRepeatedNames } from "../text/repeated-name.js";
import { roomCalled } from "../text/room-addresses.js";
import { roomTags } from "../text/room-names.js";
import { element, permalink } from "../ui/element.js";
import { AWAY, linkElement } from "./links.js";
import { emojiPicture, teamEmojiIn } from "./team-emoji.js";

const CODE_BLOCKS_MAX = 50; // in one message; further ones get no colours or buttons
const CARD_LABELS = {
  // Translators: a bot's message box, and its colour
  red: t("Card, red"),
  orange: t("Card, orange"),
  yellow: t("Card, yellow"),
  green: t("Card, green"),
  blue: t("Card, blue"),
  purple: t("Card, purple"),
};
const SCROLLER = { tabindex: "0", role: "group" };
const ONLY_EMOJI = /^(?:\p{Emoji_Presentation}|\p{Extended_Pictographic}[\ufe0f\p{EMod}]|[\u200d\ufe0f ]){1,16}$/u;

function appendWithLinks(parent, text, { rooms, isLabel }) {
  const tags = (rooms ? roomTags(text, rooms) : []).map(({ at, name }) => ({ at, text: `#${name}`, name }));
  let end = 0;
  for (const { at, text: typed, name, href } of [...(isLabel ? [] : addressesIn(text)), ...tags, ...teamEmojiIn(text)].sort((a, b) => a.at - b.at)) {
    if (at < end) continue;
    const attributes = name ? { className: "room-link", href: permalink(roomCalled(rooms, name)) } : { href, ...AWAY };
    parent.append(text.slice(end, at), name || href ? element("a", attributes, typed) : emojiPicture(typed));
    end = at + typed.length;
  }
  parent.append(text.slice(end));
}

function mention({ text, name, asTyped }, context) {
  const [isMe, group] = [context.isMe(name), teamLists.groups.get(name)];
  const person = GROUPS.has(name) ? undefined : people.get(name);
  const attributes = { className: isMe ? "mention me" : "mention", "data-user": person ? name : null, title: group?.map(shownName).join(", ") ?? null };
  const shown = person && !asTyped && shownName(name) !== name ? element("bdi", {}, `@${shownName(name)}`) : text;
  return element(isMe ? "mark" : "span", attributes, shown);
}

function inlineElement(tag, attributes, parts, context) {
  const made = element(tag, attributes);
  for (const part of withoutRepeatedNames(parts, people)) {
    if (typeof part === "string") appendWithLinks(made, balanced(part), context);
    else made.appendChild(INLINE[part.kind](part, context));
  }
  return made;
}

// The size is as typed. The level continues the page's outline below its <h1>, without gaps.
function heading({ level, inline }, context) {
  context.outline = [...context.outline.filter((outer) => outer < level), level];
  const tag = `h${Math.min(6, 1 + context.outline.length)}`;
  return inlineElement(tag, { className: `heading size-${level}` }, inline, context);
}

function item({ number = null, checked, blocks }, context) {
  const content = drawBlocks(blocks, context);
  if (checked === undefined) return element("li", { value: number }, ...content);
  const className = checked ? "checkbox checked" : "checkbox";
  const box = element("span", { className, role: "img", "aria-label": checked ? tc("task", "Done") : tc("task", "Not done") });
  return element("li", { className: "task", value: number }, box, ...content);
}

function list({ items }, context) {
  const isNumbered = "number" in items[0];
  const made = element(isNumbered ? "ol" : "ul", {}, ...items.map((each) => item(each, context)));
  if (!isNumbered) return made;
  made.style.setProperty("--digits", Math.max(...items.map(({ label }) => label.length - 1)));
  items.forEach(({ number, label }, n) => label !== `${number}.` && made.children[n].style.setProperty("list-style-type", `"${label} "`));
  return made;
}

function table({ align, rows: [head, ...body] }, context) {
  const cell = (tag, inline, n) =>
    inlineElement(inline.length ? tag : "td", { className: `align-${align[n] ?? "start"}` }, inline, context);
  const row = (tag, { cells }) => element("tr", {}, ...cells.map(({ inline }, n) => cell(tag, inline, n)));
  const parts = [element("thead", {}, row("th", head)), element("tbody", {}, ...body.map((each) => row("td", each)))];
  return element("div", { className: "table", ...SCROLLER, "aria-label": t("Table") }, element("table", {}, ...parts));
}

function code({ text, language = "" }, context) {
  const pre = element("pre", { dir: "ltr", ...SCROLLER, "aria-label": tc("source code", "Code") }, element("code", { text }));
  return context.codeBlocks++ < CODE_BLOCKS_MAX ? codeBlock(pre, language) : pre;
}

// Screen readers get the colour by its name.
function card({ colour, blocks }, context) {
  const attributes = { className: `alert ${colour}`, role: "group", "aria-label": CARD_LABELS[colour] ?? t("Card") };
  return element("div", attributes, ...drawBlocks(blocks, context));
}

function fields({ fields }, context) {
  const field = ({ name, inline }) =>
    element("div", { dir: "auto" }, element("dt", { text: name }), inlineElement("dd", {}, inline, context));
  return element("dl", {}, ...fields.map(field));
}

const isBare = ({ href, inline }) => inline.length === 1 && inline[0] === href;
const link = (part) => linkElement(part.href, isBare(part) ? null : [...inlineElement("a", {}, part.inline, { isLabel: true }).childNodes]);

const INLINE = {
  strong: ({ inline }, context) => inlineElement("strong", {}, inline, context),
  emphasis: ({ inline }, context) => inlineElement("em", {}, inline, context),
  struck: ({ inline }, context) => inlineElement("s", {}, inline, context),
  code: ({ text }) => element("code", { text: balanced(text) }),
  silent: ({ text }) => element("span", { text }),
  link,
  mention,
};

const BLOCKS = {
  text: ({ inline }, context) => inlineElement("p", {}, inline, context),
  title: ({ inline }, context) => inlineElement("p", { className: "alert-title" }, inline, context),
  quote: ({ blocks }, context) => element("blockquote", {}, ...drawBlocks(blocks, context)),
  rule: () => element("hr"),
  card,
  code,
  fields,
  heading,
  list,
  table,
};

const drawBlocks = (tree, context) => tree.map((block) => BLOCKS[block.kind](block, context));

// Code and mentions have no children, so they are left out.
const wordsOf = (node) => (typeof node === "string" ? node : childrenOf(node).map(wordsOf).join(" "));

function foldButton(body) {
  const button = element("button", { className: "fold", type: "button" });
  const fold = (folded) => {
    body.classList.toggle("folded", folded);
    button.textContent = folded ? t("Show more") : t("Show less");
    button.setAttribute("aria-expanded", String(!folded));
  };
  button.addEventListener("click", () => fold(!body.classList.contains("folded")));
  fold(true);
  return button;
}

// A URL at the end says nothing that the quote below it does not.
function dropQuotedLinks(tree, quoted) {
  const parts = tree.at(-1).kind === "text" ? tree.at(-1).inline : [];
  const isSpare = (part) => (typeof part === "string" ? !part.trim() : quoted.includes(part.href) && isBare(part));
  while (parts.length && isSpare(parts.at(-1))) parts.pop();
}

// The paragraph that ends the text, if one does.
function lastLine(parent) {
  const last = parent.lastElementChild;
  if (last?.matches("p, .heading")) return last;
  return last?.matches("ul, ol, li, blockquote") ? lastLine(last) : null;
}

// A line with links, such as a topic; null if it has none.
export function linkedText(text) {
  const parts = /:\/\/|www\.|@/.test(text) ? parseInline(text) : [];
  const made = inlineElement("span", {}, parts, {});
  return made.querySelector("a") && made;
}

// New nodes on each call, so use it inside `memo`. The `mentioned` names are highlighted, `me` most of all.
// "#name" is a link if `rooms` has that name. `byProgram`: quotes are its attachments, so mentions count there.
// `quoted`: the links that are shown as quotes below. `edited`: when, in words.
export function richText(text, { me = "", mentioned = [me], rooms = null, byProgram = false, quoted = [], edited = "", whole = false } = {}) {
  const tree = parsed(text);
  const names = markMentions(tree, text.includes("@") ? [...mentioned, ...teamLists.groups.keys()] : mentioned, byProgram);
  const isMe = (name) => addresses(name, me) || Boolean(mentioned.includes(me) && teamLists.groups.get(name)?.includes(me));
  const shown = blocks(text, tree);
  if (quoted.length) dropQuotedLinks(shown, quoted);
  const outer = byProgram ? withCards(shown) : shown;
  const content = drawBlocks(outer, { isMe, outline: [], rooms, codeBlocks: 0 });
  content.forEach((block, n) => (block.dir = directionOf(wordsOf(outer[n]))));
  const className = ONLY_EMOJI.test(teamEmojiIn(text).slice(0, 16).reduce((rest, code) => rest.replace(code.text, "🙂"), text)) ? "text only-emoji" : "text";
  const body = element("div", { className }, ...content);
  if (names.some(isMe)) body.classList.add("mentions-me");
  const nodes = isLong(text) && !whole ? [body, foldButton(body)] : [body];
  if (!edited) return nodes;
  // The style sheet draws its word, so that it is not copied with the text.
  // Translators: said of a message
  const mark = element("small", { className: "edited", title: edited, "data-label": t("(edited)") });
  const line = nodes.length === 1 && lastLine(body);
  if (line) line.append(mark);
  return line ? nodes : [...nodes, mark];
}
