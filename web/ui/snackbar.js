// Confirms for some seconds what was done, if nothing else on the page shows it.

import { t } from "../text/i18n.js";
import { html, render } from "./render.js";

const SHOWN_MS = 8000;
let timer = 0;

const region = () => /** @type {HTMLElement} */ (document.getElementById("snackbar"));

export const hideSnackbar = () => render(null, region());

/** @param {string} text @param {{ label: string, run(): unknown }} [action] */
export function snackbar(text, action) {
  const act = () => {
    hideSnackbar();
    action?.run();
  };
  render(html`<p>${text}${action && html`<button type="button" @click=${act}>${action.label}</button>`}</p>`, region());
  clearTimeout(timer);
  timer = setTimeout(hideSnackbar, SHOWN_MS);
}

/** @param {string} text What was done. @param {() => unknown} undo */
export const offerUndo = (text, undo) => snackbar(text, { label: t("Undo"), run: undo });
