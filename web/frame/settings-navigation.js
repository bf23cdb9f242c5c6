// The two places for settings, one's own and the team's, each with a navigation among its pages.

import { pageNamed, slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

export const PLACES = { own: t("Settings"), team: t("Team settings") };

/** @typedef {import("../slot-items.js").PageEntry} Page */
/** @typedef {import("../state/store.js").Store} Store */

/** @param {Store} store */
export const mayAdminister = ({ account, guestAdmin }) => (account ? account.Role === "admin" : guestAdmin === "here");

/** The pages of a place that this user can use. @param {Store} store @param {string} [place] */
export function pagesIn(store, place) {
  if (!place || store.barred || (place === "team" && !mayAdminister(store))) return [];
  return slots.pages.items.filter((page) => page.place === place && (store.account || !page.needsAccount) && (page.isListed?.() ?? true));
}

/** The navigation beside the page that is shown. Null unless that page is listed in one. @param {Store} store */
export function navigationView(store) {
  const place = /** @type {keyof typeof PLACES} */ (pageNamed(store.shown)?.place);
  const listed = pagesIn(store, place);
  if (!listed.some(({ name }) => name === store.shown)) return null;
  const link = (/** @type {Page} */ { name, ...page }) => html`
    <a href="#//${name}" data-page=${name} aria-current=${name === store.shown ? "page" : null}>${icon(page.icon)}${page.title}</a>`;
  return html`<nav class="settings-nav" aria-label=${PLACES[place]}><p>${PLACES[place]}</p>${listed.map(link)}</nav>`;
}
