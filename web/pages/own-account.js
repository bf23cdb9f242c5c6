// The page Account for somebody who is logged in: the password, logins and tokens, and the features' sections.

import { FormDialog } from "../dialogs/form-dialog.js";
import { NewToken } from "../dialogs/token.js";
import { logOut } from "../frame/log-out.js";
import { showGrants } from "../people/grants.js";
import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { t } from "../text/i18n.js";
import { roleText } from "../text/words.js";
import { avatar } from "../ui/avatar.js";
import { dateText } from "../ui/element.js";
import { untilText } from "../ui/external.js";
import { Form, NEW_PASSWORD, passwordMismatch, REPEAT_PASSWORD } from "../ui/form.js";
import { asOwnPassword, PASSWORD } from "../ui/login-parts.js";
import { nameView } from "../ui/person-name.js";
import { html } from "../ui/render.js";
import { SessionList } from "../ui/session-list.js";
import { ownDataSection } from "./own-data.js";

export class OwnAccount {
  #app;
  #form;
  #data;
  #sessions;
  #password;
  #token;
  #sections;
  #draw;
  #hasPassword = true;
  #isPasswordKnown = false;
  #loads = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    const { store, chat } = (this.#app = app);
    this.#draw = draw;
    this.#form = new Form("profile", draw);
    this.#data = new Form("own-data", draw);
    this.#sessions = new SessionList(app, "own-sessions", draw);
    const failed = (/** @type {unknown} */ problem) => this.#form.fail(problem);
    this.#token = new NewToken(app, { created: () => this.#sessions.load(), failed });
    this.#password = new FormDialog({
      name: "change-password",
      title: t("Change password"),
      yes: t("Save"),
      fields: (/** @type {Form} */ form) => html`
        <input name="username" autocomplete="username" hidden .value=${store.name} />
        ${form.field({ ...PASSWORD, name: "old", label: t("Current password") })}
        ${form.field({ ...NEW_PASSWORD, label: t("New password") })}
        ${form.field(REPEAT_PASSWORD)}
      `,
      check: /** @type {any} */ (passwordMismatch),
      send: (/** @type {Record<string, string>} */ { old, password }) =>
        chat.changePassword({ password: old, newPassword: password }).catch(asOwnPassword),
      done: () => {
        this.#forgetPasswordKnown();
        this.#form.setStatus(t("Your password was changed. All your other logins have ended."));
        showGrants(app, undefined, "password");
        this.#sessions.load();
      },
      failed,
    });
    this.#sections = slots.accountSections.all({ form: this.#form, draw, setHasPassword: (has) => (this.#hasPassword = has) });
    store.on("grants", () => store.shown === "account" && store.account && this.enter());
  }

  enter() {
    this.#sessions.load();
    for (const section of this.#sections) section.enter();
    this.#loadPasswordKnown();
  }

  async #loadPasswordKnown() {
    const load = ++this.#loads;
    const me = await this.#app.chat.me().catch(() => null); // The list of logins shows that the server does not answer.
    if (!me || load !== this.#loads) return;
    this.#isPasswordKnown = Boolean(me.PasswordKnown);
    this.#draw();
  }

  #forgetPasswordKnown() {
    this.#loads += 1;
    this.#isPasswordKnown = false;
  }

  leave() {
    this.#forgetPasswordKnown();
    this.#hasPassword = true;
    for (const section of this.#sections) section.leave();
    this.#password.discard();
    this.#token.request.dialog.close();
    this.#sessions.reset();
    this.#data.reset();
    this.#form.reset();
  }

  view() {
    const { User, Role, CreatedAt, Until } = this.#app.store.account;
    const handle = people.get(User)?.DisplayName && html`<bdi>@${User}</bdi> · `;
    return html`<div id="account-own">
      <div class="section-head">
        <div class="who profile" id="account-facts">
          ${avatar(User)}
          <div>
            <h2>${nameView(User)}</h2>
            <p class="help">${handle}${roleText(Role)}${Until && ` · ${untilText(Until)}`} · ${t("joined {date}", { date: dateText(new Date(CreatedAt)) })}</p>
          </div>
        </div>
        <div class="buttons">
          <button id="to-change-password" type="button" aria-haspopup="dialog" ?hidden=${!this.#hasPassword}
            @click=${() => this.#password.show()}>${t("Change password")}</button>
          <button id="logout" type="button"
            @click=${() => this.#form.run(() => logOut(this.#app))}>${t("Log out")}</button>
        </div>
      </div>
      ${this.#isPasswordKnown && this.#hasPassword && html`<p id="password-known">
        ${t("Until you change the password that an administrator chose for you, each private room that you enter shows a note about it.")}</p>`}
      ${this.#form.status()}
      ${this.#sections.map((section) => section.view())}
      <section>
        <div class="section-head">
          <div><h2>${/* Translators: A login is a session in a browser, not a user name. */ t("Logins and tokens")}</h2><p class="help">${t("The browsers and programs that can use your account.")}</p></div>
          <button id="to-make-token" type="button" aria-haspopup="dialog"
            @click=${() => this.#token.request.show()}>${t("Create API token")}</button>
        </div>
        ${this.#sessions.view()}
      </section>
      <section>
        <div class="section-head">
          <div><h2>${t("Tokens and invites you created")}</h2><p class="help">${t("The webhooks, links and tokens that were created with your account.")}</p></div>
          <button id="to-grants" type="button" aria-haspopup="dialog"
            @click=${() => this.#form.run(() => showGrants(this.#app))}>${/* Translators: A button that opens a list to check. */ t("Review")}</button>
        </div>
      </section>
      ${ownDataSection(this.#app, this.#data)}
    </div>`;
  }
}
