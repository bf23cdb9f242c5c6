// The logins and API tokens of one account. Each can be revoked.

import { isolated, t, tn } from "../text/i18n.js";
import { sortedNames } from "../text/names.js";
import { deviceText } from "../text/words.js";
import { momentText } from "./element.js";
import { Form } from "./form.js";
import { html, keyed } from "./render.js";

const SHOWN_MAX = 100;

function tokenText(isReadOnly, rooms) {
  if (!rooms) return isReadOnly ? t("Read-only API token") : t("API token");
  return isReadOnly ? t("Read-only API token for {rooms}", { rooms }) : t("API token for {rooms}", { rooms });
}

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

  async #revoke(question, call) {
    const options = { explain: t("The affected browsers and programs lose access at once."), yes: t("Revoke"), danger: true };
    if (this.#form.busy || !(await this.#app.ask(question, options))) return;
    if (!(await this.#form.run(call))) return;
    this.load();
    this.#revoked();
  }

  #row({ ID, Kind, Label, Rooms, ReadOnly, CreatedAt, CreatedBy, ExpiresAt, Current, Networks = [] }) {
    const { user } = this;
    const isLogin = Kind === "login";
    const name = (isLogin ? deviceText(Label ?? "") : Label) || t("Unnamed");
    const question = isLogin ? t("Revoke this login?") : t("Revoke this token?");
    const roomName = (room) => {
      const people = this.#app.store.rooms.get(room)?.direct;
      return people ? t("direct messages ({names})", { names: people.map(isolated).join(", ") }) : room;
    };
    const revoke = () => this.#revoke(question, () => this.#app.chat.revokeSession({ id: ID, user }));
    const time = momentText(new Date(CreatedAt));
    const rooms = Rooms && sortedNames(Rooms.map(roomName)).map(isolated).join(", ");
    const kind = isLogin ? t("Logged in since {time}", { time }) : `${tokenText(ReadOnly, rooms)} · ${t("created {time}", { time })}`;
    return html`<li>
      <div>
        <bdi class="label" title=${Label}>${name}</bdi>
        <small>${kind} · ${t("expires {time}", { time: momentText(new Date(ExpiresAt)) })}</small>
        ${CreatedBy !== undefined && html`<small>${CreatedBy ? t("Created by {name}", { name: CreatedBy }) : t("Created by an administrator")}</small>`}
        ${Networks.map(({ Network, LastAt }) => html`<small>${/* Translators: Where and when an AI assistant was active. {network} is a range of IP addresses. */ t("Last seen in the network {network}: {time}", { network: Network, time: momentText(new Date(LastAt)) })}</small>`)}
      </div>
      ${Current
        ? html`<span class="tag">${t("This browser")}</span>`
        : html`<button type="button" aria-label=${/* Translators: {name} is that of a token or a browser. */ t("Revoke {name}", { name })} @click=${revoke}>${t("Revoke")}</button>`}
    </li>`;
  }

  view() {
    const { user } = this;
    const { id } = this.#form;
    const all = this.#sessions ?? [];
    const shown = all.slice(0, SHOWN_MAX);
    const question = user ? t("Revoke all logins and tokens of {user}?", { user }) : t("Revoke all your other logins and tokens?");
    const revokeAll = () => this.#revoke(question, () => this.#app.chat.revokeSessions({ user }));
    return html`<div class="form" id=${id}>
      ${this.#form.status()}
      <ul class="entries sessions" id="${id}-list">${keyed(shown, ({ ID }) => ID, (each) => this.#row(each))}</ul>
      ${all.length > SHOWN_MAX && html`<p class="help">${tn("and {count} more login or token", "and {count} more logins and tokens", all.length - SHOWN_MAX)}</p>`}
      ${this.#sessions?.length === 0 && html`<p class="help" id="${id}-none">${t("No logins or tokens.")}</p>`}
      ${all.some(({ Current }) => !Current) && html`<div class="buttons">
        <button id="${id}-end" type="button" @click=${revokeAll}>
          ${user ? t("Revoke all") : t("Revoke all others")}
        </button>
      </div>`}
    </div>`;
  }
}
