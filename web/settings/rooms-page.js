// For administrators: the table of all rooms, private ones too. It shows nothing that was said in them.

import { FormDialog } from "../dialogs/form-dialog.js";
import { shownName } from "../state/people.js";
import { addedText } from "../team/user-dialogs.js";
import { listText, sentences, t, tc, tn } from "../text/i18n.js";
import { numberText } from "../text/units.js";
import { refusalView } from "../ui/controls.js";
import { permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { dayView, isOlder, selectedNames, Table } from "../ui/table.js";

/** @typedef {import("../protocol.js").TeamRoom} Room */

const QUIET_DAYS = 90;
const OWNERS_SHOWN = 2;

const titleOf = (/** @type {Room} */ { Name, Title }) => Title ?? Name;

/** @param {Room} room */
const nameView = ({ Name, Title, Private, Archived, Announcements }) => html`<bdi>${Title ?? Name}</bdi>
  ${Archived && html` <span class="tag">${tc("room", "Archived")}</span>`}
  <small>${[Title && html`<bdi>${Name}</bdi>`, Private && tc("kind of room", "Private"), Announcements && t("Announcements")]
    .filter(Boolean).map((fact, at) => [at > 0 && " · ", fact])}</small>`;

/** @param {Room} room */
function ownersText({ Owners }) {
  const names = Owners.slice(0, OWNERS_SHOWN).map(shownName);
  const others = Owners.length - names.length;
  return listText(others ? [...names, `+${numberText(others)}`] : names, { type: "unit", style: "short" });
}

export class RoomsPage {
  #app;
  /** @type {Table<Room>} */
  #table;
  /** @type {Room} The one whose title is edited. */
  #edited = /** @type {Room} */ ({});
  #titleDialog;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    const { chat, store } = (this.#app = app);
    const table = (this.#table = new Table(chat, draw, {
      id: "team-rooms",
      label: t("Rooms"),
      searchLabel: t("Find a room"),
      path: "team/rooms",
      firstCellOf: (room) => room.Name,
      load: () => chat.teamRooms(),
      keyOf: (room) => room.Name,
      nameOf: titleOf,
      textsOf: (room) => [room.Name, room.Title, ...room.Owners],
      columns: [
        { title: t("Name"), value: titleOf, view: nameView, picture: (room) => icon(room.Private ? "lock" : "hash") },
        { title: t("Owners"), value: ownersText, view: (room) => html`<span class="owners">${ownersText(room)}</span>` },
        { title: t("People"), value: (room) => room.People, view: (room) => numberText(room.People), isFigure: true },
        { title: t("Messages"), value: (room) => room.Messages, view: (room) => numberText(room.Messages), isFigure: true },
        { title: t("Last active"), value: (room) => room.LastActiveOn ?? "", view: (room) => dayView(room.LastActiveOn), isFigure: true },
      ],
      filters: [
        [t("All rooms"), () => true],
        [tc("kind of room", "Public"), (room) => !room.Private],
        [tc("kind of room", "Private"), (room) => room.Private],
        [t("Without an owner"), (room) => !room.Owners.length && !room.Archived],
        [tn("Quiet for {count} day", "Quiet for {count} days", QUIET_DAYS), (room) => !room.Archived && isOlder(room.LastActiveOn, QUIET_DAYS)],
        [tc("room", "Archived"), (room) => room.Archived],
      ],
      countText: (count) => tn("{count} room", "{count} rooms", count),
      noneText: () => t("No room matches."),
      menu: (room) => this.#menu(room),
      actions: (rooms) => this.#actions(rooms),
    }));
    this.#titleDialog = new FormDialog({
      name: "team-room-title",
      title: () => t("Title of {room}", { room: this.#edited.Name }),
      yes: t("Save"),
      fields: (/** @type {import("../ui/form.js").Form} */ form) =>
        form.field({ name: "text", label: t("What is this room called?"), optional: true, maxlength: 80, codes: /^title_/ }),
      send: (/** @type {{ text: string }} */ { text }) => chat.setRoomSettings(this.#edited.Name, { Title: text.trim() }),
      done: () => table.form.run(() => table.load(), t("Saved.")),
      failed: (/** @type {unknown} */ problem) => table.form.fail(problem),
    });
    store.on("trash", () => store.shows("rooms") && !table.form.busy && table.load());
    const isOfPeople = (/** @type {any} */ { id }) => ["members-dialog", "joined-dialog"].includes(id);
    document.addEventListener("close", ({ target }) => isOfPeople(target) && store.shows("rooms") && table.load(), true);
  }

  enter() {
    return this.#table.load();
  }

  leave() {
    this.#titleDialog.discard();
    this.#table.reset();
  }

  /** @param {Room} room */
  #menu(room) {
    const editTitle = () => {
      this.#edited = room;
      this.#titleDialog.show();
      /** @type {HTMLInputElement} */ (this.#app.find("team-room-title-text")).value = room.Title ?? "";
    };
    return [
      (!room.Private || this.#app.store.rooms.has(room.Name)) && { label: t("Open room"), href: permalink(room.Name) },
      { label: t("Edit title"), run: editTitle },
      room.Private
        ? { label: t("Members"), run: () => this.#app.manageMembers(room.Name) }
        : { label: t("People in this room"), run: () => this.#app.showJoined(room.Name) },
      !room.Archived && { label: t("Add everybody"), run: () => this.#addEverybody(room) },
      // The dialog offers the rooms that this person sees, and nobody merges a private room from outside.
      !room.Archived && this.#app.store.rooms.has(room.Name) && {
        label: t("Merge into…"),
        run: () => this.#table.form.run(async () => (await import("../dialogs/merge.js")).showMerge(this.#app, room.Name)),
      },
      ...this.#actions([room]),
    ];
  }

  /** @param {Room[]} rooms */
  #actions(rooms) {
    const [archived, open] = [true, false].map((isArchived) => rooms.filter((room) => room.Archived === isArchived));
    return [
      open.length > 0 && { label: tc("verb", "Archive"), run: () => this.#archive(open) },
      archived.length > 0 && { label: t("Unarchive"), run: () => this.#unarchive(archived) },
      { label: t("Delete"), danger: true, run: () => this.#delete(rooms) },
    ];
  }

  /** @param {Room} room */
  async #addEverybody(room) {
    const explain = sentences(
      t("This adds all members and administrators, also those who have left the room, but no external people or bots."),
      room.Private && t("They can then read all its messages. A private room shows who added them."),
    );
    const question = t("Add everybody to {room}?", { room: titleOf(room) });
    if (!(await this.#app.ask(question, { explain, yes: t("Add everybody"), danger: room.Private }))) return;
    let added = 0;
    const add = async () => {
      added = (await this.#app.chat.addPeople(room.Name, { everybody: true })).Added;
      await this.#table.load();
    };
    if (await this.#table.form.run(add)) this.#table.form.setStatus(addedText(added));
  }

  /** @param {Room[]} rooms */
  async #archive(rooms) {
    const count = rooms.length;
    const question = count > 1 ? tn("Archive {count} room?", "Archive {count} rooms?", count) : t("Archive {room}?", { room: titleOf(rooms[0]) });
    const explain = t("Nobody can write in an archived room, and it leaves everyone's sidebar. Its messages can still be read and found.");
    if (!(await this.#app.ask(question, { explain, yes: tc("verb", "Archive"), more: namesView(rooms) }))) return;
    const done = tn("{count} room was archived.", "{count} rooms were archived.", count);
    await this.#table.changeEach(rooms, (room) => this.#app.chat.setRoomSettings(room.Name, { Archived: true }), done);
  }

  /** @param {Room[]} rooms */
  #unarchive(rooms) {
    const done = tn("{count} room is open again.", "{count} rooms are open again.", rooms.length);
    return this.#table.changeEach(rooms, (room) => this.#app.chat.setRoomSettings(room.Name, { Archived: false }), done);
  }

  /** @param {Room[]} rooms */
  async #delete(rooms) {
    const [count, messages] = [rooms.length, rooms.reduce((sum, room) => sum + room.Messages, 0)];
    const question = count > 1 ? tn("Delete {count} room?", "Delete {count} rooms?", count) : t("Delete {room}?", { room: titleOf(rooms[0]) });
    const explain = sentences(
      tn("This deletes {count} message for everyone.", "This deletes {count} messages for everyone.", messages),
      t("A deleted room is kept for seven days."),
    );
    if (!(await this.#app.ask(question, { explain, yes: t("Delete"), danger: true, more: namesView(rooms) }))) return;
    await this.#table.changeEach(rooms, (room) => this.#app.chat.trashRoom(room.Name), tn("{count} room was deleted.", "{count} rooms were deleted.", count));
    this.#app.store.changed("trash");
  }

  view() {
    return this.#table.isRefused ? refusalView("rooms", this.#table.problem) : this.#table.view(null);
  }
}

/** @param {Room[]} rooms */
const namesView = (rooms) => rooms.length > 1 && selectedNames(rooms.map(titleOf));
