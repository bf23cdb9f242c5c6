// The dialog that chooses who has a task: a field to search, and a list in which one click or Enter decides.

import { Dialog } from "../dialogs/dialog.js";
import { presenceAvatar } from "../frame/parts.js";
import { roomOf } from "../frame/rooms.js";
import { people } from "../state/people.js";
import { t } from "../text/i18n.js";
import { hasMouse } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { isComposed } from "../ui/keys.js";
import { nameView, statusView } from "../ui/person-name.js";
import { html, keyed } from "../ui/render.js";
import { candidates } from "./candidates.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {(user: string | null) => unknown} Choose Null: nobody. */

class AssigneeDialog {
  #app;
  #dialog = new Dialog({ name: "assignee", aboutID: undefined, view: () => this.#view() });
  /** @type {{ assignee?: string, likely: string[], members: string[] | null, choose: Choose }} */
  #asked = { likely: [], members: null, choose: () => {} };
  #text = "";
  #active = 0;

  /** @param {App} app */
  constructor(app) {
    this.#app = app;
    for (const topic of ["people", "presence"]) app.store.on(topic, () => this.#dialog.open && this.#dialog.draw());
  }

  /** @param {string} room @param {string | undefined} assignee @param {Choose} choose */
  async show(room, assignee, choose) {
    const { store, chat } = this.#app;
    const { role, direct } = roomOf(store, room);
    // Those who have taken the room's latest tasks probably get the next one.
    const latest = room === store.room ? store.timeline.window.messages.flatMap((/** @type {import("../protocol.js").Message} */ { Task }) => Task?.Assignee ?? []).reverse() : [];
    const likely = [store.name, ...(assignee ? [assignee] : []), ...latest];
    const asked = (this.#asked = { assignee, likely, choose, members: direct ?? (role ? likely : null) });
    [this.#text, this.#active] = ["", 0];
    // On a touch screen, the keyboard would cover the list.
    this.#dialog.show(hasMouse() ? "input" : "button");
    if (!role || direct) return;
    // Without the list, everybody is offered, and the server refuses whoever is not in the room.
    asked.members = await chat.members(room).then((members) => members.map(({ User }) => User), () => null);
    this.#dialog.draw();
  }

  /** @returns {(string | null)[]} */
  get #options() {
    const { assignee, likely, members } = this.#asked;
    const names = candidates(this.#text.trim(), likely, members);
    return assignee && !this.#text.trim() ? [...names.slice(0, 1), null, ...names.slice(1)] : names;
  }

  /** @param {string | null} user */
  #choose(user) {
    this.#dialog.close();
    if (user !== this.#asked.assignee) this.#asked.choose(user);
  }

  /** @param {string} text @param {number} active */
  #set(text, active) {
    [this.#text, this.#active] = [text, active];
    this.#dialog.draw();
    this.#app.find(`assignee-${active}`)?.scrollIntoView({ block: "nearest" });
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const [options, step] = [this.#options, { ArrowDown: 1, ArrowUp: -1 }[event.key]];
    if (isComposed(event) || !options.length || (!step && event.key !== "Enter")) return;
    event.preventDefault();
    if (step) this.#set(this.#text, (this.#active + step + options.length) % options.length);
    else if (this.#active < options.length) this.#choose(options[this.#active]);
  }

  /** @param {string | null} user @param {number} at */
  #option(user, at) {
    const { store } = this.#app;
    const person = user === null ? undefined : people.get(user);
    const note = user === store.name ? t("you") : person?.Title;
    return html`<li id="assignee-${at}" role="option" aria-selected=${at === this.#active} @click=${() => this.#choose(user)}>
      ${user === null ? html`${icon("close")}${t("Nobody")}` : html`${presenceAvatar(store, user)}${nameView(user)}${statusView(person)}`}
      <small dir="auto">${note && ` ${note}`}</small>
      ${user === this.#asked.assignee && html`${icon("check")}<span class="hidden">${t("has this task")}</span>`}
    </li>`;
  }

  #view() {
    const options = this.#options;
    const entries = /** @type {[number, string | null][]} */ ([...options.entries()]);
    return html`${this.#dialog.heading(t("Assign task"))}
      <input id="assignee-name" type="text" role="combobox" dir="auto" maxlength="255" autocomplete="off" autocapitalize="none" spellcheck="false"
        aria-label=${t("Find people")} placeholder=${t("Find people")} aria-autocomplete="list" aria-controls="assignee-options"
        aria-expanded=${options.length > 0} aria-activedescendant=${this.#active < options.length ? `assignee-${this.#active}` : null}
        .value=${this.#text} @input=${(/** @type {any} */ { target }) => this.#set(target.value, 0)}
        @keydown=${(/** @type {KeyboardEvent} */ event) => this.#onKey(event)} />
      <p class="note" role="status">${!options.length && (this.#asked.members ? t("Nobody found in this room.") : t("Nobody found."))}</p>
      <ul id="assignee-options" role="listbox" aria-label=${t("People")} ?hidden=${!options.length}>
        ${keyed(entries, (/** @type {typeof entries[0]} */ [, user]) => user, (/** @type {typeof entries[0]} */ [at, user]) => this.#option(user, at))}
      </ul>`;
  }
}

/** @type {AssigneeDialog | undefined} */
let dialog;

/** Calls `choose` if the user chooses somebody else than the assignee. @param {App} app @param {string} room @param {string | undefined} assignee @param {Choose} choose */
export const chooseAssignee = (app, room, assignee, choose) => (dialog ??= new AssigneeDialog(app)).show(room, assignee, choose);
