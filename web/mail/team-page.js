// The administrators' page of mail: how sending goes, a test mail, personal links, and the server.

import { isRefusal } from "../state/rights.js";
import { t, tx } from "../text/i18n.js";
import { numberText } from "../text/units.js";
import { refusalView } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { filledField } from "../ui/mail-parts.js";
import { html } from "../ui/render.js";
import { personalLinksView } from "./personal-links.js";
import { serverForm } from "./server-form.js";

/** @typedef {import("../protocol.js").TeamMail} TeamMail */

const REFRESH_MS = 3000;
const TEST_TO = { name: "to", label: t("Send a test mail to"), hint: t("It uses the saved settings."), mode: "email", autocomplete: "email", codes: /^(email|to)_/ };

export class MailPage {
  #app;
  #draw;
  #state;
  #server;
  #test;
  #links;
  /** @type {TeamMail | null} */
  #mail = null;
  /** @type {import("../protocol.js").MyMail | null} */
  #own = null;
  /** @type {unknown} */
  #refusal = null;
  #loads = 0;
  #timer = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#state = new Form("mail-state", draw);
    this.#server = new Form("mail-server", draw);
    this.#test = new Form("mail-test", draw);
    this.#links = new Form("mail-links", draw);
  }

  async enter() {
    const [{ chat, store }, load] = [this.#app, ++this.#loads];
    if (!store.shows("mail")) return;
    try {
      const [mail, own] = await Promise.all([chat.mailSettings(), store.account && chat.myMail()]);
      if (load !== this.#loads) return;
      [this.#mail, this.#own] = [mail, own];
      this.#state.setStatus("");
    } catch (problem) {
      if (load !== this.#loads) return;
      if (isRefusal(Object(problem))) this.#refusal = problem;
      else this.#state.fail(problem);
    }
    clearTimeout(this.#timer);
    if (this.#mail?.Waiting && !this.#refusal) this.#timer = setTimeout(() => this.enter(), REFRESH_MS);
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    clearTimeout(this.#timer);
    this.#mail = this.#own = this.#refusal = null;
    for (const form of [this.#state, this.#server, this.#test, this.#links]) form.reset();
  }

  /** Changes the settings, and shows the result. @param {() => Promise<unknown>} call @param {string} done @returns {Promise<boolean>} */
  #change(call, done) {
    this.#test.reset();
    return this.#server.run(() => call().then(() => this.enter()), done);
  }

  /** @param {NonNullable<Parameters<import("../app.js").Chat["setMailSettings"]>[0]>} change */
  #save(change) {
    const isNew = change.on && (change.password || change.url !== this.#mail?.URL);
    return this.#change(() => this.#app.chat.setMailSettings(change), isNew ? t("Saved. Send a test mail to check the settings.") : t("The settings were saved."));
  }

  async #remove() {
    const { ask, chat, find } = this.#app;
    const explain = t("Its password and the mails that wait are deleted. People's addresses stay confirmed.");
    if (!(await ask(t("Remove the mail server?"), { explain, yes: t("Remove"), danger: true }))) return;
    if (await this.#change(() => chat.removeMailServer(), t("The mail server was removed."))) /** @type {HTMLFormElement | null} */ (find("mail-server"))?.reset();
  }

  /** @param {Record<string, string>} values */
  async #sendTest({ to }) {
    await this.#test.run(() => this.#app.chat.testMail({ to: to.trim() }), t("The mail server took the test mail. If it does not arrive, look in the spam folder."));
    this.enter();
  }

  view() {
    const [mail, test] = [this.#mail, this.#test];
    if (this.#refusal) return refusalView("mail", this.#refusal);
    if (!mail) return this.#state.status();
    const remove = mail.URL && html`<button id="mail-server-remove" type="button" @click=${() => this.#remove()}>${t("Remove the server")}</button>`;
    return html`
      <h2>${t("Mail")}</h2>
      <p class="help">${t("With a mail server, the chat sends invites, links for forgotten passwords, unread mentions and direct messages, and warnings for administrators.")}</p>
      ${this.#state.status()}
      ${mail.URL && this.#stateView(mail)}
      <section><h2>${t("Settings")}</h2>${serverForm(this.#server, mail, this.#save.bind(this), remove)}</section>
      ${mail.On && html`
        <section>
          <h2>${t("Test mail")}</h2>
          ${test.view(this.#sendTest.bind(this), html`
            ${filledField(test, TEST_TO, this.#own?.Confirmed || this.#own?.Suggested || "")}
            <div class="buttons">${test.submitButton(t("Send"))}</div>
            ${test.status()}
          `)}
        </section>
        ${personalLinksView(this.#app, this.#links, mail.WithoutLink, () => this.enter())}`}`;
  }

  /** @param {TeamMail} mail */
  #stateView({ On, Suspended, NeedsPassword, Waiting, SentAt, Error: reason, FailedAt, Confirmed }) {
    const settingsLink = (/** @type {unknown} */ content) => html`<a href="#//notifications">${content}</a>`;
    return html`
      ${!On && html`<p class="status-line bad" id="mail-off">${Suspended
        ? t("Mail is suspended, because whoever set it up has left or had their password reset. Check the settings below before you turn it on. Mails wait until then.")
        : t("Mail is off. Restoring a backup also turns it off.")}</p>`}
      ${NeedsPassword && html`<p class="status-line bad" id="mail-needs-password">${t("Enter the mail server's password again. Backups do not have it.")}</p>`}
      ${FailedAt && html`<p class="status-line bad" id="mail-error">
        ${t("The last attempt failed: {time}.", { time: momentText(new Date(FailedAt)) })} <span class="mail-reason" lang="en" dir="ltr">${reason}</span>
      </p>`}
      ${On && this.#own && !this.#own.Confirmed && html`<p class="status-line" id="mail-nudge">
        ${tx("<link>Confirm your own address</link> to get the servers' problems and security alerts by mail.", { link: settingsLink })}
      </p>`}
      <dl class="facts" id="mail-facts">
        <div><dt>${t("Mails waiting")}</dt><dd>${numberText(Waiting)}</dd></div>
        <div><dt>${t("Last mail sent")}</dt><dd>${SentAt ? momentText(new Date(SentAt)) : "–"}</dd></div>
        <div><dt>${t("Confirmed addresses")}</dt><dd>${numberText(Confirmed)}</dd></div>
      </dl>`;
  }
}
