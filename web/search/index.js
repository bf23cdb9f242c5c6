// The feature "search": a page for all results of a search, and the way back to it from one of them.

import { showPage } from "../frame/parts.js";
import { slots } from "../slots.js";
import { keepThroughReload } from "../state/reload.js";
import { t, tc } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

/**
 * @typedef {object} Handover What the page shares with the rest of the feature.
 * @property {import("../slot-items.js").Search | null} search The search that the page runs when it opens.
 * @property {string} room The room of the result that was opened, until the user goes elsewhere.
 * @property {number} openedID That result, or 0.
 * @property {number} count How many results there were when it was opened.
 */

/** @param {import("../app.js").App} app */
export function mountSearch(app) {
  const { store } = app;
  /** @type {Handover} */
  const handover = keepThroughReload(store, "search", () => handover) ?? { search: null, room: "", openedID: 0, count: 0 };
  slots.pages.add({
    name: "search", title: tc("noun", "Search"), preloads: true,
    load: async (draw) => new (await import("./page.js")).SearchPage(app, draw, handover),
  });
  slots.searchPages.add((search) => {
    handover.search = search;
    showPage(store, "search");
  });
  store.on("room", () => store.room === handover.room || (handover.room = ""));
  store.on("owner", () => Object.assign(handover, { room: "", openedID: 0 }));
  slots.headerButtons.add(({ hidden }) => !hidden && handover.room && html`
    <button id="to-results" type="button" aria-label=${t("Back to the results")} title=${t("Back to the results")}
      @click=${() => showPage(store, "search")}>${icon("previous")}${t("Results")}</button>`, 0);
}
