// Gives each page of `slots.pages` its element, and tells it when it appears and disappears.

import { navigationView } from "../frame/settings-navigation.js";
import { slots } from "../slots.js";
import { html, render } from "../ui/render.js";
import { addLoginPages, createPage } from "./entries.js";

export function mountPages(app) {
  addLoginPages(app);
  const section = ({ name, title }) =>
    html`<section class="page sheet" id="${name}-page" tabindex="-1" aria-label=${title} hidden></section>`;
  render(slots.pages.items.map(section), app.find("main"));
  for (const entry of slots.pages.items) mountPage(app, entry.name, entry);
}

function mountPage(app, name, entry) {
  const { store } = app;
  const element = app.find(`${name}-page`);
  const draw = () => {
    const focused = element.querySelector(":focus");
    render(html`${store.shown === name && navigationView(store)}<div class="sheet-body">${page.view()}</div>`, element);
    if (focused && !focused.isConnected) element.focus({ preventScroll: true });
  };
  const page = createPage(app, entry, draw);
  let viewer = ""; // who is looking at the page; empty while it is hidden
  store.on("page", () => {
    const before = viewer;
    viewer = store.shown === name ? `${store.account?.ID} ${store.account?.Role}` : "";
    if (viewer !== before && before) page.leave();
    if (viewer !== before && viewer) page.enter();
    if (entry.place && (viewer || before)) draw();
  });
  store.on("member-rights", () => viewer && draw());
  draw();
}
