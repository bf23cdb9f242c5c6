// Where a sign-on ends if there is something to say, #//sign-on/CODE. The words are ours: an address can say anything.

import { logo } from "../team/brand.js";
import { sentences, t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

const SEE_LOG = t("An administrator can find the reason in the server's log.");
/** @type {Map<string, string>} */
const TEXTS = new Map(Object.entries({
  sign_on_off: t("This chat has no single sign-on."),
  sign_on_expired: t("The sign-on took too long, was already completed, or was started in another browser."),
  sign_on_refused: t("Your login provider did not let you in, or you cancelled there."),
  sign_on_invalid: sentences(t("The response from your login provider was not accepted."), SEE_LOG),
  sign_on_other_person: t("The identity that you used at your login provider does not belong to this account."),
  sign_on_not_admitted: t("Your login provider knows you, but you are not admitted to this chat. Ask an administrator."),
  sign_on_invite_required: t("This chat is only for invited people. Ask an administrator for an invite link, and sign on from there."),
  sign_on_external: t("You seem to be an external person in this chat, so log in with your password. If you have none, or you belong to the team, ask an administrator for an invite."),
  sign_on_has_account: t("You seem to have an account in this chat already. Log in with its password, and choose “Connect” under Settings › Account. If you cannot, ask an administrator for a reset link, or for an invite if the account is not yours."),
  sign_on_suspended: t("Single sign-on is suspended for your account, because your password was reset. Log in with the new password and confirm the sign-on when you are asked. If you have no password, ask an administrator for a reset link."),
  sign_on_return_invalid: t("The link that you followed leads away from this chat."),
  invite_invalid: t("Your invite link was revoked. Ask an administrator for a new one."),
  invite_expired: t("Your invite link has expired. Ask an administrator for a new one."),
  invite_used_up: t("Your invite link is used up. Ask an administrator for a new one."),
  reset_link_invalid: t("Your link was used or revoked meanwhile. Ask an administrator for a new one."),
  reset_link_expired: t("Your link has expired. Ask an administrator for a new one."),
}));
const RENEWED = html`
  <h2>${t("You will stay logged in")}</h2>
  <p class="help">${t("You can close this tab.")}</p>
  <a class="button" href="#/">${t("Back to the chat")}</a>`;

export class OutcomePage {
  #app;
  #draw;
  #form;
  #signOn;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {import("./provider.js").SignOn} signOn */
  constructor(app, draw, signOn) {
    this.#signOn = signOn;
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("sign-on-again", draw);
    for (const topic of ["team", "account"]) app.store.on(topic, draw);
    addEventListener("hashchange", draw);
  }

  enter() {
    this.#draw();
  }

  leave() {
    this.#form.reset();
  }

  view() {
    const code = /^#\/\/sign-on\/(\w*)/.exec(location.hash)?.[1];
    if (code === undefined) return null;
    const content = code === "name_taken" ? this.#nameTaken() : code === "renewed" ? RENEWED : this.#failure(code);
    return html`<div class="entrance form">${logo(this.#app.store)}${content}</div>`;
  }

  #nameTaken() {
    const name = this.#app.store.name;
    return html`
      <h2>${t("You are logged in as {user}", { user: name })}</h2>
      <p class="help">${t("Another account has your usual name, so you were given a different name.")}</p>
      <p class="help">
        ${t("Is that other account yours, perhaps from your team's earlier chat? Then open your personal link, or ask an " +
          "administrator for one. It connects your login to that account, with all its messages.")}
      </p>
      <a class="button yes" href="#/">${t("Continue as {name}", { name })}</a>`;
  }

  /** @param {string} code */
  #failure(code) {
    const [{ store }, signOn] = [this.#app, this.#signOn];
    const known = TEXTS.get(code) ?? errorText({ code });
    const text = typeof known === "string" ? known : sentences(t("Something went wrong."), SEE_LOG);
    const needsPassword = code === "sign_on_external" || code === "sign_on_has_account";
    const mayRetry = !needsPassword && code !== "sign_on_suspended" && !code.includes("invite_"); // without a new invite, they would be refused again
    const way = needsPassword ? t("Log in with a password") : t("Back");
    return html`
      <h2>${t("Single sign-on failed")}</h2>
      <p class="status-line bad" role="alert">${text}</p>
      ${!store.account && mayRetry && signOn.button(this.#form)}
      <a class="button" href=${store.account ? "#/" : "#//account"}
        @click=${() => (signOn.hasRefused = needsPassword)}>${store.account ? t("Back to the chat") : way}</a>`;
  }
}
