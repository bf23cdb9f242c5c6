// The dialogs that change one's second factors. Each begins with the password.

import { Dialog } from "../dialogs/dialog.js";
import { FormDialog } from "../dialogs/form-dialog.js";
import { teamName } from "../team/brand.js";
import { qrCode } from "../team/new-invite.js";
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

const PASSWORD = { name: "password", label: "Your password", type: "password", autocomplete: "current-password", codes: /^login_failed/ };
const LABEL = { name: "label", label: "Name of this passkey", optional: true, maxlength: 60, hint: "Such as “Work laptop”.", codes: /^label_/ };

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
      title: "Add a passkey",
      about: "Your device then asks for your fingerprint, face or PIN.",
      yes: "Continue",
      more: (form) => form.field(LABEL),
      send: ({ password, label }) =>
        addPasskey(this.#app.chat, { password, label: label.trim() || (device === navigator.userAgent ? "" : device) }),
      done: ({ RecoveryCodes }) => this.#finish("The passkey was added.", RecoveryCodes),
    });
  }

  /** @param {import("../protocol.js").Passkey} passkey */
  removePasskey({ ID, Label }) {
    this.#confirm({
      title: "Remove this passkey?",
      about: `“${Label}” will no longer let anybody in. If the device is lost, also end its login under Account.`,
      yes: "Remove",
      send: ({ password }) => this.#app.chat.removePasskey(ID, password),
      done: () => this.#finish("The passkey was removed."),
    });
  }

  addApp() {
    this.#confirm({
      title: "Set up an authenticator app",
      about: "Any app for six-digit codes will do, and so will a password manager.",
      yes: "Continue",
      send: ({ password }) => this.#app.chat.beginTotp(password, { qr: true }),
      done: ({ Secret, URI, QR }) => this.#ask({
        title: "Scan this with the app",
        yes: "Turn on",
        fields: (form) => html`
          ${qrCode(QR, "QR code of the key")}
          <p class="help">On this device, <a href=${URI}>open the app</a> or enter this key:</p>
          ${copyField("totp-secret", "Key", Secret)}
          ${form.field({ ...CODE, label: "The app’s code", hint: "" })}`,
        send: ({ code }) => this.#app.chat.confirmTotp(code, { keepRecoveryCodes: true }),
        done: ({ RecoveryCodes }) => (RecoveryCodes.length
          ? this.#finish("The app is set up.", RecoveryCodes)
          : this.#finish("The app is set up. Your recovery codes still work.")),
      }),
    });
  }

  removeApp() {
    this.#confirm({
      title: "Remove the authenticator app?",
      about: "Its codes will no longer work.",
      yes: "Remove",
      send: ({ password }) => this.#app.chat.removeTotp(password),
      done: () => this.#finish("The app was removed."),
    });
  }

  replaceCodes() {
    this.#confirm({
      title: "Replace your recovery codes?",
      about: "The old ones will no longer work.",
      yes: "Replace",
      send: ({ password }) => this.#app.chat.replaceRecoveryCodes(password),
      done: ({ RecoveryCodes }) => this.#finish("You have new recovery codes.", RecoveryCodes),
    });
  }

  showLoginCode() {
    this.#confirm({
      title: "Get a code for one login",
      about: "For a terminal, or another place where your passkey does not work.",
      yes: "Get code",
      send: ({ password }) => this.#app.chat.createLoginCode(password),
      done: ({ Code }) => this.#show("Your code", html`
        <p class="help">It works once, together with your password, within ten minutes.</p>
        ${copyField("login-code", "Code", Code)}`),
    });
  }

  /** @param {string} text @param {string[]} [codes] */
  #finish(text, codes) {
    this.#changed(text);
    if (!codes) return;
    const { store } = this.#app;
    const file = `Recovery codes of ${store.name} at ${teamName(store)} (${location.host})\n\n${codes.join("\n")}\n`;
    this.#show("Keep your recovery codes", html`
      <p class="help">If you lose your device, each of them lets you in once, with your password. Keep them somewhere
        else than on that device. They are shown only now.</p>
      <ul class="recovery-codes" id="recovery-codes" data-secret>${codes.map((code) => html`<li>${code}</li>`)}</ul>
      <div class="buttons trailing">
        <button type="button" @click=${(/** @type {any} */ event) => copy(file, event.currentTarget)}>Copy</button>
        <button type="button" @click=${() => saveFile(new Blob([file]), "recovery-codes.txt")}>Download</button>
        <button class="yes" type="button" @click=${() => this.#showing.close()}>I have kept them</button>
      </div>`);
  }

  /** @param {string} title @param {unknown} view */
  #show(title, view) {
    this.#result = { title, view };
    this.#showing.show(".form button");
  }
}
