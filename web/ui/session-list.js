// The logins and API tokens of one account. Each can be revoked.

import { sortedNames } from "../text/names.js";
import { countText } from "../text/units.js";
import { deviceText } from "../text/words.js";
import { momentText } from "./element.js";
import { Form } from "./form.js";
import { html, keyed } from "./render.js";

const SHOWN_MAX = 100;

export class SessionList {
  user; // undefined: one's own account
  #sessions = null;
  #turn = 0;
  #app;
  #draw;
  #form;
  #revoked;

  constructor(app, id, draw, revoked = () => {}) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form(id, draw);
    this.#revoked = revoked;
    app.store.on("rooms", () => this.#sessions?.some(({ Rooms }) => Rooms) && draw());
  }

  reset(user) {
    this.user = user;
    this.#turn += 1;
    this.#sessions = null;
    this.#form.reset();
  }

  async load() {
    const turn = ++this.#turn;
    try {
      const sessions = await this.#app.chat.sessions({ user: this.user });
      if (turn !== this.#turn) return;
      this.#sessions = sessions;
      if (this.#form.bad) this.#form.setStatus("");
      this.#draw();
    } catch (problem) {
      if (turn === this.#turn) this.#form.fail(problem);
    }
  }

  async #revoke(what, call) {
    const options = { explain: "The affected browsers and programs lose access at once.", yes: "Revoke", danger: true };
    if (this.#form.busy || !(await this.#app.ask(`Revoke ${what}?`, options))) return;
    if (!(await this.#form.run(call))) return;
    this.load();
    this.#revoked();
  }

  #row({ ID, Kind, Label, Rooms, ReadOnly, CreatedAt, CreatedBy, ExpiresAt, Current }) {
    const { user } = this;
    const isLogin = Kind === "login";
    const name = (isLogin ? deviceText(Label ?? "") : Label) || "Unnamed";
    const what = isLogin ? "this login" : "this token";
    const kind = isLogin ? "Logged in" : `${ReadOnly ? "Read-only " : ""}API token`;
    const roomName = (room) => {
      const people = this.#app.store.rooms.get(room)?.direct;
      return people ? `direct messages (${people.join(", ")})` : room;
    };
    const revoke = () => this.#revoke(what, () => this.#app.chat.revokeSession({ id: ID, user }));
    const times = `since ${momentText(new Date(CreatedAt))} · expires ${momentText(new Date(ExpiresAt))}`;
    return html`<li>
      <div>
        <bdi class="label" title=${Label}>${name}</bdi>
        <small>${kind}${Rooms && ` for ${sortedNames(Rooms.map(roomName)).join(", ")}`} ${times}</small>
        ${CreatedBy !== undefined && html`<small>Created by <bdi>${CreatedBy || "an administrator"}</bdi></small>`}
      </div>
      ${Current
        ? html`<span class="tag">This browser</span>`
        : html`<button type="button" aria-label="Revoke ${name}" @click=${revoke}>Revoke</button>`}
    </li>`;
  }

  view() {
    const { user } = this;
    const { id } = this.#form;
    const all = this.#sessions ?? [];
    const shown = all.slice(0, SHOWN_MAX);
    const what = user ? `all logins and tokens of ${user}` : "all your other logins and tokens";
    const revokeAll = () => this.#revoke(what, () => this.#app.chat.revokeSessions({ user }));
    return html`<div class="form" id=${id}>
      ${this.#form.status()}
      <ul class="entries sessions" id="${id}-list">${keyed(shown, ({ ID }) => ID, (each) => this.#row(each))}</ul>
      ${all.length > SHOWN_MAX && html`<p class="help">and ${countText(all.length - SHOWN_MAX, "other")}</p>`}
      ${this.#sessions?.length === 0 && html`<p class="help" id="${id}-none">No logins or tokens.</p>`}
      ${all.some(({ Current }) => !Current) && html`<div class="buttons">
        <button id="${id}-end" type="button" @click=${revokeAll}>
          ${user ? "Revoke all" : "Revoke all others"}
        </button>
      </div>`}
    </div>`;
  }
}
