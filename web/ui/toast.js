// Confirms for some seconds what was done, if nothing else on the page shows it.

import { html, render } from "./render.js";

const SHOWN_MS = 8000;
let timer = 0;

/** @param {string} text @param {{ label: string, run(): unknown }} [action] */
export function toast(text, action) {
  const region = /** @type {HTMLElement} */ (document.getElementById("toast"));
  const hide = () => render(null, region);
  const act = () => {
    hide();
    action?.run();
  };
  render(html`<p>${text}${action && html`<button type="button" @click=${act}>${action.label}</button>`}</p>`, region);
  clearTimeout(timer);
  timer = setTimeout(hide, SHOWN_MS);
}
