// Asks before an action that is hard to undo.

import { t } from "../text/i18n.js";
import { Form, NEW_PASSWORD } from "../ui/form.js";
import { html } from "../ui/render.js";
import { Dialog } from "./dialog.js";

export class Confirm {
  #asked = null;
  #form = new Form("confirm-form", () => this.#dialog.draw());
  #dialog = new Dialog({
    name: "confirm",
    id: "confirm",
    titleID: "confirm-question",
    aboutID: "confirm-explain",
    view: () => this.#view(),
    closed: () => this.#asked.resolve(this.#asked.field ? null : false),
  });

  // Resolves to true or false. With `field`, the label of a new password, it resolves to that password or null.
  // With `more`, a template with further fields, it resolves to their values by name, or false.
  ask(question, { explain = "", yes = t("Yes"), no = t("Cancel"), danger = false, field = "", more = null } = {}) {
    this.#dialog.close();
    this.#form.reset();
    return new Promise((resolve) => {
      this.#asked = { question, explain, yes, no, danger, field, more, resolve };
      // A stray Enter must not confirm something dangerous.
      this.#dialog.show(field ? "input" : danger ? "#confirm-no" : "#confirm-yes");
    });
  }

  #view() {
    const { question, explain, yes, no, danger, field, more, resolve } = this.#asked;
    const agree = (values) => {
      resolve(field ? values.password : more ? values : true);
      this.#dialog.close();
    };
    return [this.#dialog.heading(question), this.#form.view(agree, html`
      <p class="help" id="confirm-explain">${explain}</p>
      ${field && this.#form.field({ ...NEW_PASSWORD, label: field })}
      ${more}
      <div class="buttons trailing">
        <button id="confirm-no" type="button" @click=${() => this.#dialog.close()}>${no}</button>
        <button class="yes ${danger && "danger"}" id="confirm-yes" type="submit">${yes}</button>
      </div>
    `)];
  }
}
