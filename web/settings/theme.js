// Light or dark, whatever the system says. The browser keeps the choice.

import { read, storedAs, write } from "../state/storage.js";

/** @typedef {"system" | "light" | "dark"} Theme */

const QUERY = /^\(prefers-color-scheme: (light|dark)\)$/;
/** @type {{ scheme: string, set(query: string): void }[] | undefined} */
let queries;

/** @returns {Theme} */
export function chosenTheme() {
  const theme = read("theme", "system");
  return theme === "light" || theme === "dark" ? theme : "system";
}

/** Switching the queries themselves spares the style sheets a second copy of their dark colours. */
function findQueries() {
  const rules = [...document.styleSheets].flatMap((sheet) => [...sheet.cssRules]).filter((rule) => rule instanceof CSSMediaRule);
  const metas = [...document.querySelectorAll("meta")];
  return [
    ...rules.map(({ media }) => ({ text: media.mediaText, set: (/** @type {string} */ query) => (media.mediaText = query) })),
    ...metas.map((meta) => ({ text: meta.media, set: (/** @type {string} */ query) => (meta.media = query) })),
  ].map(({ text, set }) => ({ scheme: QUERY.exec(text)?.[1] ?? "", set })).filter(({ scheme }) => scheme);
}

function apply() {
  const theme = chosenTheme();
  if (theme === "system" && !queries) return;
  for (const { scheme, set } of (queries ??= findQueries())) {
    set(theme === "system" ? `(prefers-color-scheme: ${scheme})` : theme === scheme ? "all" : /* untranslated */ "not all");
  }
  document.documentElement.style.colorScheme = theme === "system" ? "" : theme;
}

/** @param {Theme} theme */
export function chooseTheme(theme) {
  write("theme", theme);
  apply();
}

export function followTheme() {
  addEventListener("storage", ({ key }) => key === storedAs("theme") && apply());
  apply();
}
