// The feature "members": the team's switches for what members may do, a member's own invite links, and /invite.

import { slots } from "../slots.js";
import { memberMay } from "../state/member-rights.js";
import { t } from "../text/i18n.js";
import { onDemand } from "../ui/on-demand.js";

/** @param {import("../app.js").App} app */
export function mountMembers(app) {
  const { store, chat } = app;
  let switches = { Invites: false, Emoji: false };
  const takeOwnRooms = (/** @type {readonly string[]} */ names) => {
    if (names.length === store.ownRooms.size && names.every((name) => store.ownRooms.has(name))) return;
    store.ownRooms = new Set(names);
    for (const topic of ["rooms", "rows"]) store.changed(topic);
  };
  store.on("account", () => store.account || takeOwnRooms([]));
  chat.onFrame("rights", "MemberRights", ({ MemberRights, OwnRooms = [] }) => {
    takeOwnRooms(OwnRooms);
    if (JSON.stringify(switches) === JSON.stringify(MemberRights)) return;
    switches = MemberRights;
    store.changed("member-rights");
    store.changed("rows"); // An empty room offers to invite people.
  });
  const useInvite = onDemand(app, () => import("./invite-command.js"));
  slots.slashCommands.add({
    name: "/invite", icon: "users", note: t("Add people"), run: (text, done, { room }) => useInvite(({ invite }) => invite(app, text, done, room)),
  });
  slots.memberRights.add((right) => switches[right]);
  slots.pages.add({
    name: "permissions", title: t("Permissions"), place: "team", group: "team",
    load: async (draw) => new (await import("./page.js")).PermissionsPage(app, draw),
  }, 12);
  slots.pages.add({
    name: "my-invites", title: t("Invite links"), icon: "link", place: "own", isListed: () => memberMay(store, "Invites"),
    load: async (draw) => new (await import("./invites-page.js")).OwnInvitesPage(app, draw),
  }, 70);
}
