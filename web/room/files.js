// The header's button for a room's files, and their list, which is loaded when it is first opened.

import { isOutOfReach } from "../frame/rooms.js";
import { t } from "../text/i18n.js";
import { iconButton } from "../ui/controls.js";

/** @param {import("../app.js").App} app */
export function filesButton({ store, beside }) {
  const run = () => (beside.shown === "files" ? beside.close() : beside.open("files"));
  return iconButton({ id: "to-files", sign: "file", label: t("Files in this room"), run, hidden: store.shown !== "room" || isOutOfReach(store, store.room) });
}

/** @type {import("../slot-items.js").SideList} */
export const FILES_LIST = {
  name: "files", title: t("Files"), closeLabel: t("Close files"),
  notLoaded: t("The list of files could not be loaded. Reload the page, and try again."),
  load: async () => (await import("./files-view.js")).FilesView,
};
