// One's own account. Guests log in or register here; others change their password and manage logins and tokens.

import { backToRoom } from "../frame/log-out.js";
import { borrowedSwitch } from "../offline/borrowed.js";
import { slots } from "../slots.js";
import { roomsWithUnsent } from "../state/erasing.js";
import { logo, teamName } from "../team/brand.js";
import { setupHint } from "../team/setup-hint.js";
import { sentences, t, tx } from "../text/i18n.js";
import { cleanName, NAME_MAX_BYTES } from "../text/names.js";
import { byteLength } from "../text/units.js";
import { endedText, errorText, FIRST_ADMIN } from "../text/words.js";
import { Form, NAME, NEW_PASSWORD, passwordMismatch, REPEAT_PASSWORD } from "../ui/form.js";
import { LazyPage } from "../ui/lazy-page.js";
import { OR, PASSWORD } from "../ui/login-parts.js";
import { preload } from "../ui/on-demand.js";
import { html } from "../ui/render.js";

const ABOUT_ACCOUNTS = {
  open: t("Anyone can post under any name here. Accounts are only needed for administration."),
  optional: t("You can read and post as a guest. With an account, nobody else can use your name."),
  required: errorText({ code: "registration_closed" }),
};
const FIRST = t("You are on the server's own machine, so you can create the administrator, who then adds everyone else.");
const BARRED = t("Log in to read and write messages.");
const FORGOT = t("Forgot your password, or never had one? Ask an administrator for a link to your account.");
const KEPT = t("Drafts and unsent messages of the last login wait in this browser. They are erased if somebody else logs in.");

const OWN_NAME = { ...NAME, autocomplete: "username" };
const NAME_OR_ADDRESS = { ...OWN_NAME, label: t("Your name or e-mail address") };

export class AccountPage {
  #app;
  #draw;
  #chosen = null; // the guest's choice of #login or #register
  #login;
  #register;
  #signOn;
  #passkey;
  #needsCode = false;
  #limit = null; // the last `too_many_logins`, and when it ends
  #own;

  constructor(app, draw) {
    const { store } = (this.#app = app);
    this.#draw = draw;
    this.#login = new Form("login", draw);
    this.#register = new Form("register", draw);
    this.#signOn = new Form("sign-on", draw);
    this.#passkey = new Form("passkey-login", draw);
    this.#own = new LazyPage(async () => new (await import("./own-account.js")).OwnAccount(app, draw), draw);
    preload(app, () => store.account && this.#own.load());
    store.on("account", draw);
    for (const topic of ["team", "identified", "erased"]) store.on(topic, draw);
    store.on("people", () => store.shown === "account" && draw());
    store.on("connection", () => store.ended && draw());
  }

  enter() {
    this.#draw();
    if (this.#app.store.account) this.#own.enter();
  }

  leave() {
    this.#chosen = null;
    this.#needsCode = false;
    this.#signOn.reset();
    this.#passkey.reset();
    this.#own.leave();
    for (const form of [this.#login, this.#register]) if (!form.busy) form.reset();
  }

  async #logIn(form, values) {
    const { store, chat } = this.#app;
    const given = { user: cleanName(values.user), password: values.password };
    if (!given.user) return form.reject({ user: t("Enter a name.") });
    const isTooLong = byteLength(given.user) > NAME_MAX_BYTES;
    const errors = isTooLong ? { user: errorText({ code: "user_too_long" }) } : passwordMismatch(values);
    if (errors) return form.reject(errors);
    return form.run(async () => {
      if (form === this.#register) {
        await (store.mayCreateFirstAdmin ? chat.createUser({ ...given, role: "admin" }) : chat.register(given));
      }
      await this.#enter({ ...given, code: values.code });
    });
  }

  // After a reset, a passkey counts only beside the new password.
  #acceptedPassword() {
    const { user, password } = this.#app.find(this.#login.id).elements;
    return this.#needsCode ? { user: cleanName(user.value), password: password.value } : {};
  }

  async #enter(credentials) {
    await this.#app.chat.login(credentials).catch((problem) => {
      // The field must be there to show the refusal.
      this.#needsCode ||= problem.code === "code_required";
      this.#draw();
      if (problem.code === "too_many_logins") this.#limit = { problem, endMs: performance.now() + problem.retryAfterMs };
      // Meanwhile the node calls any password wrong for the account's address, so as not to show whose it is.
      throw problem.code === "login_failed" && performance.now() < this.#limit?.endMs ? this.#limit.problem : problem;
    });
    // The hidden form may hold a password too.
    for (const { id } of [this.#login, this.#register]) this.#app.find(id).reset();
    backToRoom(this.#app.store, this.#app.store.linkedID);
  }

  view() {
    const { account } = this.#app.store;
    return html`
      <div class="entrance form" id="account-guest" ?hidden=${account}>${this.#guestView()}</div>
      ${account && this.#own.view()}
      ${!this.#app.store.barred && setupHint(this.#app.store)}
    `;
  }

  #notice() {
    const { ended, barred, guestAdmin, other, connection, mayCreateFirstAdmin } = this.#app.store;
    if (ended) return endedText(ended, other && connection.node?.host);
    if (!barred || mayCreateFirstAdmin) return "";
    if (guestAdmin !== "elsewhere") return BARRED;
    return sentences(t("This chat needs an account, and has no administrator yet."), FIRST_ADMIN);
  }

  // A login that has ended by itself gave no chance to ask about unsent text.
  #keptView() {
    const { store, ask } = this.#app;
    const erase = async () => {
      const options = { explain: t("This cannot be undone."), yes: t("Erase"), danger: true };
      if (!(await ask(t("Erase the unsent text?"), options)) || store.account) return;
      store.changed("logout");
    };
    return !store.account && !store.isUnidentified && store.owner > 0 && roomsWithUnsent(store.owner).length > 0 && html`
      <p class="help" id="account-kept">${KEPT}</p>
      <button id="account-erase" type="button" @click=${erase}>${t("Erase them now")}</button>`;
  }

  #guestView() {
    const { mayCreateFirstAdmin, ended, barred, guestAdmin } = this.#app.store;
    // Before the setup, a visitor from elsewhere is refused although the team is not closed.
    const auth = barred && guestAdmin === "elsewhere" ? "required" : this.#app.store.auth;
    const [login, register] = [this.#login, this.#register];
    const [{ store }, [provider], [factor]] = [this.#app, slots.loginProviders.items, slots.secondFactors.items];
    const mayRegister = (auth !== "required" && !provider?.isOnly) || mayCreateFirstAdmin;
    const registers = mayRegister && (this.#chosen ? this.#chosen === register : mayCreateFirstAdmin);
    const title = mayCreateFirstAdmin ? t("Create the administrator") : t("Create an account");
    const toggle = () => {
      this.#chosen = registers ? login : register;
      this.#draw();
      this.#app.find(this.#chosen.id).elements.user.focus();
    };
    const byPassword = html`
      ${login.view((values) => this.#logIn(login, values), html`
        ${login.field(NAME_OR_ADDRESS)}
        ${login.field({ ...PASSWORD, name: "password", label: t("Password") })}
        ${this.#needsCode && factor?.field(login)}
        ${login.submitButton(t("Log in"))}
        ${login.status()}
      `)}
      ${factor?.button(this.#passkey, (proof) => this.#enter({ ...this.#acceptedPassword(), ...proof }), this.#needsCode)}
      ${slots.forgottenPasswords.first() ?? html`<p class="help" id="login-forgot">${FORGOT}</p>`}`;
    return html`
      ${logo(store)}
      <h2 ?hidden=${registers}>${tx("Welcome to {team}", { team: html`<bdi>${teamName(store)}</bdi>` })}</h2>
      <p class=${ended ? "status-line bad" : "help"} id="account-status" role="status">${this.#notice()}</p>
      ${this.#keptView()}
      <div class="form" ?hidden=${registers} @input=${() => (this.#chosen = login)}>
        ${provider?.button(this.#signOn)}
        ${provider?.isOnly
          ? html`<details ?open=${provider.hasRefused}><summary>${t("Administrators and external people: use a password")}</summary><div class="form">${byPassword}</div></details>`
          : [provider && OR, byPassword]}
        ${borrowedSwitch(this.#app)}
      </div>
      <div ?hidden=${!registers}>
        ${register.view((values) => this.#logIn(register, values), html`
          <h2 id="register-title">${title}</h2>
          ${[OWN_NAME, NEW_PASSWORD, REPEAT_PASSWORD].map((field) => register.field(field))}
          ${register.submitButton(t("Create account"))}
          ${register.status()}
        `)}
      </div>
      <section class="form" ?hidden=${provider && !mayRegister}>
        <p class="help" id="register-note">${mayCreateFirstAdmin ? FIRST : ABOUT_ACCOUNTS[auth]}</p>
        <button id="account-switch" type="button" ?hidden=${!mayRegister} @click=${toggle}>
          ${registers ? t("I already have an account") : title}
        </button>
      </section>
      ${slots.loginLinks.items}
    `;
  }
}
