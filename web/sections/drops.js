// What it does to drop a room or a section on a section of the sidebar.

import { roomOf } from "../frame/rooms.js";

/**
 * Returns null if this link or heading cannot be dragged.
 * @param {import("../app.js").App} app @param {import("./list.js").Sections} sections @param {import("./moves.js").Moves} moves
 * @param {HTMLElement} grip @returns {import("../slot-items.js").SidebarDrag | null}
 */
export function dragOf({ store }, sections, moves, grip) {
  const placeOf = (/** @type {string | undefined} */ id) => sections.all.findIndex(({ ID }) => id === `own-${ID}`);
  const from = /** @type {HTMLElement} */ (grip.closest("[data-section]")).dataset.section;
  const room = grip.closest("li")?.dataset.room;

  if (room) {
    if (!store.account || !roomOf(store, room).joined) return null;
    return (section) => {
      const to = section.dataset.section;
      const [own, usual] = [sections.all[placeOf(to)], roomOf(store, room).direct ? "direct" : "rooms"];
      if (to === from || !(own || to === usual || to === "starred")) return null;
      const move = to === "starred" ? { section: moves.sectionOf(room), starred: true } : { section: own?.Name ?? "" };
      return { section, where: "into", run: () => moves.moveRooms([{ room, ...move }]) };
    };
  }

  if (placeOf(from) < 0) return null;
  return (section) => {
    // The sections that everybody has keep their places: "Rooms" below one's own, and the others above them.
    const { section: id } = section.dataset;
    const [at, to] = [placeOf(from), id === "rooms" ? sections.all.length - 1 : Math.max(0, placeOf(id))];
    const target = /** @type {HTMLElement | null | undefined} */ (section.parentElement?.querySelector(`[data-section="own-${sections.all[to]?.ID}"]`));
    if (at < 0 || at === to || !target) return null;
    const { ID } = sections.all[at];
    return { section: target, where: to < at ? "before" : "after", run: () => moves.moveSection(ID, placeOf(target.dataset.section)) };
  };
}
