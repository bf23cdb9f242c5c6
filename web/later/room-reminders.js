// The dialog that lists a room's reminders. Whoever may post in the room can add one, and stop any.

import { Dialog } from "../dialogs/dialog.js";
import { titleOf } from "../frame/rooms.js";
import { postRefusal } from "../state/room-settings.js";
import { excerpt } from "../text/excerpt.js";
import { t, tx } from "../text/i18n.js";
import { whenText } from "../text/when-text.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { nameView } from "../ui/person-name.js";
import { html, keyed } from "../ui/render.js";
import { repeatText } from "./repeat-text.js";
import { remindRoom } from "./scheduling.js";

/** @typedef {import("../protocol.js").RoomReminder} Reminder */

export class RoomReminders {
  #app;
  #room = "";
  /** @type {Reminder[] | null} */
  #items = null;
  #turn = 0;
  /** @type {Dialog} */
  #dialog = new Dialog({ name: "reminders", aboutID: "reminders-about", view: () => this.#view() });
  #form = new Form("reminders", () => this.#dialog.draw());

  /** @param {import("../app.js").App} app */
  constructor(app) {
    this.#app = app;
    app.store.on("owner", () => this.#dialog.close());
    app.store.on("lost", (/** @type {string} */ room) => room === this.#room && this.#dialog.close());
  }

  /** @param {string} room */
  show(room) {
    [this.#room, this.#items] = [room, null];
    this.#form.reset();
    this.#dialog.show();
    this.#load();
  }

  async #load() {
    const turn = ++this.#turn;
    const found = await this.#app.chat.roomReminders(this.#room).catch((problem) => (problem.code === "room_not_found" ? [] : problem));
    if (turn !== this.#turn) return;
    if (Array.isArray(found)) this.#items = found;
    else this.#form.fail(found);
    this.#dialog.draw();
  }

  /** @param {Reminder} reminder */
  async #stop({ ID: id, User }) {
    const [{ store, chat, ask }, room] = [this.#app, this.#room];
    const explain = User === store.name ? t("The reminder will be deleted.") : t("{name} will be told that you stopped the reminder, and can resume it.", { name: User });
    if (!(await ask(t("Stop this reminder?"), { explain, yes: t("Stop"), danger: true }))) return;
    await this.#form.run(() => chat.stopRoomReminder({ room, id }), t("Reminder stopped."));
    await this.#load();
  }

  #view() {
    const [app, room, items] = [this.#app, this.#room, this.#items];
    const mayPost = !postRefusal(app.store, room, false);
    const row = (/** @type {Reminder} */ reminder) => html`<li>
      <div id="reminder-${reminder.ID}">
        <bdi>${excerpt(reminder, 200)}</bdi>
        <small>${/* Translators: who created a reminder. */ tx("Set by {name}", { name: nameView(reminder.User) })} · ${reminder.Repeat ? repeatText(reminder.Repeat) : whenText(new Date(reminder.At))}</small>
      </div>
      ${mayPost && html`<button type="button" aria-describedby="reminder-${reminder.ID}" @click=${() => this.#stop(reminder)}>${t("Stop")}</button>`}
    </li>`;
    const add = () => {
      this.#dialog.close();
      remindRoom(app, room);
    };
    return html`
      ${this.#dialog.heading(tx("Reminders for {room}", { room: html`<bdi>${titleOf(app.store, room)}</bdi>` }))}
      <p class="help" id="reminders-about">${t("Each reminder is posted here in the name of whoever set it.")}${" "}
        ${items ? !items.length && t("This room has no reminders.") : !this.#form.bad && t("Loading…")}</p>
      <ul class="entries sessions">${keyed(items ?? [], (/** @type {Reminder} */ { ID }) => ID, row)}</ul>
      ${this.#form.status()}
      ${mayPost && html`<button type="button" aria-haspopup="dialog" @click=${add}>${icon("plus")}${t("New reminder")}</button>`}`;
  }
}
