// The feature "settings": the pages of one's own and the team's settings that belong to no other feature.

import { slots } from "../slots.js";
import { memberMay } from "../state/member-rights.js";
import { ownGroups } from "../state/team-lists.js";
import { t } from "../text/i18n.js";
import { followTheme } from "./theme.js";

/** @param {import("../app.js").App} app */
export function mountSettings(app) {
  followTheme();
  slots.pages.add({
    name: "profile", title: t("Profile"), icon: "user", place: "own", needsAccount: true, preloads: true,
    load: async (draw) => new (await import("./profile-page.js")).ProfilePage(app, draw),
  }, 10);
  slots.pages.add({
    name: "appearance", title: t("Appearance"), place: "own", group: "preferences",
    load: async (draw) => new (await import("./appearance-page.js")).AppearancePage(app, draw),
  }, 30);

  slots.pages.add({
    name: "team", title: t("Team"), place: "team", group: "team", preloads: true,
    load: async (draw) => new (await import("../pages/team.js")).TeamPage(app, draw),
  }, 10);
  slots.pages.add({
    name: "users", title: t("Users"), place: "team", group: "users",
    load: async (draw) => new (await import("../pages/users.js")).UsersPage(app, draw),
  }, 20);
  slots.pages.add({
    name: "groups", title: t("Groups"), place: "team", group: "users", needsAccount: true,
    load: async (draw) => new (await import("./groups-page.js")).GroupsPage(app, draw),
  }, 22);
  slots.pages.add({
    name: "my-groups", title: t("Groups"), icon: "at", place: "own", isListed: () => app.store.account?.Role === "member" && ownGroups(app.store).length > 0,
    load: async (draw) => new (await import("./groups-page.js")).GroupsPage(app, draw, "my-groups"),
  }, 58);
  slots.pages.add({
    name: "usage", title: /* Translators: Figures about how much the chat is used. */ t("Usage"), place: "team", group: "users",
    load: async (draw) => new (await import("./usage-page.js")).UsagePage(app, draw),
  }, 24);
  slots.pages.add({
    name: "rooms", title: t("Rooms"), place: "team", group: "rooms",
    load: async (draw) => new (await import("./rooms-page.js")).RoomsPage(app, draw),
  }, 30);
  const emojiPage = (/** @type {string} */ name) => ({
    name, title: t("Emoji"), icon: "smile",
    load: async (/** @type {() => void} */ draw) => new (await import("./emoji-page.js")).EmojiPage(app, draw, name),
  });
  slots.pages.add({ ...emojiPage("emoji"), place: "team", group: "features" }, 44);
  slots.pages.add({ ...emojiPage("my-emoji"), place: "own", isListed: () => memberMay(app.store, "Emoji") }, 60);
  slots.pages.add({
    name: "retention", title: /* Translators: The settings for how long messages are kept. */ t("Retention"), place: "team", group: "rooms",
    load: async (draw) => new (await import("./retention-page.js")).RetentionPage(app, draw),
  }, 34);
  slots.pages.add({
    name: "trash", title: t("Deleted rooms"), place: "team", group: "rooms",
    load: async (draw) => new (await import("./trash-page.js")).TrashPage(app, draw),
  }, 32);
  slots.pages.add({
    name: "audit", title: t("Audit log"), icon: "file", place: "team",
    load: async (draw) => new (await import("./audit-page.js")).AuditPage(app, draw),
  }, 100);
}
