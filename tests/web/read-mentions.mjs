// Tells tests/unit/chat/test_mentions.py how the web client reads messages.
// Takes { names, messages: [[text, byHook]] } on standard input, and prints [mentions, texts with an @, excerpt] for each.

import { json } from "node:stream/consumers";

import { excerpt } from "../../web/text/excerpt.js";
import { parsed } from "../../web/text/markdown.js";
import { markMentions } from "../../web/text/mentions.js";

function textsWithAt(node, byHook) {
  if (typeof node === "string") return node.includes("@") ? [node] : [];
  if (node.kind === "link" || (node.kind === "quote" && !byHook)) return [];
  const children = node.inline ?? node.blocks ?? node.items ?? node.rows ?? node.cells ?? [];
  return children.flatMap((child) => textsWithAt(child, byHook));
}

const { names, messages } = await json(process.stdin);
const read = ([text, byHook]) => [
  markMentions(parsed(text), names, byHook),
  textsWithAt({ blocks: parsed(text) }, byHook),
  excerpt({ Message: text }, Infinity),
];
console.log(JSON.stringify(messages.map(read)));
