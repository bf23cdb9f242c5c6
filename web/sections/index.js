// The feature "sections": an account's own sections of the sidebar.

import { roomOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { onDemand } from "../ui/on-demand.js";
import { Sections } from "./list.js";

/** @param {import("../app.js").App} app */
export function mountSections(app) {
  const { store } = app;
  const sections = new Sections(app);
  const use = onDemand(app, async () => (await import("./editing.js")).buildEditing(app, sections), { preloads: true });

  slots.deviceParts.add({ name: "sections", save: () => sections.toStored(), restore: (stored) => sections.restore(stored) });
  slots.sidebarSections.add(() => sections.all.map((section) => ({
    id: `own-${section.ID}`,
    title: section.Name,
    rooms: section.Rooms,
    isCollapsed: sections.isCollapsed(section),
    toggle: () => sections.toggle(section).catch((problem) => app.notice(errorText(problem))),
    buttons: iconButton(/** @type {any} */ ({
      sign: "more", label: t("Options for the section {section}", { section: section.Name }), opens: "menu",
      run: (/** @type {Event} */ { currentTarget }) => use((editing) => editing.showOptions(currentTarget, section)),
    })),
  })));
  slots.roomActions.add((room) => [
    store.account && roomOf(store, room).joined && { label: t("Move to section"), icon: "list", place: "top", run: () => use((editing) => editing.showMove(room)) },
  ], 10);
}
