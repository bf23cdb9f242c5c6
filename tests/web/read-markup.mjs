// Tells tests/unit/chat/test_escaping.py what the web client makes of Markdown, and how it escapes names itself.
// Takes { texts, names, people, rooms, emoji } in each line of its input. Prints, for each text, what it shows and its
// markup other than code, and for each name [asText, asMention].

import { createInterface } from "node:readline";

import { teamEmojiIn } from "../../web/room/team-emoji.js";
import { teamLists } from "../../web/state/team-lists.js";
import { addressesIn } from "../../web/text/addresses.js";
import { asMention, asText } from "../../web/text/escaping.js";
import { parsed, plainText } from "../../web/text/markdown.js";
import { markMentions } from "../../web/text/mentions.js";
import { roomTags } from "../../web/text/room-names.js";
import { emojiEdit } from "../../web/writing/emoji-codes.js";

let texts, names, people, rooms, emoji;

function markupIn(node) {
  if (typeof node === "string") {
    return [
      ...addressesIn(node).map(({ href }) => `link ${href}`),
      ...roomTags(node, new Set(rooms)).map(({ name }) => `room ${name}`),
      ...teamEmojiIn(node).map(({ text }) => `emoji ${text}`),
    ];
  }
  const isPlain = ["text", "silent", "code"].includes(node.kind);
  const own = isPlain ? [] : [[node.kind ?? "item", node.href ?? node.name].filter(Boolean).join(" ")];
  return [...own, ...(node.inline ?? node.blocks ?? node.items ?? node.rows ?? node.cells ?? []).flatMap(markupIn)];
}

function read(text) {
  const tree = parsed(text);
  markMentions(tree, people, true);
  const converts = emojiEdit(text, 0, text.length, (name) => emoji.includes(name) && "🎉");
  return { shown: plainText(text), markup: tree.flatMap(markupIn), converts: Boolean(converts) };
}

for await (const line of createInterface(process.stdin)) {
  ({ texts, names, people, rooms, emoji } = JSON.parse(line));
  teamLists.emoji = new Map(emoji.map((name) => [name, "digest"]));
  console.log(JSON.stringify({ texts: texts.map(read), names: names.map((name) => [asText(name), asMention(name)]) }));
}
