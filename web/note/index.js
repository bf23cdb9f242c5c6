// The feature "note": a room's note above its pinned messages, and the header's button for it.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { iconButton } from "../ui/controls.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { loader, preload } from "../ui/on-demand.js";

/** @param {import("../app.js").App} app */
export function mountNote(app) {
  const { store, chat } = app;
  const load = loader(() => import("./view.js"));
  preload(app, load);
  // Once a connection has told a version, it tells all later ones, so a slower room list must not replace it.
  chat.onFrame("conversation", "NoteVersion", ({ RoomName, NoteVersion }) => {
    Object.assign(store.rooms.get(RoomName) ?? {}, { noteVersion: NoteVersion, isNoteLive: true });
    store.changed("note", RoomName);
    store.changed("header");
  });
  chat.on("hello", () => store.rooms.forEach((room) => (room.isNoteLive = false)));

  const run = () => (app.beside.shown === "pins" ? app.beside.close() : app.beside.open("pins"));
  slots.headerButtons.add(({ hidden }) =>
    iconButton({ id: "to-note", sign: "note", label: t("Room note"), run, hidden: hidden || !store.rooms.get(store.room)?.noteVersion }), 85);
  slots.pinsHeads.add(async (parent, closed) => {
    const loaded = await load();
    if (closed.aborted) return;
    if (loaded) loaded.showNote(parent, app, closed);
    else parent.append(notLoadedText());
  });
}
