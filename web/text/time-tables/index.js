// The languages in which /remind takes times, besides English. text/time-grammar.js describes their tables.

import { TimeGrammar } from "../time-grammar.js";

/** @type {Record<string, (() => Promise<{ table: import("../time-grammar.js").Table }>) | undefined>} */
export const TABLES = {
  ar: () => import("./ar.js"),
  de: () => import("./de.js"),
  es: () => import("./es.js"),
  fr: () => import("./fr.js"),
  ja: () => import("./ja.js"),
  pt: () => import("./pt.js"),
  ru: () => import("./ru.js"),
  zh: () => import("./zh.js"),
};

/** Resolves to undefined for a language without a table. @param {string} language A BCP 47 tag. */
export async function loadGrammar(language) {
  const loaded = await TABLES[language.split("-")[0]]?.();
  return loaded && new TimeGrammar(loaded.table);
}
