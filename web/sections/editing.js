// The menus and the dialog that create, fill, sort, rename and remove sections.

import { FormDialog } from "../dialogs/form-dialog.js";
import { roomOf, titleOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { t, tc } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { showMenu } from "../ui/menu.js";
import { RoomChoice } from "./choosing.js";
import { dragOf } from "./drops.js";
import { Moves } from "./moves.js";

/** @typedef {import("../protocol.js").Section} Section */

const NAME = {
  name: "name",
  label: tc("of a room, group or other thing", "Name"),
  hint: t("Only you see your sections, on all your devices."),
  maxlength: 60,
  codes: /^section_(invalid|exists)/,
};

/** @param {import("../app.js").App} app @param {import("./list.js").Sections} sections */
export function buildEditing(app, sections) {
  const { store, chat, notice, find, ask } = app;
  const moves = new Moves(app, sections);
  const choice = new RoomChoice(app, sections, moves);
  slots.sidebarDrags.add((grip) => dragOf(app, sections, moves, grip));
  const failed = (/** @type {unknown} */ problem) => notice(errorText(problem));
  const refresh = () => sections.refresh();
  /** @type {{ title: string, yes: string, room?: string, send(name: string): unknown } | undefined} */
  let task;
  const dialog = new FormDialog({
    name: "section-form",
    title: () => task?.title,
    yes: () => task?.yes,
    fields: (/** @type {import("../ui/form.js").Form} */ form) => form.field(NAME),
    send: (/** @type {{ name: string }} */ { name }) => task?.send(name),
    done: () => {
      notice("");
      // The stream may have replaced the row to which the dialog returns the focus.
      const hasLostFocus = !document.activeElement?.matches(":not(body, dialog *)");
      if (task?.room && hasLostFocus) find("rooms").querySelector(`[data-room="${CSS.escape(task.room)}"]`)?.querySelector("a")?.focus();
    },
    failed,
  });
  store.on("account", () => store.account || dialog.discard());
  const askName = (/** @type {typeof task} */ given, name = "") => {
    task = given;
    dialog.show();
    Object.assign(/** @type {HTMLInputElement} */ (find("section-form-name")), { value: name }).select();
  };

  /** Asks into which section a room should move. @param {string} room */
  function showMove(room) {
    const { starred, direct } = roomOf(store, room);
    // With its star, the room would stay in "Starred".
    const moveToNew = (/** @type {string} */ Section) => chat.setMyRoom(room, { Section, ...(starred && { Starred: false }) }).then(refresh);
    const create = () => askName({ title: t("New section"), yes: t("Create"), room, send: moveToNew });
    if (!sections.all.length) return create();
    const current = sections.all.find(({ Rooms }) => Rooms.includes(room))?.Name ?? "";
    const item = (/** @type {string} */ name, label = name) =>
      ({ label, radio: true, checked: name === current && !starred, run: () => moves.moveRooms([{ room, section: name }]) });
    return showMenu(document.activeElement, [
      // Translators: above a list of sidebar sections
      { heading: t("Move {room} to", { room: titleOf(store, room) }) },
      ...sections.all.map(({ Name }) => item(Name)),
      item("", direct ? t("Direct messages") : t("Rooms")),
      "-",
      { label: t("New section"), icon: "plus", run: create },
    ], t("Move to section"));
  }

  /** Shows a section's menu. @param {EventTarget | null} opener @param {Section} section */
  function showOptions(opener, { ID: id, Name, Rooms }) {
    const rename = () => askName({ title: t("Rename section"), yes: t("Save"), send: (name) => chat.changeSection({ id, name }).then(refresh) }, Name);
    const remove = async () => {
      const explain = t("You stay in its rooms, and they return to their usual place in the sidebar.");
      if (Rooms.length && !(await ask(t("Remove the section {section}?", { section: Name }), { explain, yes: t("Remove"), danger: true }))) return;
      find("section-rooms").querySelector("button")?.focus({ preventScroll: true });
      await chat.deleteSection(id).then(refresh).catch(failed);
    };
    const at = sections.all.findIndex(({ ID }) => ID === id);
    showMenu(opener, [
      { heading: Name },
      { label: t("Choose rooms"), icon: "list", run: () => choice.show(id) },
      at > 0 && { label: t("Move up"), icon: "up", run: () => moves.moveSection(id, at - 1) },
      at < sections.all.length - 1 && { label: t("Move down"), icon: "down", run: () => moves.moveSection(id, at + 1) },
      { label: t("Rename"), icon: "edit", run: rename },
      { label: t("Remove section"), icon: "trash", danger: true, run: remove },
    ]);
  }

  return { showMove, showOptions };
}
