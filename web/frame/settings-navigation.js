// The two places for settings, one's own and the team's, each with a navigation among its pages.

import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

export const PLACES = { own: "Settings", team: "Team settings" };

/** @typedef {{ title: string, icon?: string, place?: string, needsAccount?: boolean }} Page */
/** @typedef {import("../state/store.js").Store} Store */

/** @param {Store} store */
export const mayAdminister = ({ account, guestAdmin }) => (account ? account.Role === "admin" : guestAdmin === "here");

/** Those of a place that this user can use. @param {Store} store @param {Map<string, Page>} pages @param {string} [place] */
export function pagesIn(store, pages, place) {
  if (!place || store.barred || (place === "team" && !mayAdminister(store))) return [];
  return [...pages].filter(([, page]) => page.place === place && (store.account || !page.needsAccount));
}

/** Null unless the page that is shown is among them. @param {Store} store @param {Map<string, Page>} pages */
export function navigationView(store, pages) {
  const place = /** @type {keyof typeof PLACES} */ (pages.get(store.shown)?.place);
  const listed = pagesIn(store, pages, place);
  if (!listed.some(([name]) => name === store.shown)) return null;
  const link = (/** @type {[string, Page]} */ [name, page]) => html`
    <a href="#//${name}" data-page=${name} aria-current=${name === store.shown ? "page" : null}>${icon(page.icon)}${page.title}</a>`;
  return html`<nav class="settings-nav" aria-label=${PLACES[place]}><p>${PLACES[place]}</p>${listed.map(link)}</nav>`;
}
