// Loads the list of emoji, and their names in the page's language, from Unicode's CLDR. Without those, the list's English
// names are shown.

import { people } from "../state/people.js";
import { language } from "../text/i18n.js";
import { loader, preload } from "../ui/on-demand.js";

const [code] = language.split("-");

let redraw = () => {};
let isWanted = false;

const loadList = loader(async () => {
  emojiLabels.list = await import("./emoji-list.js");
  redraw();
});

const loadLabels = loader(async () => {
  if (emojiLabels.known) return;
  const response = await fetch(`web/emoji-labels/${code}.json`);
  if (!response.ok && response.status !== 404) throw new Error(response.statusText);
  emojiLabels.known = response.ok ? await response.json() : {};
  redraw();
});

export const emojiLabels = {
  /** @type {typeof import("./emoji-list.js") | null} */
  list: null,
  /** @type {Record<string, string> | null} By the emoji without U+FE0F and skin tone. Null until they are loaded. */
  known: code === "en" ? {} : null,
  get isLoaded() {
    return Boolean(this.list && this.known);
  },
  /** Never rejects. After a failure, the next call tries again. @type {() => Promise<unknown>} */
  load: () => Promise.all([loadList(), loadLabels()]),
  /** Starts loading the list and the names for a view that shows an emoji's name. Tries only once, because views are drawn often. */
  want() {
    if (!isWanted) this.load();
    isWanted = true;
  },
};

/** Loads the names ahead of a failover, and draws the reactions again, whose tooltips have them. @param {import("../app.js").App} app */
export function mountEmojiLabels(app) {
  redraw = () => {
    if (!isWanted) return;
    people.revision += 1;
    app.store.changed("people");
  };
  preload(app, emojiLabels.load);
}

/** Folds a name for a search: case, accents, width and the two kinds of kana do not count. @param {string} text */
export const searchKey = (text) =>
  text.normalize("NFKD").toLowerCase().replace(/[\u0300-\u036f\u064b-\u0655]/g, "").replaceAll("ß", "ss").replaceAll("œ", "oe")
    .replace(/[ァ-ヶ]/g, (kana) => String.fromCharCode(kana.charCodeAt(0) - 0x60));
