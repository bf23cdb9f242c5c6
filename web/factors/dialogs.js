// The dialogs that change one's second factors. Each begins with the password.

import { Dialog } from "../dialogs/dialog.js";
import { FormDialog } from "../dialogs/form-dialog.js";
import { teamName } from "../team/brand.js";
import { qrCode } from "../team/new-invite.js";
import { t, tc, tx } from "../text/i18n.js";
import { deviceText, errorText } from "../text/words.js";
import { copyField } from "../ui/controls.js";
import { copy } from "../ui/copy.js";
import { saveFile } from "../ui/download.js";
import { asOwnPassword } from "../ui/login-parts.js";
import { html } from "../ui/render.js";
import { CODE } from "./login.js";
import { addPasskey } from "./webauthn.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../ui/form.js").Form} Form */
/** @typedef {Record<string, string>} Values */
/**
 * @typedef {object} Step
 * @property {string} title
 * @property {string} yes
 * @property {(form: Form) => unknown} fields
 * @property {(values: Values) => Promise<any>} send
 * @property {(answer: any) => void} done
 */

const PASSWORD = { name: "password", label: t("Your password"), type: "password", autocomplete: "current-password", codes: /^login_failed/ };
const LABEL = { name: "label", label: t("Name of this passkey"), optional: true, maxlength: 60, hint: t("Such as “Work laptop”."), codes: /^label_/ };

export class FactorDialogs {
  #app;
  #changed;
  /** @type {Step} */
  #step = { title: "", yes: "", fields: () => null, send: async () => {}, done: () => {} };
  #asking;
  /** @type {{ title: string, view: unknown }} */
  #result = { title: "", view: null };
  /** @type {Dialog} */
  #showing = new Dialog({
    name: "factor-result",
    aboutID: null,
    view: () => [this.#showing.heading(this.#result.title), html`<div class="form">${this.#result.view}</div>`],
    closed: () => (this.#result = { title: "", view: null }),
  });

  /** @param {App} app @param {(text: string) => void} changed Says what was done. */
  constructor(app, changed) {
    this.#app = app;
    this.#changed = changed;
    this.#asking = new FormDialog({
      name: "factor",
      title: () => this.#step.title,
      yes: () => this.#step.yes,
      fields: (/** @type {Form} */ form) => this.#step.fields(form),
      send: (/** @type {Values} */ values) => this.#step.send(values).catch(asOwnPassword),
      done: (/** @type {Values} */ _, /** @type {unknown} */ answer) => this.#step.done(answer),
      failed: (/** @type {Error} */ problem) => app.notice(errorText(problem)),
    });
    app.store.on("account", () => app.store.account || this.#showing.close());
  }

  /** Recovery codes stay on the screen: they are shown only once. */
  discard() {
    this.#asking.discard();
  }

  /** @param {Step} step */
  #ask(step) {
    this.#step = step;
    this.#asking.show();
  }

  /** @param {Omit<Step, "fields"> & { about: string, more?: (form: Form) => unknown }} step */
  #confirm({ about, more, ...step }) {
    this.#ask({
      ...step,
      fields: (form) => html`
        <p class="help">${about}</p>
        <input name="username" autocomplete="username" hidden .value=${this.#app.store.name} />
        ${form.field(PASSWORD)}
        ${more?.(form)}`,
    });
  }

  addPasskey() {
    const device = deviceText(navigator.userAgent);
    this.#confirm({
      title: t("Add a passkey"),
      about: t("Your device then asks for your fingerprint, face or PIN."),
      yes: t("Continue"),
      more: (form) => form.field(LABEL),
      send: ({ password, label }) =>
        addPasskey(this.#app.chat, { password, label: label.trim() || (device === navigator.userAgent ? "" : device) }),
      done: ({ RecoveryCodes }) => this.#finish(t("The passkey was added."), RecoveryCodes),
    });
  }

  /** @param {import("../protocol.js").Passkey} passkey */
  removePasskey({ ID, Label }) {
    this.#confirm({
      title: t("Remove this passkey?"),
      about: t("“{passkey}” can no longer be used to log in. If the device is lost, also end its login under Account.", { passkey: Label }),
      yes: t("Remove"),
      send: ({ password }) => this.#app.chat.removePasskey(ID, password),
      done: () => this.#finish(t("The passkey was removed.")),
    });
  }

  addApp() {
    this.#confirm({
      title: t("Set up an authenticator app"),
      about: t("Any app for six-digit codes will do, and so will a password manager."),
      yes: t("Continue"),
      send: ({ password }) => this.#app.chat.beginTotp(password, { qr: true }),
      done: ({ Secret, URI, QR }) => this.#ask({
        title: t("Scan this with the app"),
        yes: t("Turn on"),
        fields: (form) => html`
          ${qrCode(QR, t("QR code of the key"))}
          <p class="help">${tx("On this device, <link>open the app</link> or enter this key:",
            { link: (/** @type {unknown} */ content) => html`<a href=${URI}>${content}</a>` })}</p>
          ${copyField("totp-secret", tc("secret for an authenticator app", "Key"), Secret)}
          ${form.field({ ...CODE, label: t("The app’s code"), hint: "" })}`,
        send: ({ code }) => this.#app.chat.confirmTotp(code),
        done: ({ RecoveryCodes }) => (RecoveryCodes.length
          ? this.#finish(t("The app is set up."), RecoveryCodes)
          : this.#finish(t("The app is set up. Your recovery codes still work."))),
      }),
    });
  }

  removeApp() {
    this.#confirm({
      title: t("Remove the authenticator app?"),
      about: t("The app's codes will no longer work."),
      yes: t("Remove"),
      send: ({ password }) => this.#app.chat.removeTotp(password),
      done: () => this.#finish(t("The app was removed.")),
    });
  }

  replaceCodes() {
    this.#confirm({
      title: t("Replace your recovery codes?"),
      about: t("The old codes will no longer work."),
      yes: t("Replace"),
      send: ({ password }) => this.#app.chat.replaceRecoveryCodes(password),
      done: ({ RecoveryCodes }) => this.#finish(t("You have new recovery codes."), RecoveryCodes),
    });
  }

  showLoginCode() {
    this.#confirm({
      title: t("Get a code for one login"),
      about: t("For a terminal, or another place where your passkey does not work."),
      yes: t("Get code"),
      send: ({ password }) => this.#app.chat.createLoginCode(password),
      done: ({ Code }) => this.#show(t("Your code"), html`
        <p class="help">${t("The code works once, together with your password, within ten minutes.")}</p>
        ${copyField("login-code", tc("one-time code", "Code"), Code)}`),
    });
  }

  /** @param {string} text @param {string[]} [codes] */
  #finish(text, codes) {
    this.#changed(text);
    if (!codes) return;
    const { store } = this.#app;
    const heading = t("Recovery codes for {user} at {team} ({host})", { user: store.name, team: teamName(store), host: location.host });
    const file = `${heading}\n\n${codes.join("\n")}\n`;
    this.#show(t("Save your recovery codes"), html`
      <p class="help">${t("If you lose your device, each code lets you log in once, with your password. Do not keep them on that device. They are shown only once.")}</p>
      <ul class="recovery-codes" id="recovery-codes" dir="ltr" data-secret>${codes.map((code) => html`<li>${code}</li>`)}</ul>
      <div class="buttons trailing">
        <button type="button" @click=${(/** @type {any} */ event) => copy(file, event.currentTarget)}>${t("Copy")}</button>
        <button type="button" @click=${() => saveFile(new Blob([file]), "recovery-codes.txt")}>${t("Download")}</button>
        <button class="yes" type="button" @click=${() => this.#showing.close()}>${/* Translators: "Them" are the recovery codes. */ t("I have saved them")}</button>
      </div>`);
  }

  /** @param {string} title @param {unknown} view */
  #show(title, view) {
    this.#result = { title, view };
    this.#showing.show(/* untranslated */ ".form button");
  }
}
