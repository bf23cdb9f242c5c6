// Gives each page of `slots.pages` its element, and tells it when it appears and disappears.

import { navigationView, shownEntries } from "../frame/settings-navigation.js";
import { slots } from "../slots.js";
import { html, render } from "../ui/render.js";
import { addLoginPages, createPage } from "./entries.js";
import { groupView, mountGroup } from "./groups.js";

export function mountPages(app) {
  addLoginPages(app);
  const entries = slots.pages.items;
  const groups = [...new Set(entries.flatMap(({ group }) => group ?? []))];
  const section = ({ name, title, group }) =>
    !group && html`<section class="page sheet" id="${name}-page" tabindex="-1" aria-label=${title} hidden></section>`;
  render([entries.map(section), groups.map((name) => groupView(entries.filter(({ group }) => group === name)))], app.find("main"));
  for (const entry of entries) mountPage(app, entry.name, entry);
  for (const group of groups) mountGroup(app, group);
}

function mountPage(app, name, entry) {
  const { store } = app;
  const element = app.find(`${name}-page`);
  const draw = () => {
    const focused = element.querySelector(":focus");
    render(html`${store.shown === name && !entry.group && navigationView(store)}<div class="sheet-body">${page.view()}</div>`, element);
    if (focused && !focused.isConnected) element.focus({ preventScroll: true });
  };
  const page = createPage(app, entry, draw);
  let viewer = ""; // who is looking at the page; empty while it is hidden
  store.on("page", () => {
    const before = viewer;
    viewer = shownEntries(store).includes(entry) ? `${store.account?.ID} ${store.account?.Role}` : "";
    if (viewer !== before && before) page.leave();
    if (viewer !== before && viewer) page.enter();
    if (entry.place && (viewer || before)) draw();
    element.hidden = !viewer;
  });
  store.on("member-rights", () => viewer && draw());
  draw();
}
