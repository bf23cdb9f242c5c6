// The text of a found message, with its marks and its code.

import { html } from "../ui/render.js";

/** @typedef {{ text: string, marked: boolean, code: boolean, block: boolean }} Part */

/** @param {Part[]} parts */
export function snippetView(parts) {
  /** @type {Part[][]} */
  const runs = [];
  for (const part of parts) {
    const last = runs.at(-1);
    if (last?.[0].code === part.code && last[0].block === part.block) last.push(part);
    else runs.push([part]);
  }
  return runs.map((run) => {
    const text = run.map(({ text, marked }) => (marked ? html`<mark>${text}</mark>` : text));
    if (run[0].block) return html`<code class="found-block" dir="ltr">${text}</code>`;
    return run[0].code ? html`<code class="found-code">${text}</code>` : text;
  });
}
