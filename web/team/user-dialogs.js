// The dialogs of the table of users: a person's name and mail address, and adding the selected people to a room.

import { FormDialog } from "../dialogs/form-dialog.js";
import { sentences, t, tc, tn } from "../text/i18n.js";
import { byName, cleanName } from "../text/names.js";
import { html } from "../ui/render.js";
import { selectedNames } from "../ui/table.js";

/** @typedef {import("../protocol.js").Answers["GET"]["users"][number]} User */
/** @typedef {import("../protocol.js").TeamRoom} Room */
/** @typedef {import("../ui/form.js").Form} Form */
/** @typedef {{ id: string, invalid: boolean, noteID: string }} Control */
/** @typedef {{ done(text: string, isBad?: boolean): void, failed(problem: unknown): void }} Host */

const MAILED = {
  confirmation: t("A link that confirms the address is on its way."),
  "personal link": t("Their personal link is on its way to the new address."),
  "not yet": t("No mail was sent, because they have not been invited yet."),
  failed: t("The address could not be mailed a link."),
};

/** @param {number} count */
export const addedText = (count) => (count ? tn("{count} person was added.", "{count} people were added.", count) : t("They are all in the room already."));

export class EditUser {
  /** @type {User} */
  #user = /** @type {User} */ ({});
  #dialog;

  /** @param {import("../app.js").Chat} chat @param {Host} host */
  constructor(chat, { done, failed }) {
    const field = (/** @type {Form} */ form, /** @type {{ name: string, label: string, hint: string, codes: RegExp }} */ about, most = 0, value = "") =>
      form.labelled(about, (/** @type {Control} */ { id, invalid, noteID }) => html`<input id=${id} name=${about.name} maxlength=${most} dir="auto"
        autocomplete="off" spellcheck="false" aria-invalid=${invalid} aria-describedby=${noteID} .value=${value} />`);
    // Only what was edited is sent, so the audit log names only that, and an unchanged address gets no mail.
    const edited = (/** @type {string} */ text, old = "") => (text === old ? undefined : cleanName(text));
    this.#dialog = new FormDialog({
      name: "edit-user",
      title: () => t("Profile of {user}", { user: this.#user.User }),
      yes: t("Save"),
      fields: (/** @type {Form} */ form) => [
        field(form, { name: "name", label: t("Display name"), hint: "", codes: /^display_name/ }, 80, this.#user.DisplayName),
        field(form, { name: "role", label: tc("job", "Title"), hint: "", codes: /^title_/ }, 100, this.#user.Title),
        field(form, { name: "email", label: t("E-mail address"), hint: t("They can log in with it. It gets mail once they have confirmed it."), codes: /^email_/ }, 254, this.#user.Email),
      ],
      send: async (/** @type {Record<string, string>} */ { name, role, email }) => {
        const { User: user, DisplayName, Title, Email } = this.#user;
        const change = { displayName: edited(name, DisplayName), title: edited(role, Title), email: edited(email, Email) };
        return Object.values(change).some((value) => value !== undefined) ? chat.setProfile({ user, ...change }) : {};
      },
      done: (/** @type {object} */ _, /** @type {{ Mailed?: keyof typeof MAILED }} */ { Mailed }) =>
        done(sentences(t("Saved."), Mailed && MAILED[Mailed]), Mailed === "failed"),
      failed,
    });
  }

  /** @param {User} user */
  show(user) {
    this.#user = user;
    this.#dialog.show();
  }

  discard() {
    this.#dialog.discard();
  }
}

export class AddToRoom {
  /** @type {string[]} */
  #users = [];
  /** @type {Room[]} */
  #rooms = [];
  #chat;
  #dialog;

  /** @param {import("../app.js").Chat} chat @param {Host} host */
  constructor(chat, { done, failed }) {
    this.#chat = chat;
    const group = (/** @type {string} */ label, /** @type {Room[]} */ rooms) => rooms.length > 0 && html`<optgroup label=${label}>
      ${rooms.map(({ Name, Title }) => html`<option value=${Name}>${Title ? `${Title} (${Name})` : Name}</option>`)}</optgroup>`;
    const about = { name: "room", label: t("Room"), hint: t("They can then read all its messages. A private room shows who added them."), codes: /^room_/ };
    this.#dialog = new FormDialog({
      name: "add-to-room",
      title: () => tn("Add {count} person to a room", "Add {count} people to a room", this.#users.length),
      yes: t("Add"),
      fields: (/** @type {Form} */ form) => [selectedNames(this.#users), form.labelled(about, (/** @type {Control} */ { id, invalid, noteID }) => html`
        <select id=${id} name="room" autofocus aria-invalid=${invalid} aria-describedby=${noteID}>
          <option value="">${t("Choose a room")}</option>
          ${group(tc("kind of room", "Public"), this.#rooms.filter((room) => !room.Private))}
          ${group(tc("kind of room", "Private"), this.#rooms.filter((room) => room.Private))}
        </select>`)],
      check: /** @type {any} */ ((/** @type {{ room: string }} */ { room }) => !room && { room: t("Choose a room.") }),
      send: (/** @type {{ room: string }} */ { room }) => chat.addPeople(room, { users: this.#users }),
      done: (/** @type {object} */ _, /** @type {{ Added: number }} */ { Added }) => done(addedText(Added)),
      failed,
    });
  }

  /** Loads the rooms first. @param {string[]} users @param {() => boolean} isCurrent */
  async show(users, isCurrent) {
    const rooms = (await this.#chat.teamRooms()).filter((room) => !room.Archived);
    if (!isCurrent()) return;
    [this.#users, this.#rooms] = [users, rooms.sort((a, b) => byName(a.Title ?? a.Name, b.Title ?? b.Name))];
    this.#dialog.show();
  }

  discard() {
    this.#dialog.discard();
  }
}
