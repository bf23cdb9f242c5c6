// The emoji picker: a search field over a grid. It does not know what the emoji is for.

import { read, write } from "../state/storage.js";
import { isRightToLeft, t, tc } from "../text/i18n.js";
import { isComposed } from "../ui/keys.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { html, memo, render } from "../ui/render.js";
import { emojiLabels, searchKey } from "./emoji-labels.js";
import { emojiView, isTeamEmoji, teamEmojiItems } from "./team-emoji.js";

const COLUMNS = 8; // as in messages.css
const GAP_PX = 8;
const COMMON = ["👍", "❤️", "😂", "🎉", "🙏", "👀", "✅", "🙂"];
const TONES = [
  [tc("skin tone", "Default"), ""], [tc("skin tone", "Light"), "🏻"], [tc("skin tone", "Medium light"), "🏼"],
  [tc("skin tone", "Medium"), "🏽"], [tc("skin tone", "Medium dark"), "🏾"], [tc("skin tone", "Dark"), "🏿"],
];
const PASTED = /^\p{Extended_Pictographic}[\ufe0f\p{EMod}]?(\u200d\p{Extended_Pictographic}[\ufe0f\p{EMod}]?)*$/u;
const FLAG_LETTERS = 0x1f1e6 - "A".charCodeAt(0);

const bare = (emoji) => emoji.replace(/[\ufe0f\p{EMod}]/gu, "");
const recent = () => [...new Set([].concat(read("emoji", []), COMMON))].filter((each) => each[0] !== ":" || isTeamEmoji(each)).slice(0, COLUMNS);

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
function catalogue() {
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

const itemOf = (emoji) => ({ emoji, name: catalogue().byEmoji.get(bare(emoji))?.name ?? emoji, label: emojiLabels.known?.[bare(emoji)] });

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

function groupsFor(query) {
  if (query.trim()) return [{ title: t("Results"), items: findEmoji(query) }].filter(({ items }) => items.length);
  const team = { title: t("Your team"), items: teamEmojiItems() };
  return [{ title: t("Quick picks"), items: recent().map(itemOf) }, ...(team.items.length ? [team] : []), ...catalogue().groups];
}

// The item that an arrow key leads to. The last line of a group may be short.
function neighbour(groups, item, key) {
  const linesOf = ({ items }) => items.flatMap((_, n) => (n % COLUMNS ? [] : [items.slice(n, n + COLUMNS)]));
  const lines = groups.flatMap(linesOf);
  const step = key === "ArrowUp" || key === (isRightToLeft ? "ArrowRight" : "ArrowLeft") ? -1 : 1;
  if (key === "ArrowLeft" || key === "ArrowRight") return lines.flat()[lines.flat().indexOf(item) + step];
  const at = lines.findIndex((line) => line.includes(item));
  return lines[at + step]?.slice(0, lines[at].indexOf(item) + 1).at(-1);
}

class EmojiPicker {
  #dialog = document.createElement("dialog");
  #onPick;
  #groups;
  #selected;
  #enteredEarly = null; // the query at an Enter that came before the list
  #withoutList = t("Loading…");
  #drawn = new Set(); // the items of the groups that have been near the view; the others stay empty
  #tone = read("emoji.tone", "");

  constructor(opener, onPick) {
    const dialog = this.#dialog;
    this.#onPick = onPick;
    dialog.className = "emoji-picker";
    dialog.setAttribute("aria-label", t("Emoji"));
    dialog.addEventListener("close", () => dialog.remove());
    dialog.addEventListener("click", ({ target }) => target === dialog && dialog.close());
    dialog.addEventListener("keydown", (event) => this.#onKey(event));
    this.#search("");
    document.body.append(dialog);
    dialog.showModal();
    if (!emojiLabels.isLoaded) this.#load();
    const { top, bottom, left, right } = opener.getBoundingClientRect();
    const above = top - dialog.offsetHeight - GAP_PX;
    dialog.style.setProperty("--top", `${above > 0 ? above : bottom + GAP_PX}px`);
    dialog.style.setProperty("--left", `${isRightToLeft ? left : right - dialog.offsetWidth}px`);
  }

  async #load() {
    const { list, known } = emojiLabels;
    await emojiLabels.load();
    this.#withoutList = notLoadedText();
    if (!this.#dialog.open || (list && known === emojiLabels.known)) return;
    const { value } = this.#dialog.querySelector("input");
    this.#search(value, this.#selected?.emoji);
    if (value === this.#enteredEarly && this.#selected) this.#pick(this.#selected);
  }

  #search(query, keptEmoji) {
    this.#groups = groupsFor(query);
    this.#drawn = new Set(this.#groups.slice(0, 2).map(({ items }) => items));
    const items = this.#groups[0]?.items ?? [];
    this.#select(items.find(({ emoji }) => emoji === keptEmoji) ?? items[0]);
  }

  #select(item) {
    this.#selected = item;
    render(this.#view(), this.#dialog);
    this.#dialog.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: "nearest" });
  }

  #pick({ emoji }) {
    write("emoji", [...new Set([emoji, ...recent()])]);
    this.#dialog.close();
    this.#onPick(toned(emoji, this.#tone));
  }

  #onScroll({ children, scrollTop, clientHeight }) {
    this.#groups.forEach(({ items }, n) => {
      const top = children[n].offsetTop - scrollTop;
      if (top < 2 * clientHeight && top + children[n].offsetHeight > -clientHeight) this.#drawn.add(items);
    });
    render(this.#view(), this.#dialog);
  }

  #setTone(tone) {
    this.#tone = tone;
    write("emoji.tone", tone || null);
    this.#select(this.#selected);
  }

  #jumpTo({ items }) {
    this.#select(items[0]);
    const grid = this.#dialog.querySelector(".emoji-grid");
    grid.scrollTop = grid.children[this.#groups.findIndex((group) => group.items === items)].offsetTop;
    grid.focus();
  }

  #onKey(event) {
    const { key } = event;
    if (key === "Enter" && !emojiLabels.list && !isComposed(event) && event.target.matches("input")) this.#enteredEarly = event.target.value;
    if (!this.#selected || event.shiftKey || isComposed(event) || event.target.matches("select, button")) return;
    if (key === "Enter") this.#pick(this.#selected);
    else if (key.startsWith("Arrow")) this.#select(neighbour(this.#groups, this.#selected, key) ?? this.#selected);
    else return;
    event.preventDefault();
  }

  #view() {
    const selected = this.#selected;
    const id = selected && `emoji-${encodeURIComponent(selected.emoji)}`;
    const tone = this.#tone;
    const option = (item) => html`
      <span role="option" id=${item === selected ? id : null} aria-selected=${item === selected}
        aria-label=${item.label ?? item.name} title=${item.label ?? item.name} @click=${() => this.#pick(item)}>${emojiView(toned(item.emoji, tone))}</span>`;
    const stateOf = (items) => (items.includes(selected) ? selected : this.#drawn.has(items));
    const group = ({ title, items }) => memo([items, tone, stateOf(items)], () => html`
      <div role="group" aria-label=${title} .style=${`--lines: ${Math.ceil(items.length / COLUMNS)}`}>
        <b aria-hidden="true">${title}</b>${stateOf(items) && items.map(option)}
      </div>`);
    const shortcut = (each) => html`
      <button type="button" aria-label=${each.title} title=${each.title} @click=${() => this.#jumpTo(each)}>
        ${each.sign ?? emojiView(each.items[0].emoji)}
      </button>`;
    const toneOption = ([name, value]) => html`
      <option value=${value} aria-label=${name} ?selected=${value === tone}>${toned("✋", value)}</option>`;
    // On a phone the grid takes the focus: the field would open the keyboard.
    return html`
      <div class="emoji-panel">
        <input type="text" role="combobox" aria-label=${t("Search emoji")} placeholder=${t("Search emoji")} autocomplete="off"
          aria-controls="emoji-grid" aria-expanded=${Boolean(selected)} aria-activedescendant=${id}
          @input=${({ target }) => this.#search(target.value)} />
        <select aria-label=${t("Skin tone")} title=${t("Skin tone")} @change=${({ target }) => this.#setTone(target.value)}>
          ${TONES.map(toneOption)}
        </select>
        <div class="emoji-grid" id="emoji-grid" role="listbox" aria-label=${t("Emoji")} tabindex="0" ?hidden=${!selected}
          aria-activedescendant=${id} ?autofocus=${matchMedia("(pointer: coarse)").matches}
          @scroll=${({ target }) => this.#onScroll(target)}>
          ${this.#groups.map(group)}
        </div>
        <p role="status">${emojiLabels.list ? !selected && t("No emoji found.") : this.#withoutList}</p>
        <div class="emoji-groups">${this.#groups.slice(1).map(shortcut)}</div>
      </div>`;
  }
}

// Opens the picker beside `opener`. `onPick(emoji)` is not called if it is dismissed.
export function pickEmoji(opener, onPick) {
  new EmojiPicker(opener, onPick);
}
