// The ways into the dialogs of dialogs.js and a room's menu, which are no part of the first load.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { onDemand } from "../ui/on-demand.js";

/** @param {import("../app.js").App} app */
export function mountLazyDialogs(app) {
  const use = onDemand(app, async () => (await import("./dialogs.js")).buildDialogs(app), { preloads: true });
  app.browseRooms = () => use((dialogs) => dialogs.browseRooms());
  app.createRoom = (name) => use((dialogs) => dialogs.createRoom(name));
  app.editTitle = (room) => use((dialogs) => dialogs.editTitle(room));
  app.editTopic = (room) => use((dialogs) => dialogs.editTopic(room));
  app.invite = (options) => use((dialogs) => dialogs.invite(options));
  app.jumpToDate = (room) => use((dialogs) => dialogs.jumpToDate(room));
  app.manageMembers = (room) => use((dialogs) => dialogs.manageMembers(room));
  app.newDirect = () => use((dialogs) => dialogs.newDirect());
  app.openDirect = (users) => use((dialogs) => dialogs.openDirect(users));
  app.showJoined = (room) => use((dialogs) => dialogs.showJoined(room));
  app.showMembers = () => use((dialogs) => dialogs.showMembers());
  app.showSettings = () => use((dialogs) => dialogs.showSettings());
  const useMenu = onDemand(app, () => import("./menus.js"), { preloads: true });
  app.showRoomMenu = (opener, room) => useMenu((menus) => menus.showRoomMenu(app, opener, room));

  slots.roomActions.add((room) => [{ label: t("Jump to date"), icon: "calendar", run: () => app.jumpToDate(room) }], 30);

  const useTranscripts = onDemand(app, async () => (await import("../dialogs/transcript.js")).mountTranscripts(app));
  slots.roomActions.add((room) => [
    app.store.account && { label: t("Download messages"), icon: "download", run: () => useTranscripts((download) => download.ofRoom(room)) },
  ], 90);
  slots.messageActions.add((room, { ID, Replies }) => [
    app.store.account && Replies && { label: t("Download thread"), icon: "download", run: () => useTranscripts((download) => download.ofThread(room, ID)) },
  ], 90);
}
