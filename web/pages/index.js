// The pages that are not rooms. A row here gives a page its address (#//NAME), title, menu entry and element.
//
// A page is a class. `new Page(app, draw)` keeps its state and calls `draw()` after changing it; `view()` returns its
// template. `enter()` and `leave()` are called when it appears and disappears, and both when the account changes.

import { PeoplePage } from "../people/page.js";
import { lazyPage } from "../ui/lazy-page.js";
import { html, render } from "../ui/render.js";
import { AccountPage } from "./account.js";
import { ClusterPage } from "./cluster.js";
import { InvitePage, SetupPage } from "./entrance.js";
import { TeamPage } from "./team.js";
import { UsersPage } from "./users.js";

const loadInbox = async () => (await import("../inbox/page.js")).InboxPage;
const InboxPage = lazyPage(loadInbox);
const ResetPage = lazyPage(async () => (await import("../sign-on/reset-page.js")).ResetPage);
const OutcomePage = lazyPage(async () => (await import("../sign-on/outcome-page.js")).OutcomePage);
const NotificationsPage = lazyPage(async () => (await import("../push/settings-page.js")).NotificationsPage);
const PushesPage = lazyPage(async () => (await import("../push/admin-page.js")).PushesPage);
const BotsPage = lazyPage(async () => (await import("../bots/page.js")).BotsPage);

// icon: of the menu entry, a gear by default. admin: the entry is for administrators. unlisted: there is no entry.
// own: the entry is for accounts.
export const PAGES = new Map([
  ["account", { title: "Account", icon: "user", Page: AccountPage }],
  ["notifications", { title: "Devices and quiet hours", icon: "moon", Page: NotificationsPage, own: true }],
  ["setup", { title: "Setup", Page: SetupPage, unlisted: true }],
  ["invite", { title: "Invitation", Page: InvitePage, unlisted: true }],
  ["reset", { title: "Your account", Page: ResetPage, unlisted: true }],
  ["sign-on", { title: "Single sign-on", Page: OutcomePage, unlisted: true }],
  ["inbox", { title: "Inbox", Page: InboxPage, unlisted: true }],
  ["people", { title: "People", Page: PeoplePage, unlisted: true }],
  ["team", { title: "Team", Page: TeamPage, admin: true }],
  ["users", { title: "Users", icon: "users", Page: UsersPage, admin: true }],
  ["bots", { title: "Bots", icon: "bot", Page: BotsPage, admin: true, own: true }],
  ["pushes", { title: "Pushes", icon: "bell", Page: PushesPage, admin: true, own: true }],
  ["cluster", { title: "Cluster", icon: "server", Page: ClusterPage, admin: true }],
]);

export function mountPages(app) {
  const section = ([name, { title }]) =>
    html`<section class="page sheet" id="${name}-page" tabindex="-1" aria-label=${title} hidden></section>`;
  render([...PAGES].map(section), app.find("main"));
  for (const [name, { Page }] of PAGES) mountPage(app, name, Page);
  // Only the page's own node has this code, and it may have failed by the time of the click.
  app.store.on("inbox", () => app.store.inboxCount && !app.store.other && loadInbox().catch(() => {}));
}

function mountPage(app, name, Page) {
  const { store } = app;
  const element = app.find(`${name}-page`);
  const draw = () => {
    const focused = element.querySelector(":focus");
    render(html`<div class="sheet-body">${page.view()}</div>`, element);
    if (focused && !focused.isConnected) element.focus({ preventScroll: true });
  };
  const page = new Page(app, draw);
  let viewer = ""; // who is looking at the page; empty while it is hidden
  store.on("page", () => {
    const before = viewer;
    viewer = store.shown === name ? `${store.account?.ID} ${store.account?.Role}` : "";
    if (viewer === before) return;
    if (before) page.leave();
    if (viewer) page.enter();
  });
  draw();
}
