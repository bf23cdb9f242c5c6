// The entries of `slots.pages` by which people get in, and how an entry becomes a page.

import { mayAdminister } from "../frame/settings-navigation.js";
import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { LazyPage } from "../ui/lazy-page.js";
import { preload } from "../ui/on-demand.js";
import { AccountPage } from "./account.js";

/** @typedef {import("../app.js").App} App */

/** @param {App} app */
export function addLoginPages(app) {
  // In the first load: after a failover, people may have to log in at the other node.
  slots.pages.add({
    name: "account", title: t("Account"), icon: "lock", place: "own", needsAccount: true,
    create: (draw) => new AccountPage(app, draw),
  }, 40);
  slots.pages.add({
    name: "setup", title: /* Translators: The page on which a new team is set up. */ t("Setup"), isLink: true,
    load: async (draw) => new (await import("./entrance.js")).SetupPage(app, draw),
  });
  slots.pages.add({
    name: "invite", title: t("Invitation"), isLink: true,
    load: async (draw) => new (await import("./entrance.js")).InvitePage(app, draw),
  });
  slots.pages.add({
    name: "reset", title: t("Your account"), isLink: true,
    load: async (draw) => new (await import("./reset.js")).ResetPage(app, draw),
  });
}

/** @param {App} app @param {import("../slot-items.js").PageEntry} entry @param {() => void} draw */
export function createPage(app, entry, draw) {
  if ("create" in entry) return entry.create(draw);
  const page = new LazyPage(entry.load, draw);
  if (entry.preloads) preload(app, () => (entry.place !== "team" || mayAdminister(app.store)) && page.load());
  return page;
}
