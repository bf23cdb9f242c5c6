// The names of emoji in the page's language, from Unicode's CLDR. Until they have come, the English ones are shown.

import { people } from "../state/people.js";
import { language } from "../text/i18n.js";
import { loader, preload } from "../ui/on-demand.js";

const [code] = language.split("-");

export const emojiLabels = {
  /** @type {Record<string, string> | null} By the emoji without U+FE0F and skin tone. Null until they are loaded. */
  known: code === "en" ? {} : null,
  /** Never rejects. After a failure, the next call tries again. @type {() => Promise<unknown>} */
  load: loader(async () => {
    if (emojiLabels.known) return;
    const response = await fetch(`web/emoji-labels/${code}.json`);
    if (!response.ok && response.status !== 404) throw new Error(response.statusText);
    emojiLabels.known = response.ok ? await response.json() : {};
  }),
};

/** Loads the names ahead of a failover, and draws the reactions again, whose tooltips have them. @param {import("../app.js").App} app */
export function mountEmojiLabels(app) {
  preload(app, async () => {
    if (emojiLabels.known) return;
    await emojiLabels.load();
    people.revision += 1;
    app.store.changed("people");
  });
}

/** Folds a name for a search: case, accents, width and the two kinds of kana do not count. @param {string} text */
export const searchKey = (text) =>
  text.normalize("NFKD").toLowerCase().replace(/[\u0300-\u036f\u064b-\u0655]/g, "").replaceAll("ß", "ss").replaceAll("œ", "oe")
    .replace(/[ァ-ヶ]/g, (kana) => String.fromCharCode(kana.charCodeAt(0) - 0x60));
