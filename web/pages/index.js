// The pages that are not rooms. A row here gives a page its address (#//NAME), title and element.
//
// A page is a class. `new Page(app, draw)` keeps its state and calls `draw()` after changing it; `view()` returns its
// template. `enter()` and `leave()` are called when it appears and disappears, and both when the account changes.

import { PeoplePage } from "../people/page.js";
import { navigationView } from "../frame/settings-navigation.js";
import { ProfilePage } from "../settings/profile-page.js";
import { lazyPage } from "../ui/lazy-page.js";
import { html, render } from "../ui/render.js";
import { AccountPage } from "./account.js";
import { ClusterPage } from "./cluster.js";
import { InvitePage, SetupPage } from "./entrance.js";
import { TeamPage } from "./team.js";

const loadInbox = async () => (await import("../inbox/page.js")).InboxPage;
const InboxPage = lazyPage(loadInbox);
const ResetPage = lazyPage(async () => (await import("./reset.js")).ResetPage);
const OutcomePage = lazyPage(async () => (await import("../sign-on/outcome-page.js")).OutcomePage);
const NotificationsPage = lazyPage(async () => (await import("../push/settings-page.js")).NotificationsPage);
const PushesPage = lazyPage(async () => (await import("../push/admin-page.js")).PushesPage);
const BotsPage = lazyPage(async () => (await import("../bots/page.js")).BotsPage);
const AppearancePage = lazyPage(async () => (await import("../settings/appearance-page.js")).AppearancePage);
const GroupsPage = lazyPage(async () => (await import("../settings/groups-page.js")).GroupsPage);
const EmojiPage = lazyPage(async () => (await import("../settings/emoji-page.js")).EmojiPage);
const CallsPage = lazyPage(async () => (await import("../calls/page.js")).CallsPage);
const TwoStepPage = lazyPage(async () => (await import("../factors/page.js")).TwoStepPage);
const LoginRulesPage = lazyPage(async () => (await import("../factors/rule-page.js")).LoginRulesPage);
const UsersPage = lazyPage(async () => (await import("./users.js")).UsersPage);
const RetentionPage = lazyPage(async () => (await import("../settings/retention-page.js")).RetentionPage);
const AuditPage = lazyPage(async () => (await import("../settings/audit-page.js")).AuditPage);

// place: the settings whose navigation lists it, with that icon. needsAccount: not for guests.
export const PAGES = new Map([
  ["profile", { title: "Profile", icon: "user", Page: ProfilePage, place: "own", needsAccount: true }],
  ["notifications", { title: "Notifications", icon: "bell", Page: NotificationsPage, place: "own" }],
  ["appearance", { title: "Appearance", icon: "eye", Page: AppearancePage, place: "own" }],
  ["account", { title: "Account", icon: "lock", Page: AccountPage, place: "own", needsAccount: true }],
  ["two-step", { title: "Two-step login", icon: "check", Page: TwoStepPage, place: "own", needsAccount: true }],
  ["setup", { title: "Setup", Page: SetupPage }],
  ["invite", { title: "Invitation", Page: InvitePage }],
  ["reset", { title: "Your account", Page: ResetPage }],
  ["sign-on", { title: "Single sign-on", Page: OutcomePage }],
  ["inbox", { title: "Inbox", Page: InboxPage }],
  ["people", { title: "People", Page: PeoplePage }],
  ["team", { title: "Team", icon: "gear", Page: TeamPage, place: "team" }],
  ["users", { title: "Users", icon: "users", Page: UsersPage, place: "team" }],
  ["login-rules", { title: "Login rules", icon: "lock", Page: LoginRulesPage, place: "team", needsAccount: true }],
  ["groups", { title: "Groups", icon: "at", Page: GroupsPage, place: "team", needsAccount: true }],
  ["bots", { title: "Bots", icon: "bot", Page: BotsPage, place: "team", needsAccount: true }],
  ["emoji", { title: "Emoji", icon: "smile", Page: EmojiPage, place: "team" }],
  ["calls", { title: "Calls", icon: "video", Page: CallsPage, place: "team" }],
  ["retention", { title: "Retention", icon: "archive", Page: RetentionPage, place: "team" }],
  ["pushes", { title: "Push services", icon: "bell", Page: PushesPage, place: "team", needsAccount: true }],
  ["audit", { title: "Audit log", icon: "file", Page: AuditPage, place: "team" }],
  ["cluster", { title: "Cluster", icon: "server", Page: ClusterPage, place: "team" }],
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
    render(html`${store.shown === name && navigationView(store, PAGES)}<div class="sheet-body">${page.view()}</div>`, element);
    if (focused && !focused.isConnected) element.focus({ preventScroll: true });
  };
  const page = new Page(app, draw);
  let viewer = ""; // who is looking at the page; empty while it is hidden
  store.on("page", () => {
    const before = viewer;
    viewer = store.shown === name ? `${store.account?.ID} ${store.account?.Role}` : "";
    if (viewer !== before && before) page.leave();
    if (viewer !== before && viewer) page.enter();
    if (PAGES.get(name).place && (viewer || before)) draw();
  });
  draw();
}
