// One's own account. Guests log in or register here; others change their password and manage logins and tokens.

import { untilText } from "../ui/external.js";
import { FormDialog } from "../dialogs/form-dialog.js";
import { NewToken } from "../dialogs/token.js";
import { askPasskey, CODE, passkeyButton } from "../factors/login.js";
import { showGrants } from "../people/grants.js";
import { people } from "../state/people.js";
import { OR } from "../sign-on/provider.js";
import { logo, teamName } from "../team/brand.js";
import { setupHint } from "../team/setup-hint.js";
import { cleanName, NAME_MAX_BYTES } from "../text/names.js";
import { byteLength } from "../text/units.js";
import { endedText, errorText, FIRST_ADMIN, roleText } from "../text/words.js";
import { avatar } from "../ui/avatar.js";
import { dateText, permalink } from "../ui/element.js";
import { Form, NAME, NEW_PASSWORD, passwordMismatch, REPEAT_PASSWORD } from "../ui/form.js";
import { nameView } from "../ui/person-name.js";
import { html } from "../ui/render.js";
import { SessionList } from "../ui/session-list.js";

const ABOUT_ACCOUNTS = {
  open: "Anyone can post under any name here. Accounts are only needed for administration.",
  optional: "You can read and post as a guest. With an account, nobody else can use your name.",
  required: errorText({ code: "registration_closed" }),
};
const FIRST = "You are on the server's own machine, so you can create the administrator, who then adds everyone else.";
const BARRED = "Log in to read and write messages.";
const FORGOT = "Forgot your password, or never had one? Ask an administrator for a link to your account.";
const KEPT = "Your drafts are kept, and unsent messages go out when you log in.";

const OWN_NAME = { ...NAME, autocomplete: "username" };
const PASSWORD = { type: "password", autocomplete: "current-password", codes: /^login_failed/ };

export function asOwnPassword(problem) {
  throw problem.code === "login_failed" ? { code: "login_failed_own" } : problem;
}

function backToRoom(store) {
  if (store.page === "account" || store.page === "profile") location.hash = permalink(store.room || "general");
}

// Asks first if messages are unsent. Rejects with a Problem.
export async function logOut({ store, chat, ask }) {
  const explain = "Your unsent messages stay in this browser until you log in here again.";
  if (store.outbox.size && !(await ask("Log out now?", { explain, yes: "Log out" }))) return;
  await chat.logout();
  store.changed("logout");
  backToRoom(store);
}

export class AccountPage {
  #app;
  #draw;
  #chosen = null; // the guest's choice of #login or #register
  #login;
  #register;
  #signOn;
  #passkey;
  #needsCode = false;
  #connect;
  #own = null; // { Linked, HasPassword }, where there is single sign-on
  #profile;
  #sessions;
  #password;
  #token;

  constructor(app, draw) {
    const { store, chat } = (this.#app = app);
    this.#draw = draw;
    this.#login = new Form("login", draw);
    this.#register = new Form("register", draw);
    this.#signOn = new Form("sign-on", draw);
    this.#passkey = new Form("passkey-login", draw);
    this.#profile = new Form("profile", draw);
    this.#sessions = new SessionList(app, "own-sessions", draw);
    const failed = (problem) => this.#profile.fail(problem);
    this.#token = new NewToken(app, { created: () => this.#sessions.load(), failed });
    this.#password = new FormDialog({
      name: "change-password",
      title: "Change password",
      yes: "Save",
      fields: (form) => html`
        <input name="username" autocomplete="username" hidden .value=${store.name} />
        ${form.field({ ...PASSWORD, name: "old", label: "Current password" })}
        ${form.field({ ...NEW_PASSWORD, label: "New password" })}
        ${form.field(REPEAT_PASSWORD)}
      `,
      check: passwordMismatch,
      send: ({ old, password }) => chat.changePassword({ password: old, newPassword: password }).catch(asOwnPassword),
      done: () => {
        this.#profile.setStatus("Your password was changed. All your other logins have ended.");
        showGrants(app, undefined, "password");
        this.#sessions.load();
      },
      failed,
    });
    this.#connect = new FormDialog({
      name: "connect-sign-on",
      title: "Connect single sign-on",
      yes: "Continue",
      fields: (form) => form.field({ ...PASSWORD, name: "password", label: "Your password" }),
      send: ({ password }) => app.signOn.begin({ purpose: "link", password }).catch(asOwnPassword),
      done: () => {},
      failed,
    });
    store.on("account", draw);
    store.on("grants", () => store.shown === "account" && this.enter());
    store.on("team", draw);
    store.on("people", () => store.shown === "account" && draw());
    store.on("connection", () => store.ended && draw());
  }

  enter() {
    this.#draw();
    const { store, signOn } = this.#app;
    if (!store.account) return;
    this.#sessions.load();
    if (signOn.isOn) signOn.own().then((own) => {
      this.#own = own;
      this.#draw();
    }, () => {});
  }

  leave() {
    this.#chosen = this.#own = null;
    this.#needsCode = false;
    this.#signOn.reset();
    this.#passkey.reset();
    this.#connect.discard();
    this.#password.discard();
    this.#token.request.dialog.close();
    this.#sessions.reset();
    this.#profile.reset();
    for (const form of [this.#login, this.#register]) if (!form.busy) form.reset();
  }

  async #logIn(form, values) {
    const { store, chat } = this.#app;
    const given = { user: cleanName(values.user), password: values.password };
    if (!given.user) return form.reject({ user: "Enter a name." });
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

  async #enter(credentials) {
    await this.#app.chat.login(credentials).catch((problem) => {
      // The field must be there to show the refusal.
      this.#needsCode ||= problem.code === "code_required";
      this.#draw();
      throw problem;
    });
    // The hidden form may hold a password too.
    for (const { id } of [this.#login, this.#register]) this.#app.find(id).reset();
    backToRoom(this.#app.store);
  }

  view() {
    const { account } = this.#app.store;
    return html`
      <div class="entrance form" id="account-guest" ?hidden=${account}>${this.#guestView()}</div>
      ${account && this.#ownView(account)}
      ${!this.#app.store.barred && setupHint(this.#app.store)}
    `;
  }

  #notice() {
    const { ended, barred, guestAdmin, other, connection, mayCreateFirstAdmin } = this.#app.store;
    if (ended) return `${endedText(ended, other && connection.node?.host)} ${KEPT}`;
    if (!barred || mayCreateFirstAdmin) return "";
    if (guestAdmin !== "elsewhere") return BARRED;
    return `This chat needs an account, and has no administrator yet. ${FIRST_ADMIN}`;
  }

  #guestView() {
    const { auth, mayCreateFirstAdmin, ended } = this.#app.store;
    const [login, register] = [this.#login, this.#register];
    const { store, signOn } = this.#app;
    const mayRegister = (auth !== "required" && !signOn.isOnly) || mayCreateFirstAdmin;
    const registers = mayRegister && (this.#chosen ? this.#chosen === register : mayCreateFirstAdmin);
    const title = mayCreateFirstAdmin ? "Create the administrator" : "Create an account";
    const toggle = () => {
      this.#chosen = registers ? login : register;
      this.#draw();
      this.#app.find(this.#chosen.id).elements.user.focus();
    };
    const byPassword = html`
      ${login.view((values) => this.#logIn(login, values), html`
        ${login.field(OWN_NAME)}
        ${login.field({ ...PASSWORD, name: "password", label: "Password" })}
        ${this.#needsCode && login.field({ ...CODE, optional: true })}
        ${login.submitButton("Log in")}
        ${login.status()}
      `)}
      ${passkeyButton(this.#passkey, {
        label: "Log in with a passkey",
        run: async () => this.#enter({ passkey: await askPasskey(this.#app.chat) }),
        explains: this.#needsCode,
      })}
      <p class="help" id="login-forgot">${FORGOT}</p>`;
    return html`
      ${logo(store)}
      <h2 ?hidden=${registers}>Welcome to <bdi>${teamName(store)}</bdi></h2>
      <p class=${ended ? "status-line bad" : "help"} id="account-status" role="status">${this.#notice()}</p>
      <div class="form" ?hidden=${registers} @input=${() => (this.#chosen = login)}>
        ${signOn.button(this.#signOn)}
        ${signOn.isOnly
          ? html`<details><summary>Administrators and external people: use a password</summary><div class="form">${byPassword}</div></details>`
          : [signOn.isOn && OR, byPassword]}
      </div>
      <div ?hidden=${!registers}>
        ${register.view((values) => this.#logIn(register, values), html`
          <h2 id="register-title">${title}</h2>
          ${[OWN_NAME, NEW_PASSWORD, REPEAT_PASSWORD].map((field) => register.field(field))}
          ${register.submitButton("Create account")}
          ${register.status()}
        `)}
      </div>
      <section class="form" ?hidden=${signOn.isOn && !mayRegister}>
        <p class="help" id="register-note">${mayCreateFirstAdmin ? FIRST : ABOUT_ACCOUNTS[auth]}</p>
        <button id="account-switch" type="button" ?hidden=${!mayRegister} @click=${toggle}>
          ${registers ? "I already have an account" : title}
        </button>
      </section>
    `;
  }

  #signOnView({ Linked }) {
    const [{ signOn }, form] = [this.#app, this.#profile];
    const about = Linked ? "This account is connected to" : "Connect this account, and from then on log in with";
    const askPassword = (problem) => {
      if (problem.code !== "proof_required" || !this.#own.HasPassword) throw problem;
      this.#connect.show();
    };
    return html`<section id="own-sign-on">
      <div class="section-head">
        <div><h2>Single sign-on</h2><p class="help">${about} ${signOn.label}.</p></div>
        <button type="button" ?hidden=${Linked} aria-disabled=${form.busy}
          @click=${() => form.run(() => signOn.begin({ purpose: "link" }).catch(askPassword))}>Connect</button>
      </div>
    </section>`;
  }

  #ownView({ User, Role, CreatedAt, Until }) {
    const handle = people.get(User)?.DisplayName && html`<bdi>@${User}</bdi> · `;
    return html`<div id="account-own">
      <div class="section-head">
        <div class="who profile" id="account-facts">
          ${avatar(User)}
          <div>
            <h2>${nameView(User)}</h2>
            <p class="help">${handle}${roleText(Role)}${Until && ` ${untilText(Until)}`} · joined ${dateText(new Date(CreatedAt))}</p>
          </div>
        </div>
        <div class="buttons">
          <button id="to-change-password" type="button" aria-haspopup="dialog" ?hidden=${this.#own?.HasPassword === false}
            @click=${() => this.#password.show()}>Change password</button>
          <button id="logout" type="button"
            @click=${() => this.#profile.run(() => logOut(this.#app))}>Log out</button>
        </div>
      </div>
      ${this.#profile.status()}
      ${this.#own && this.#signOnView(this.#own)}
      <section>
        <div class="section-head">
          <div><h2>Logins and tokens</h2><p class="help">The browsers and programs that can use your account.</p></div>
          <button id="to-make-token" type="button" aria-haspopup="dialog"
            @click=${() => this.#token.request.show()}>Create API token</button>
        </div>
        ${this.#sessions.view()}
      </section>
      <section>
        <div class="section-head">
          <div><h2>Access given</h2><p class="help">The hooks, links and tokens that were made with your account.</p></div>
          <button id="to-grants" type="button" aria-haspopup="dialog"
            @click=${() => this.#profile.run(() => showGrants(this.#app))}>Review</button>
        </div>
      </section>
    </div>`;
  }
}
