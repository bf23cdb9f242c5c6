// The list of the account's scheduled messages and reminders, to change or delete them.

import { shownName } from "../files/kinds.js";
import { roomIcon } from "../frame/parts.js";
import { roomOf, titleOf } from "../frame/rooms.js";
import { linkedView } from "../room/linked.js";
import { coalesced } from "../state/coalesce.js";
import { excerpt } from "../text/excerpt.js";
import { isolated, language, locale, sentences, t, tc, tx } from "../text/i18n.js";
import { whenText } from "../text/when-text.js";
import { errorText } from "../text/words.js";
import { rowMenu } from "../ui/controls.js";
import { copyText } from "../ui/copy.js";
import { permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { snackbar } from "../ui/snackbar.js";
import { repeatText } from "./repeat-text.js";
import { changeItem, hasLostPlace, remindOfNote, throwForReply } from "./scheduling.js";

const SHOWN_MAX = 200;

/** @typedef {import("../protocol.js").Scheduled} Item */

export class ScheduledList {
  /** @type {Item[] | null} The listed items: failed ones first, then by time. Null until they are loaded. */
  items = null;
  #app;
  #draw;
  /** @type {object | null} Identifies this visit to the page, so that answers to an earlier one are ignored. */
  #visit = null;
  #error = "";
  /** @type {{ id: number, text: string } | null} Why the last action on an item failed. */
  #refusal = null;
  #load = coalesced(() => this.#read());

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    app.store.on("scheduled", this.#load);
  }

  enter() {
    this.#visit = {};
    this.#load();
  }

  leave() {
    [this.#visit, this.items, this.#error, this.#refusal] = [null, null, "", null];
  }

  get failedCount() {
    return this.items?.filter((item) => item.Error).length;
  }

  async #read() {
    const visit = this.#visit;
    if (!visit) return;
    try {
      const found = await this.#app.chat.scheduled({ language });
      found.sort((a, b) => Number(!a.Error) - Number(!b.Error) || Date.parse(a.At) - Date.parse(b.At));
      if (visit === this.#visit) [this.items, this.#error] = [found, ""];
    } catch (problem) {
      if (visit === this.#visit) this.#error = errorText(problem);
    }
    this.#draw();
  }

  /** @param {number} id The item. @param {Promise<unknown>} request @param {string} done */
  async #report(id, request, done) {
    this.#refusal = null;
    await request.then(() => snackbar(done), (problem) => {
      if (this.#visit) this.#refusal = { id, text: errorText(problem) };
      else this.#app.notice(errorText(problem));
    });
    this.#draw();
    this.#app.store.changed("scheduled");
  }

  /** @param {Item} item */
  async #remove({ ID, Kind, Message, Repeat }) {
    const app = this.#app;
    const explain = sentences(Message && t("“{text}”", { text: excerpt({ Message }, 200) }), t("This cannot be undone."));
    const single = Kind === "message" ? t("Delete this scheduled message?") : t("Delete this reminder?");
    const question = Repeat ? t("Delete this reminder and all its repetitions?") : single;
    if (!(await app.ask(question, { explain, yes: t("Delete"), danger: true }))) return;
    this.#report(ID, app.chat.deleteScheduled(ID), t("Deleted."));
  }

  /** @param {Item} item */
  #actions(item) {
    const app = this.#app;
    const copy = async () => snackbar((await copyText(item.Message, app.find("later-page"))) ? t("Copied.") : t("Could not copy."));
    const sendNow = () => this.#report(item.ID, app.chat.changeScheduled({ id: item.ID, at: null }).catch(throwForReply), t("The message is being sent."));
    const resume = () => this.#report(item.ID, app.chat.changeScheduled({ id: item.ID }), t("Reminder resumed."));
    const edit = () => {
      this.#refusal = null;
      changeItem(app, item);
    };
    return [
      { label: t("Edit"), icon: "edit", run: edit },
      item.Kind === "message" && !hasLostPlace(item) && { label: t("Send now"), icon: "send", run: sendNow },
      item.Repeat && item.Error && !hasLostPlace(item) && { label: t("Resume"), icon: "retry", run: resume },
      item.Message && { label: t("Copy text"), icon: "copy", run: copy },
      { label: t("Delete"), icon: "trash", danger: true, run: () => this.#remove(item) },
    ];
  }

  /** The message that a reminder is about. It is read with the rights of this moment. @param {string} room @param {number} id */
  #quote(room, id) {
    const [{ store, linked }, place] = [this.#app, { room, id, href: permalink(room, id) }];
    linked.want(place);
    const [message, where] = [linked.get(place), (roomOf(store, room).direct ? "" : "#") + titleOf(store, room)];
    if (message) return linkedView({ ...place, message, where }, 0);
    if (linked.isGone(place)) return html`<p class="help">${t("The message was deleted, or you can no longer read it.")}</p>`;
    return html`<p><a href=${place.href}>${tx("A message in {room}", { room: html`<bdi>${where}</bdi>` })}</a></p>`;
  }

  /** @param {Item} item */
  #row(item) {
    const { store } = this.#app;
    const { At, Kind, Message, RoomName = "", SavedID, ReplyTo, ForRoom, Repeat, Files = [], ErrorDetail } = item;
    const [room, when] = [html`<bdi>${titleOf(store, RoomName)}</bdi>`, whenText(new Date(At))];
    return html`<li><div>
      <strong class="place">
        ${Kind === "message"
          ? [roomIcon(store, roomOf(store, RoomName)), ReplyTo ? /* Translators: a noun, the title of a scheduled reply. */ tx("Reply in {room}", { room }) : room]
          : [icon("bell"), ForRoom ? tx("Reminder for {room}", { room }) : t("Reminder")]}
        ${ErrorDetail && html`<span class="tag bad">${ForRoom ? tc("state of a reminder", "Stopped") : t("Not sent")}</span>`}
        <time datetime=${At}>${when}</time>
      </strong>
      ${SavedID && this.#quote(RoomName, SavedID)}
      <p dir="auto">${excerpt({ Message }, 200)}</p>
      ${Repeat && html`<small>${repeatText(Repeat)}</small>`}
      ${Files.length > 0 && html`<small>${Files.map((file) => isolated(shownName(file))).join(", ")}</small>`}
      ${ErrorDetail && html`<small><span class="form-error">${ErrorDetail}</span></small>`}
      ${this.#refusal?.id === item.ID && html`<small role="alert"><span class="form-error">${this.#refusal.text}</span></small>`}
    </div>${rowMenu(when, false, () => this.#actions(item))}</li>`;
  }

  /** @param {unknown} empty What to show if the list is empty. */
  view(empty) {
    const [{ items }, error, refusal] = [this, this.#error, this.#refusal];
    return html`
      <div id="scheduled-status" role="status">
        ${error && html`<p class="status-line bad">${error} <button type="button" @click=${this.#load}>${t("Try again")}</button></p>`}
        ${refusal && !items?.some(({ ID }) => ID === refusal.id) && html`<p class="status-line bad">${refusal.text}</p>`}
        ${!items && !error && html`<p class="status-line">${t("Loading…")}</p>`}
      </div>
      ${items?.length === 0 && empty}
      <ul class="later-list scheduled">${keyed(items?.slice(0, SHOWN_MAX) ?? [], (/** @type {Item} */ { ID }) => ID, this.#row.bind(this))}</ul>
      ${items && items.length > SHOWN_MAX && html`<p class="status-line">${t("Showing the next {shown} of {total}.", { shown: SHOWN_MAX, total: items.length.toLocaleString(locale) })}</p>`}
      <button id="new-reminder" type="button" aria-haspopup="dialog" @click=${() => remindOfNote(this.#app, "")}>${icon("plus")}${t("New reminder")}</button>`;
  }
}
