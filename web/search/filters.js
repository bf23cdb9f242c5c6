// The search page's buttons for filters and for the order.

import { unfinishedFilter } from "../frame/chips.js";
import { MENTIONS } from "../state/finder.js";
import { t, tc } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { showMenu } from "../ui/menu.js";
import { html } from "../ui/render.js";
import { chipFilter, dateFilters, personFilter, roomFilter, SWITCHES, toggled } from "./query.js";

/** @typedef {import("./query.js").Filter} Filter */
/** @typedef {import("./query.js").Query} Query */

const OFFERED_MAX = 8;
/** @type {Record<string, string>} */
const ORDERS = { newest: t("Newest first"), oldest: t("Oldest first") };

/** @param {string} label @param {() => unknown[]} items @param {string} [id] */
const menuButton = (label, items, id) => html`<button id=${id} type="button" aria-haspopup="menu"
  @click=${(/** @type {Event} */ event) => showMenu(event.currentTarget, items(), label)}>${label}${icon("down")}</button>`;

/** @param {Query} query @param {(change: Partial<Query>) => void} change */
export const orderButton = (query, change) => menuButton(ORDERS[query.order], () => Object.entries(ORDERS).map(([order, label]) =>
  ({ label, radio: true, checked: order === query.order, run: () => change({ order }) })), "search-order");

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

  const offers = (unfinishedFilter(store, text)?.offers ?? []).map(({ chip, rest }) => {
    const filter = chipFilter(chip);
    return html`<button type="button" @click=${write({ text: rest, filters: isOn(filter) ? filters : [...filters, filter] })}>${icon("plus")}${filter.label}</button>`;
  });
  const chosen = filters.filter(({ term }) => !SWITCHES.some((each) => each.term === term)).map((filter) => html`
    <button class="chosen" type="button" aria-label=${t("Remove the filter: {filter}", { filter: filter.label })}
      @click=${toggle(filter)}>${filter.label}${icon("close")}</button>`);
  const switches = SWITCHES.filter(({ term }) => store.account || term !== MENTIONS).map((filter) => html`
    <button type="button" aria-pressed=${isOn(filter)} @click=${toggle(filter)}>${filter.label}</button>`);
  return html`
    <div class="filters" id="search-offers" role="group" aria-label=${t("Suggested filters")} ?hidden=${!offers.length}>${offers}</div>
    <div class="filters" role="group" aria-label=${t("Filters")}>
      ${menuButton(tc("search filter by author", "From"), people)}${menuButton(tc("search filter by room", "In"), rooms)}
      ${menuButton(t("Date"), dates)}${switches}${chosen}
    </div>`;
}
