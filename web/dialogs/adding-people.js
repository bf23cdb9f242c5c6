// The form that adds a colleague to a public room.

import { findPeople } from "../state/lookups.js";
import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";
import { Form, NAME } from "../ui/form.js";
import { PersonField } from "../ui/person-field.js";
import { html } from "../ui/render.js";

export class AddingPeople {
  #chat;
  #form;
  #field;
  #host;

  /**
   * @param {import("../app.js").Chat} chat
   * @param {{ draw(): void, has(user: string): boolean, added(): void }} host
   */
  constructor(chat, host) {
    this.#chat = chat;
    this.#host = host;
    this.#form = new Form("add-person", host.draw);
    const suggest = async (/** @type {string} */ text) =>
      (await findPeople(chat, text)).map((/** @type {{ User: string }} */ { User }) => User).filter((/** @type {string} */ user) => !host.has(user));
    this.#field = new PersonField(suggest, host.draw);
  }

  reset() {
    this.#form.reset();
    this.#field.set("");
  }

  /** @param {string} room */
  async #add(room) {
    const user = this.#field.take(this.#form);
    if (!user) return false;
    if (!(await this.#form.run(() => this.#chat.addPerson({ room, user }), t("{user} was added.", { user: shownName(user) })))) return false;
    this.#field.set("");
    this.#host.added();
    return true;
  }

  /** @param {string} room */
  view(room) {
    const form = this.#form;
    return form.view(() => this.#add(room), html`
      ${form.labelled({ ...NAME, label: t("Add a person"), hint: "" }, (/** @type {any} */ field) => html`
        <div class="form-pair">${this.#field.view(field)}${form.submitButton(t("Add"))}</div>`)}
      ${form.status()}`);
  }
}
