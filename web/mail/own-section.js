// On the page Notifications: one's own mail address, and the switch for mails about unread messages.

import { attention } from "../state/attention.js";
import { sentences, t, tx } from "../text/i18n.js";
import { Form } from "../ui/form.js";
import { asOwnPassword, PASSWORD } from "../ui/login-parts.js";
import { delayView, filledField } from "../ui/mail-parts.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").MyMail} MyMail */

const ADDRESS = { name: "email", label: t("E-mail address"), mode: "email", autocomplete: "email", codes: /^email_/ };
const OWN_PASSWORD = {
  ...PASSWORD, name: "password", label: t("Your password"), hint: t("It is needed because this address can reset your password."), codes: /^(login_failed|password_)/,
};

const addressView = (/** @type {string} */ address) => html`<b><bdi dir="ltr">${address}</bdi></b>`;

export class OwnMail {
  #app;
  #draw;
  #form;
  #actions;
  /** @type {MyMail | null} */
  #own = null;
  /** @type {string | null} The address in the form, once somebody has typed or opened it. */
  #typed = null;
  #loads = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    const { store } = (this.#app = app);
    this.#draw = draw;
    this.#form = new Form("mail-address", draw);
    this.#actions = new Form("my-mail", draw);
    const reload = () => store.shown === "notifications" && store.account && !this.#form.busy && !this.#actions.busy && this.enter();
    store.on("team", reload);
    // The link in the mail opens another tab.
    attention.on((isAttentive) => isAttentive && this.#own?.Unconfirmed && reload());
  }

  async enter() {
    const [{ chat }, load] = [this.#app, ++this.#loads];
    try {
      const own = await chat.myMail();
      if (load === this.#loads) this.#own = own;
    } catch (problem) {
      if (load === this.#loads) this.#actions.fail(problem);
    }
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    this.#own = this.#typed = null;
    this.#form.reset();
    this.#actions.reset();
  }

  /** @param {Form} form @param {() => Promise<MyMail>} call @returns {Promise<boolean>} */
  #change(form, call, done = "") {
    this.#loads += 1;
    return form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const own = await call();
      if (isCurrent()) this.#own = own;
    }, done);
  }

  /** @param {Record<string, string>} values */
  async #begin({ email, password }) {
    const { chat, store } = this.#app;
    if (!(await this.#change(this.#form, () => chat.beginMailAddress(email.trim(), { password }).catch(asOwnPassword)))) return;
    store.changed("mail-address");
    this.#showForm(null);
  }

  /** @param {string | null} address Null closes the form. */
  #showForm(address) {
    this.#typed = address;
    this.#form.reset();
    this.#actions.reset();
    const ids = address === null ? ["mail-pending", "mail-change"] : ["mail-address-email"];
    ids.map(this.#app.find).find(Boolean)?.focus();
  }

  async #remove() {
    const { ask, chat, find } = this.#app;
    const explain = t("You get no more mail from this chat, and cannot reset a forgotten password yourself.");
    if (!(await ask(t("Remove your e-mail address?"), { explain, yes: t("Remove"), danger: true }))) return;
    if (await this.#change(this.#actions, () => chat.removeMailAddress(), t("Your address was removed."))) find("mail-address-email")?.focus();
  }

  /** @param {HTMLInputElement} box */
  async #switchMissed(box) {
    const missed = box.checked;
    await this.#change(this.#actions, () => this.#app.chat.setMyMail({ missed }), t("Saved."));
    box.checked = Boolean(this.#own?.Missed);
  }

  view() {
    const [own, actions] = [this.#own, this.#actions];
    if (!(own?.On || own?.Confirmed || actions.text)) return null;
    return html`<section class="form" id="own-mail" aria-labelledby="own-mail-title">
      <div class="section-head">
        <div><h2 id="own-mail-title">${t("Mail")}</h2><p class="help" id="own-mail-about">${own && this.#about(own)}</p></div>
        ${own?.Confirmed && html`<div class="buttons">
          ${own.On && html`<button id="mail-change" type="button" @click=${() => this.#showForm("")}>${t("Change address")}</button>`}
          <button id="mail-remove" type="button" @click=${() => this.#remove()}>${t("Remove address")}</button>
        </div>`}
      </div>
      ${own?.On && this.#whileOn(own)}
      ${actions.status()}
    </section>`;
  }

  /** @param {MyMail} own */
  #about({ On, Confirmed, NeedsPassword }) {
    const address = addressView(Confirmed);
    if (!On) return Confirmed && tx("This chat sends no mail at present, but still has your address {address}.", { address });
    if (Confirmed) return tx("Your confirmed address is {address}. Security alerts go there too.", { address });
    return sentences(
      t("Confirm your address to hear of unread mentions and direct messages."),
      NeedsPassword && t("It also lets you reset a forgotten password."),
    );
  }

  /** @param {MyMail} own */
  #whileOn(own) {
    const { Confirmed, Unconfirmed, Missed, IsDelayed, Error: reason } = own;
    const hasForm = this.#typed !== null || !(Confirmed || Unconfirmed);
    return html`
      ${Confirmed && html`<label class="form-check">
        <input id="mail-missed" type="checkbox" .checked=${Missed} @change=${(/** @type {any} */ { target }) => this.#switchMissed(target)} />
        ${t("Mail me mentions and direct messages that stay unread")}
      </label>`}
      ${Unconfirmed && !hasForm && html`
        <p class="status-line" id="mail-pending" tabindex="-1">
          ${tx("To confirm {address}, open the link that was mailed there. It works for a day.", { address: addressView(Unconfirmed) })}
        </p>
        <div class="buttons"><button id="mail-again" type="button" @click=${() => this.#showForm(Unconfirmed)}>${t("Send again, or to another address")}</button></div>`}
      ${reason && html`<p class="status-line bad" id="own-mail-error">${t("The last mail to you could not be delivered.")} <span class="mail-reason" lang="en" dir="ltr">${reason}</span></p>`}
      ${delayView(IsDelayed)}
      ${hasForm && this.#formView(own)}`;
  }

  /** @param {MyMail} own */
  #formView({ Confirmed, Unconfirmed, Suggested, NeedsPassword }) {
    const [form, typed] = [this.#form, this.#typed ?? Suggested];
    const follow = (/** @type {any} */ { target }) => {
      this.#typed = target.value;
      this.#draw();
    };
    return form.view(this.#begin.bind(this), html`
      <div @input=${follow}>${filledField(form, ADDRESS, typed)}</div>
      ${NeedsPassword && !(Suggested && typed.trim() === Suggested) && form.field(OWN_PASSWORD)}
      <div class="buttons">
        ${form.submitButton(t("Mail me a link"))}
        ${(Confirmed || Unconfirmed) && html`<button type="button" @click=${() => this.#showForm(null)}>${t("Cancel")}</button>`}
      </div>
      ${form.status()}
    `);
  }
}
