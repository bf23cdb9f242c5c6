// A page of the settings whose sections come from several entries of `slots.pages`. Each keeps its own address.

import { headOf, navigationView, shownEntries } from "../frame/settings-navigation.js";
import { t } from "../text/i18n.js";
import { html, render } from "../ui/render.js";

/** @typedef {import("../slot-items.js").PageEntry} Entry */

/** A settings page with a section for each entry of one group. @param {Entry[]} entries */
export const groupView = (entries) => html`
  <section class="page sheet" id="${entries[0].group}-settings" aria-label=${headOf(entries[0]).title} hidden>
    <div class="settings-sections">
      <div></div>
      ${entries.map(({ name, title }) => html`<div id="${name}-page" role="group" tabindex="-1" aria-label=${title} hidden></div>`)}
    </div>
  </section>`;

/** @param {import("../app.js").App} app @param {string} group */
export function mountGroup({ store, find }, group) {
  const sheet = find(`${group}-settings`);
  const sections = /** @type {HTMLElement} */ (sheet.firstElementChild);
  const side = sheet.insertBefore(document.createElement("div"), sections);
  side.className = "settings-side";
  /** @type {string} The section that stays in view while those above it load, until the user acts. */
  let held = "";
  const scroll = () => {
    if (!held) return;
    if (held === shownEntries(store)[0]?.name) sheet.scrollTop = 0;
    else find(`${held}-page`).scrollIntoView();
  };
  const hold = (/** @type {string} */ name) => {
    held = name;
    scroll();
  };
  new ResizeObserver(scroll).observe(sections);
  for (const use of ["wheel", "pointerdown", "keydown", "input"]) sheet.addEventListener(use, () => (held = ""), { passive: true });

  let { shown } = store;
  const draw = () => {
    const entries = shownEntries(store).filter((entry) => entry.group === group);
    const link = (/** @type {Entry} */ { name, title }) => html`<a href="#//${name}" @click=${() => hold(name)}>${title}</a>`;
    render(entries.length > 0 && navigationView(store), side);
    render(entries.length > 1 && html`<nav class="section-links" aria-label=${t("On this page")}>${entries.slice(1).map(link)}</nav>`, sections.firstElementChild);
    if (sheet.hidden || shown !== store.shown) held = entries.length ? store.shown : "";
    ({ shown } = store);
    sheet.hidden = !entries.length;
    scroll();
  };
  // The rights of members decide which pages the navigation lists.
  for (const topic of ["page", "member-rights"]) store.on(topic, draw);
}
