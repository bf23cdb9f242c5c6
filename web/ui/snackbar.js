// Confirms for some seconds what was done, if nothing else on the page shows it.

import { t } from "../text/i18n.js";
import { html, render } from "./render.js";

const SHOWN_MS = 8000;
let timer = 0;

const region = () => /** @type {HTMLElement} */ (document.getElementById("snackbar"));

export const hideSnackbar = () => render(null, region());

/** @param {string} text @param {{ label: string, run(): unknown, keys?: string }} [action] */
export function snackbar(text, action) {
  const act = () => {
    hideSnackbar();
    action?.run();
  };
  render(html`<p>${text}${action && html`<button type="button" aria-keyshortcuts=${action.keys} @click=${act}>${action.label}</button>`}</p>`, region());
  clearTimeout(timer);
  timer = setTimeout(hideSnackbar, SHOWN_MS);
}

/** Ctrl+Z undoes it too, because the keyboard is far from the button. A field keeps its own Ctrl+Z. @param {KeyboardEvent} event */
function onKey(event) {
  const button = /** @type {HTMLElement | null} */ (region().querySelector("[aria-keyshortcuts]"));
  const isUndo = (event.ctrlKey || event.metaKey) && !event.shiftKey && event.key.toLowerCase() === "z";
  if (!button || !isUndo || event.defaultPrevented || /** @type {Element} */ (event.target).closest("input, textarea, dialog")) return;
  event.preventDefault();
  button.click();
}

/** @param {string} text What was done. @param {() => unknown} undo */
export function offerUndo(text, undo) {
  addEventListener("keydown", onKey);
  snackbar(text, { label: t("Undo"), run: undo, keys: /* untranslated */ "Control+Z Meta+Z" });
}
