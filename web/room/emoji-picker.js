// The emoji picker: a search field over a grid. It does not know what the emoji is for.

import { read, write } from "../state/storage.js";
import { isRightToLeft, t, tc } from "../text/i18n.js";
import { isComposed } from "../ui/keys.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { html, memo, render } from "../ui/render.js";
import { emojiLabels } from "./emoji-labels.js";
import { catalogue, findEmoji, itemOf, toned } from "./emoji.js";
import { emojiView, isTeamEmoji, teamEmojiItems } from "./team-emoji.js";

/** @typedef {{ emoji: string, name: string, label?: string }} Item */
/** @typedef {{ title: string, items: Item[], sign?: string }} Group */

const COLUMNS = 8; // as in messages.css
const GAP_PX = 8;
const COMMON = ["👍", "❤️", "😂", "🎉", "🙏", "👀", "✅", "🙂"];
const TONES = [
  [tc("skin tone", "Default"), ""], [tc("skin tone", "Light"), "🏻"], [tc("skin tone", "Medium light"), "🏼"],
  [tc("skin tone", "Medium"), "🏽"], [tc("skin tone", "Medium dark"), "🏾"], [tc("skin tone", "Dark"), "🏿"],
];

const recent = () => [...new Set([read("emoji", []), COMMON].flat())].filter((each) => each[0] !== ":" || isTeamEmoji(each)).slice(0, COLUMNS);

/** @param {string} query @returns {Group[]} */
function groupsFor(query) {
  if (query.trim()) return [{ title: t("Results"), items: findEmoji(query) }].filter(({ items }) => items.length);
  const team = { title: t("Your team"), items: teamEmojiItems() };
  return [{ title: t("Quick picks"), items: recent().map(itemOf) }, ...(team.items.length ? [team] : []), ...catalogue().groups];
}

/** The item that an arrow key leads to. The last line of a group may be short. @param {Group[]} groups @param {Item} item @param {string} key */
function neighbour(groups, item, key) {
  const linesOf = (/** @type {Group} */ { items }) => items.flatMap((_, n) => (n % COLUMNS ? [] : [items.slice(n, n + COLUMNS)]));
  const lines = groups.flatMap(linesOf);
  const step = key === "ArrowUp" || key === (isRightToLeft ? "ArrowRight" : "ArrowLeft") ? -1 : 1;
  if (key === "ArrowLeft" || key === "ArrowRight") return lines.flat()[lines.flat().indexOf(item) + step];
  const at = lines.findIndex((line) => line.includes(item));
  return lines[at + step]?.slice(0, lines[at].indexOf(item) + 1).at(-1);
}

export class EmojiPicker {
  #dialog = document.createElement("dialog");
  #onPick;
  /** @type {Group[]} */
  #groups = [];
  /** @type {Item | undefined} */
  #selected;
  /** @type {string | null} The query at an Enter that came before the list. */
  #enteredEarly = null;
  #withoutList = t("Loading…");
  #drawn = new Set(); // the items of the groups that have been near the view; the others stay empty
  #tone = read("emoji.tone", "");

  /** Opens the picker beside `place`. @param {DOMRect} place @param {(emoji: string) => void} onPick */
  constructor({ top, bottom, left, right }, onPick) {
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
    const above = top - dialog.offsetHeight - GAP_PX;
    dialog.style.setProperty("--top", `${above > 0 ? above : bottom + GAP_PX}px`);
    dialog.style.setProperty("--left", `${isRightToLeft ? left : right - dialog.offsetWidth}px`);
  }

  get field() {
    return /** @type {HTMLInputElement} */ (this.#dialog.querySelector("input"));
  }

  async #load() {
    const { list, known } = emojiLabels;
    await emojiLabels.load();
    this.#withoutList = notLoadedText();
    if (!this.#dialog.open || (list && known === emojiLabels.known)) return;
    const { value } = this.field;
    this.#search(value, this.#selected?.emoji);
    if (value === this.#enteredEarly && this.#selected) this.#pick(this.#selected);
  }

  /** @param {string} query @param {string} [keptEmoji] */
  #search(query, keptEmoji) {
    this.#groups = groupsFor(query);
    this.#drawn = new Set(this.#groups.slice(0, 2).map(({ items }) => items));
    const items = this.#groups[0]?.items ?? [];
    this.#select(items.find(({ emoji }) => emoji === keptEmoji) ?? items[0]);
  }

  /** @param {Item | undefined} item */
  #select(item) {
    this.#selected = item;
    render(this.#view(), this.#dialog);
    this.#dialog.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: "nearest" });
  }

  /** @param {Item} item */
  #pick({ emoji }) {
    write("emoji", [...new Set([emoji, ...recent()])]);
    this.#dialog.close();
    this.#onPick(toned(emoji, this.#tone));
  }

  /** @param {{ children: HTMLCollectionOf<HTMLElement>, scrollTop: number, clientHeight: number }} grid */
  #onScroll({ children, scrollTop, clientHeight }) {
    this.#groups.forEach(({ items }, n) => {
      const top = children[n].offsetTop - scrollTop;
      if (top < 2 * clientHeight && top + children[n].offsetHeight > -clientHeight) this.#drawn.add(items);
    });
    render(this.#view(), this.#dialog);
  }

  /** @param {string} tone */
  #setTone(tone) {
    this.#tone = tone;
    write("emoji.tone", tone || null);
    this.#select(this.#selected);
  }

  /** @param {Group} group */
  #jumpTo({ items }) {
    this.#select(items[0]);
    const grid = /** @type {HTMLElement & { children: HTMLCollectionOf<HTMLElement> }} */ (this.#dialog.querySelector(".emoji-grid"));
    grid.scrollTop = grid.children[this.#groups.findIndex((group) => group.items === items)].offsetTop;
    grid.focus();
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const [{ key }, target] = [event, /** @type {Element} */ (event.target)];
    if (key === "Enter" && !emojiLabels.list && !isComposed(event) && target === this.field) this.#enteredEarly = this.field.value;
    if (!this.#selected || event.shiftKey || isComposed(event) || target.matches("select, button")) return;
    if (key === "Enter") this.#pick(this.#selected);
    else if (key.startsWith("Arrow")) this.#select(neighbour(this.#groups, this.#selected, key) ?? this.#selected);
    else return;
    event.preventDefault();
  }

  #view() {
    const selected = this.#selected;
    const id = selected && `emoji-${encodeURIComponent(selected.emoji)}`;
    const tone = this.#tone;
    const option = (/** @type {Item} */ item) => html`
      <span role="option" id=${item === selected ? id : null} aria-selected=${item === selected}
        aria-label=${item.label ?? item.name} title=${item.label ?? item.name} @click=${() => this.#pick(item)}>${emojiView(toned(item.emoji, tone))}</span>`;
    const stateOf = (/** @type {Item[]} */ items) => (selected && items.includes(selected) ? selected : this.#drawn.has(items));
    const group = (/** @type {Group} */ { title, items }) => memo([items, tone, stateOf(items)], () => html`
      <div role="group" aria-label=${title} .style=${`--lines: ${Math.ceil(items.length / COLUMNS)}`}>
        <b aria-hidden="true">${title}</b>${stateOf(items) && items.map(option)}
      </div>`);
    const shortcut = (/** @type {Group} */ each) => html`
      <button type="button" aria-label=${each.title} title=${each.title} @click=${() => this.#jumpTo(each)}>
        ${each.sign ?? emojiView(each.items[0].emoji)}
      </button>`;
    const toneOption = (/** @type {string[]} */ [name, value]) => html`
      <option value=${value} aria-label=${name} ?selected=${value === tone}>${toned("✋", value)}</option>`;
    // On a phone the grid takes the focus: the field would open the keyboard.
    return html`
      <div class="emoji-panel">
        <input type="text" role="combobox" aria-label=${t("Search emoji")} placeholder=${t("Search emoji")} autocomplete="off"
          aria-controls="emoji-grid" aria-expanded=${Boolean(selected)} aria-activedescendant=${id}
          @input=${() => this.#search(this.field.value)} />
        <select aria-label=${t("Skin tone")} title=${t("Skin tone")}
          @change=${(/** @type {{ target: HTMLSelectElement }} */ { target }) => this.#setTone(target.value)}>
          ${TONES.map(toneOption)}
        </select>
        <div class="emoji-grid" id="emoji-grid" role="listbox" aria-label=${t("Emoji")} tabindex="0" ?hidden=${!selected}
          aria-activedescendant=${id} ?autofocus=${matchMedia("(pointer: coarse)").matches}
          @scroll=${(/** @type {any} */ { target }) => this.#onScroll(target)}>
          ${this.#groups.map(group)}
        </div>
        <p role="status">${emojiLabels.list ? !selected && t("No emoji found.") : this.#withoutList}</p>
        <div class="emoji-groups">${this.#groups.slice(1).map(shortcut)}</div>
      </div>`;
  }
}
