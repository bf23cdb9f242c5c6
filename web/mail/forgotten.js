// The dialog that asks for a reset link by mail. It says the same for every name, as the server does.

import { Dialog } from "../dialogs/dialog.js";
import { t } from "../text/i18n.js";
import { Form } from "../ui/form.js";
import { delayView } from "../ui/mail-parts.js";
import { html } from "../ui/render.js";

/** @typedef {import("../app.js").App} App */

const USER = { name: "user", label: t("Your name or e-mail address"), maxlength: 254, autocomplete: "username", codes: /^user_/ };
const NO_MAIL = t("Links go only to an address that you have confirmed here. If you have none, or never had a password, ask an administrator for a link.");

class Forgotten {
  #chat;
  /** @type {import("../protocol.js").ResetAsked | null} */
  #answer = null;
  /** @type {Dialog} */
  #dialog = new Dialog({ name: "forgotten", aboutID: "forgotten-about", view: () => this.#view() });
  #form = new Form("forgotten", () => this.#dialog.draw());

  /** @param {App} app */
  constructor({ chat }) {
    this.#chat = chat;
  }

  /** @param {string} user */
  show(user) {
    this.#answer = null;
    this.#form.reset();
    this.#dialog.show("input");
    /** @type {HTMLInputElement} */ (document.getElementById("forgotten-user")).value = user;
  }

  /** @param {Record<string, string>} values */
  async #ask({ user }) {
    if (!user.trim()) return this.#form.reject({ user: t("Fill in this field.") });
    await this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const answer = await this.#chat.forgotPassword(user.trim());
      if (isCurrent()) this.#answer = answer;
    });
    if (this.#answer) document.getElementById("forgotten-done")?.focus();
  }

  #view() {
    const form = this.#form;
    if (this.#answer) {
      return html`${this.#dialog.heading(t("Check your mail"))}
        <div class="form">
          <p class="help" id="forgotten-about">${t("If that account has a confirmed address, a mail is on its way there. Look in your spam folder too.")}</p>
          ${delayView(this.#answer.IsDelayed)}
          <p class="help">${NO_MAIL}</p>
          <div class="buttons trailing">
            <button class="yes" id="forgotten-done" type="button" aria-describedby="forgotten-about" @click=${() => this.#dialog.close()}>${t("Got it")}</button>
          </div>
        </div>`;
    }
    return html`${this.#dialog.heading(t("Forgot your password?"))}
      ${form.view(this.#ask.bind(this), html`
        <p class="help" id="forgotten-about">${NO_MAIL}</p>
        ${form.field(USER)}
        ${form.status()}
        <div class="buttons trailing">${form.submitButton(t("Mail me a link"))}</div>
      `)}`;
  }
}

/** @type {Forgotten | undefined} */
let dialog;

/** Opens the dialog, with the name that the login form has. @param {App} app */
export function askForLink(app) {
  (dialog ??= new Forgotten(app)).show(/** @type {HTMLInputElement | null} */ (app.find("login-user"))?.value ?? "");
}
