// The text of a found message, with its marks and its code, and the notes around the results.

import { sentences, t, tn, tx } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @typedef {{ text: string, marked: boolean, code: boolean, block: boolean }} Part */

export const SEARCH_HELP = sentences(
  /* Translators: Keep the straight quotation marks and the signs - and *, which are search syntax. */
  t('Type "exact words" in quotes, -word to exclude a word, or *ending to match the end of a word.'),
  t("Filters: {operators}", { operators: /* untranslated */ "from:name in:room has:file has::eyes: is:pinned is:open assignee:me before:2026-12-31" }),
);

/** @param {import("../state/finder.js").Finder} finder */
export function resultCount({ results: { length }, next, isRanked }) {
  if (isRanked) return next ? tn("{count}+ conversation", "{count}+ conversations", length) : tn("{count} conversation", "{count} conversations", length);
  return next ? tn("{count}+ message", "{count}+ messages", length) : tn("{count} message", "{count} messages", length);
}

/** Offers a corrected search, if there is one. @param {string | undefined} text @param {(text: string) => void} search */
export const suggestionView = (text, search) => html`<div aria-live="polite">${text && html`<p class="note command">${
  tx("Did you mean {query}?", { query: html`<button type="button" dir="auto" @click=${() => search(text)}>${text}</button>` })}</p>`}</div>`;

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
