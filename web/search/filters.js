// The search page's buttons for filters and for the order.

import { unfinishedFilter } from "../frame/chips.js";
import { t, tc } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { showMenu } from "../ui/menu.js";
import { html } from "../ui/render.js";
import { chipFilter, completions, dateFilters, KINDS, personFilter, REACTIONS, roomFilter, toggled } from "./query.js";

/** @typedef {import("./query.js").Filter} Filter */
/** @typedef {import("./query.js").Query} Query */

const OFFERED_MAX = 8;
/** @type {Record<string, string>} */
const ORDERS = { relevance: t("Most relevant"), newest: t("Newest first"), oldest: t("Oldest first") };

/** @param {string} label @param {() => unknown[]} items @param {string} [id] */
const menuButton = (label, items, id) => html`<button id=${id} type="button" aria-haspopup="menu"
  @click=${(/** @type {Event} */ event) => showMenu(event.currentTarget, items(), label)}>${label}${icon("down")}</button>`;

/** @param {import("../state/finder.js").Finder} finder @param {(change: Partial<Query>) => void} change */
export function orderButton({ usedOrder, canRank }, change) {
  const item = (/** @type {string} */ order) =>
    ({ label: ORDERS[order], radio: true, checked: order === usedOrder, disabled: order === "relevance" && !canRank, run: () => change({ order }) });
  return menuButton(ORDERS[usedOrder], () => Object.keys(ORDERS).map(item), "search-order");
}

/** A guest cannot search for "me". @param {import("../state/store.js").Store} store @param {Filter[]} filters */
const usable = ({ account }, filters) => filters.filter(({ term }) => account || !term.endsWith(":me"));

/** Returns the filters that an unfinished one in the text may become. @param {import("../state/store.js").Store} store @param {string} text */
export const offersFor = (store, text) =>
  unfinishedFilter(store, text)?.offers.map(({ chip, rest }) => ({ filter: chipFilter(chip), rest }))
  ?? completions(text, usable(store, [...KINDS.flat(), ...REACTIONS]));

/**
 * Draws the filters. The menus offer the people and rooms of the results. Others are typed, and then offered as buttons.
 * @param {import("../app.js").App} app @param {Query} query @param {import("../protocol.js").Found[]} results
 * @param {(change: Partial<Query>) => void} change
 */
export function filtersView({ store, find }, { text, filters }, results, change) {
  const isOn = (/** @type {Filter} */ filter) => filters.some(({ term }) => term === filter.term);
  const toggle = (/** @type {Filter} */ filter) => () => change({ filters: toggled(filters, filter) });
  const item = (/** @type {Filter} */ filter) => ({ label: filter.name ?? filter.label, checked: isOn(filter), run: toggle(filter) });
  const few = (/** @type {string[]} */ names) => [...new Set(names)].filter(Boolean).slice(0, OFFERED_MAX);
  const write = (/** @type {Partial<Query>} */ changed) => () => {
    change(changed);
    find("search-text").focus();
  };
  const typed = (/** @type {string} */ label, /** @type {string} */ term) =>
    ["-", { label, icon: "edit", run: write({ text: `${text.trim()} ${term}`.trimStart() }) }];
  const people = () => [...few([store.name, ...results.map(({ Post }) => Post.User).filter(Boolean)]).map(personFilter).map(item), ...typed(t("Someone else"), "from:")];
  const rooms = () =>
    [...few([...results.map(({ RoomName }) => RoomName), store.room]).map((name) => item(roomFilter(store, name))), ...typed(t("Another room"), "in:")];
  const dates = () => [...dateFilters().map(item), ...typed(t("Before a date"), dateFilters()[0].term.replace("after", "before"))];
  const kinds = () => [
    ...KINDS.flatMap((group) => [...usable(store, group).map(item), "-"]),
    { heading: t("Reactions") },
    { signs: REACTIONS.map((filter) => ({ ...item(filter), label: filter.label, sign: filter.name })) },
  ];

  const offers = offersFor(store, text).map(({ filter, rest }) => html`
    <button type="button" @click=${write({ text: rest, filters: isOn(filter) ? filters : [...filters, filter] })}>${icon("plus")}${filter.label}</button>`);
  const chosen = filters.map((filter) => html`
    <button class="chosen" type="button" aria-label=${t("Remove the filter: {filter}", { filter: filter.label })}
      @click=${toggle(filter)}>${filter.label}${icon("close")}</button>`);
  return html`
    <div class="filters" id="search-offers" role="group" aria-label=${t("Suggested filters")} ?hidden=${!offers.length}>${offers}</div>
    <div class="filters" role="group" aria-label=${t("Filters")}>
      ${menuButton(tc("search filter by author", "From"), people)}${menuButton(tc("search filter by room", "In"), rooms)}
      ${menuButton(t("Date"), dates)}${menuButton(tc("search filters", "More"), kinds)}${chosen}
    </div>`;
}
