// The two places for settings, one's own and the team's, each with a navigation among its pages. Entries of
// `slots.pages` with the same `group` are the sections of one page.

import { pageNamed, slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

export const PLACES = { own: t("Settings"), team: t("Team settings") };

/** @type {Record<import("../slot-items.js").PageGroup, { title: string, icon: string }>} */
const GROUPS = {
  preferences: { title: t("Preferences"), icon: "eye" },
  team: { title: t("Team"), icon: "gear" },
  users: { title: t("Users"), icon: "users" },
  rooms: { title: t("Rooms"), icon: "hash" },
  features: { title: /* Translators: The settings for calls, link previews and emoji. */ t("Features"), icon: "video" },
  integrations: { title: /* Translators: The settings for bots and AI assistants. */ t("Integrations"), icon: "bot" },
  deliveries: { title: t("Mail and pushes"), icon: "mail" },
};

/** @typedef {import("../slot-items.js").PageEntry} Page */
/** @typedef {import("../state/store.js").Store} Store */

/** @param {Store} store */
export const mayAdminister = ({ account, guestAdmin }) => (account ? account.Role === "admin" : guestAdmin === "here");

/** The entries of a place that this user can use. @param {Store} store @param {string} [place] */
export function pagesIn(store, place) {
  if (!place || store.barred || (place === "team" && !mayAdminister(store))) return [];
  return slots.pages.items.filter((page) => page.place === place && (store.account || !page.needsAccount) && (page.isListed?.() ?? true));
}

/** The title and the icon of the page that has this entry. @param {Page} entry */
export const headOf = (entry) => (entry.group ? GROUPS[entry.group] : entry);

/** The entries that are on the screen. One that the user may not use is shown alone, with its refusal. @param {Store} store */
export function shownEntries(store) {
  const entry = pageNamed(store.shown);
  if (!entry) return [];
  const sections = pagesIn(store, entry.place).filter(({ group }) => group && group === entry.group);
  return sections.includes(entry) ? sections : [entry];
}

/** The navigation beside the page that is shown. Null unless that page is listed in one. @param {Store} store */
export function navigationView(store) {
  const place = /** @type {keyof typeof PLACES} */ (pageNamed(store.shown)?.place);
  const listed = pagesIn(store, place);
  if (!listed.some(({ name }) => name === store.shown)) return null;
  const firsts = listed.filter((page) => page === listed.find((other) => headOf(other) === headOf(page)));
  const link = (/** @type {Page} */ page) => html`<a href="#//${page.name}" data-page=${page.name}
    aria-current=${store.shows(page.name) ? "page" : null}>${icon(headOf(page).icon)}${headOf(page).title}</a>`;
  return html`<nav class="settings-nav" aria-label=${PLACES[place]}><p>${PLACES[place]}</p>${firsts.map(link)}</nav>`;
}
