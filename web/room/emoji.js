// The emoji with their names and skin tones, and the search among them.

import { read } from "../state/storage.js";
import { tc } from "../text/i18n.js";
import { emojiLabels, searchKey } from "./emoji-labels.js";
import { teamEmojiItems } from "./team-emoji.js";

const PASTED = /^\p{Extended_Pictographic}[\ufe0f\p{EMod}]?(\u200d\p{Extended_Pictographic}[\ufe0f\p{EMod}]?)*$/u;
const FLAG_LETTERS = 0x1f1e6 - "A".charCodeAt(0);

const bare = (emoji) => emoji.replace(/[\ufe0f\p{EMod}]/gu, "");

// The family and the wrestlers, among others, have no toned forms in fonts.
export const toned = (emoji, tone = read("emoji.tone", "")) =>
  tone && !/[👪👯🤼\p{EMod}]/u.test(emoji) ? emoji.replace(/^(\p{EBase})\ufe0f?/u, `$1${tone}`) : emoji;

function flags() {
  const names = new Intl.DisplayNames("en", { type: "region" });
  return emojiLabels.list.REGIONS.match(/\w+/g).map((code) => ({
    emoji: code.replace(/./g, (letter) => String.fromCodePoint(FLAG_LETTERS + letter.charCodeAt(0))),
    name: /* untranslated */ `flag of ${names.of(code).toLowerCase()}`,
  }));
}

let parsed = null;

// { groups, all, byEmoji }. Made at first use, so that it does not delay the page's start.
// An item's `name` is English. Its `label`, if any, is in the page's language.
export function catalogue() {
  const labels = emojiLabels.known;
  if (!emojiLabels.list) return { groups: [], all: [], byEmoji: new Map() };
  if (parsed?.labels === labels) return parsed;
  const groups = emojiLabels.list.EMOJI_GROUPS.map(([title, list]) => ({
    title,
    items: [...list.matchAll(/([^\s;]+) ([^;]+)/g)].map(([, emoji, name]) => ({ emoji, name })),
  }));
  groups.push({ title: tc("emoji category", "Flags"), sign: "🚩", items: flags() });
  const all = groups.flatMap(({ items }) => items);
  for (const item of all) item.label = labels?.[bare(item.emoji)];
  return (parsed = { labels, groups, all, byEmoji: new Map(all.map((item) => [bare(item.emoji), item])) });
}

export const allEmoji = () => catalogue().all;

export const itemOf = (emoji) => ({ emoji, name: catalogue().byEmoji.get(bare(emoji))?.name ?? emoji, label: emojiLabels.known?.[bare(emoji)] });

export function emojiName(emoji) {
  emojiLabels.want();
  return itemOf(emoji).label ?? itemOf(emoji).name.split(", ")[0];
}

// Emoji whose names contain every word. Exact names come first, then whole words, then their beginnings.
// An emoji finds itself, listed or not.
export function findEmoji(query) {
  const { all, byEmoji } = catalogue();
  const words = searchKey(query).match(/[^\s:_]+/g) ?? [];
  const phrase = words.join(" ");
  const pasted = query.replace(/[\s:]/g, "");
  if (PASTED.test(pasted) || byEmoji.has(bare(pasted))) return [itemOf(pasted)];
  const keyOf = (item) => (item.key ??= searchKey(item.label ? `${item.label}, ${item.name}` : item.name));
  const rank = (item) => {
    const spaced = `, ${keyOf(item).replaceAll(",", " ,")} ,`;
    return [`, ${phrase} ,`, ` ${phrase} `, ` ${phrase}`].filter((part) => spaced.includes(part)).length;
  };
  return [...teamEmojiItems(), ...all].filter((item) => words.every((word) => keyOf(item).includes(word))).sort((a, b) => rank(b) - rank(a));
}
