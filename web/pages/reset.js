// The page behind a reset link, #//reset/CODE: choose a password, or connect the account to single sign-on.

import { showAfterReset } from "../people/grants.js";
import { slots } from "../slots.js";
import { read } from "../state/storage.js";
import { logo, teamName } from "../team/brand.js";
import { sentences, t, tx } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { updateEntry } from "../ui/back.js";
import { hasMouse, permalink } from "../ui/element.js";
import { Form, NEW_PASSWORD, passwordMismatch, REPEAT_PASSWORD } from "../ui/form.js";
import { OR } from "../ui/login-parts.js";
import { html } from "../ui/render.js";
import { snackbar } from "../ui/snackbar.js";

/** @typedef {{ code?: string, passing?: boolean }} Problem */

const SAVED = t("Your password was saved.");
const isDeadLink = (/** @type {Problem | null} */ problem) => Boolean(problem?.code?.startsWith("reset_link_"));

export class ResetPage {
  #app;
  #draw;
  #form;
  #signOn;
  /** @type {string | null} */
  #code = null;
  /** @type {import("../protocol.js").ResetFacts | null} */
  #facts = null;
  /** @type {Problem | null} */
  #problem = null;
  /** The password may be set, although the answer was lost. */
  #isUnsure = false;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("reset-form", draw);
    this.#signOn = new Form("reset-sign-on", draw);
    app.store.on("team", draw);
    addEventListener("hashchange", () => location.hash.startsWith("#//reset/") && this.enter());
  }

  enter() {
    const code = /^#\/\/reset\/(\w*)/.exec(location.hash)?.[1] ?? "";
    if (code !== this.#code && !this.#form.busy) this.#check(code);
  }

  leave() {
    if (this.#form.busy) return;
    this.#code = this.#facts = this.#problem = null;
    this.#form.reset();
  }

  /** @param {string} code */
  async #check(code) {
    [this.#code, this.#facts, this.#problem, this.#isUnsure] = [code, null, null, false];
    this.#draw();
    const outcome = await this.#app.chat.checkResetLink(code).then((facts) => [facts, null], (error) => [null, error]);
    if (code !== this.#code) return;
    [this.#facts, this.#problem] = outcome;
    this.#draw();
    const way = slots.loginProviders.items.length ? this.#signOn.id : "reset-form-password";
    const first = this.#facts?.SecondFactor ? "reset-form-code" : way;
    if (hasMouse()) document.getElementById(first)?.focus();
  }

  /** @param {{ password: string, again: string }} values */
  async #submit(values) {
    const errors = passwordMismatch(values);
    if (errors) return this.#form.reject(errors);
    const wasMailed = Boolean(this.#facts?.Mailed);
    if (!(await this.#form.run(() => this.#getIn(values.password)))) return false;
    // The back button must not lead to a spent link.
    updateEntry({}, permalink(read("room", "general")));
    dispatchEvent(new HashChangeEvent("hashchange"));
    snackbar(SAVED);
    showAfterReset(this.#app, wasMailed, SAVED);
    return true;
  }

  /** The field for the code serves both ways in, so it is in neither form. @param {KeyboardEvent} event */
  #onCodeKey(event) {
    if (event.key !== "Enter" || event.isComposing) return;
    event.preventDefault();
    const password = /** @type {HTMLInputElement | null} */ (document.getElementById("reset-form-password"));
    if (!password) document.getElementById(this.#signOn.id)?.click();
    else if (password.value) password.form?.requestSubmit();
    else password.focus();
  }

  /** The typed code, or else a passkey's answer. @returns {Promise<import("../slot-items.js").Proof>} */
  async #factor() {
    const field = /** @type {HTMLInputElement | null} */ (document.getElementById("reset-form-code"));
    return (field && slots.secondFactors.items[0]?.prove(field.value)) ?? {};
  }

  /** @param {string} password */
  async #getIn(password) {
    const { chat } = this.#app;
    try {
      await chat.useResetLink({ link: this.#code ?? "", password, ...(await this.#factor()) });
    } catch (thrown) {
      const problem = /** @type {Problem} */ (thrown);
      if (problem.passing) this.#isUnsure = true;
      else if (this.#isUnsure && (await chat.login({ user: this.#facts?.User ?? "", password }).catch(() => null))) return;
      if (isDeadLink(problem)) this.#problem = problem;
      throw thrown;
    }
  }

  view() {
    if (this.#code === null) return null;
    const { store } = this.#app;
    const welcome = tx("Your account at {team}", { team: html`<bdi>${teamName(store)}</bdi>` });
    return html`<div class="entrance form">
      ${logo(store)}
      <h2>${isDeadLink(this.#problem) ? t("This link does not work") : welcome}</h2>
      ${this.#problem ? this.#failure(this.#problem) : this.#choices()}
    </div>`;
  }

  /** @param {Problem} problem */
  #failure(problem) {
    const onward = this.#app.store.account
      ? html`<a class="button" href="#/">${t("Back to the chat")}</a>`
      : html`<a class="button" href="#//account">${t("Log in")}</a>`;
    const again = html`<button type="button" @click=${() => this.#check(this.#code ?? "")}>${t("Try again")}</button>`;
    const forgotten = isDeadLink(problem) && slots.forgottenPasswords.first();
    // The usual text sends people to an administrator.
    const text = forgotten && problem.code === "reset_link_expired" ? t("This link has expired. Ask for a new one.") : errorText(problem);
    return html`<p class="status-line bad" role="alert">${text}</p>${isDeadLink(problem) ? onward : again}${forgotten}`;
  }

  #choices() {
    if (!this.#facts) return html`<p class="help" role="status">${t("Checking the link…")}</p>`;
    const [{ User, DisplayName, MayUsePassword, SecondFactor }, [provider], form] = [this.#facts, slots.loginProviders.items, this.#form];
    const name = html`<b><bdi>${User}</bdi></b>`;
    return html`
      <p class="help" id="reset-about">
        ${DisplayName
          ? tx("This link is for {displayName}, whose name here is {user}.", { displayName: html`<bdi>${DisplayName}</bdi>`, user: name })
          : tx("This link is for {user}.", { user: name })}${" "}
        ${sentences(provider ? t("Choose how you will log in to this account.") : t("Choose a password."), t("The link works once."))}
      </p>
      ${SecondFactor && html`<div @keydown=${this.#onCodeKey.bind(this)}>${slots.secondFactors.items[0]?.field(form, true)}</div>`}
      ${provider?.button(this.#signOn, { purpose: "link", code: this.#code ?? "", factor: () => this.#factor() })}
      ${provider && MayUsePassword && OR}
      ${MayUsePassword && form.view((/** @type {any} */ values) => this.#submit(values), html`
        <input name="username" autocomplete="username" hidden .value=${User} />
        ${form.field({ ...NEW_PASSWORD, label: t("New password") })}
        ${form.field(REPEAT_PASSWORD)}
        ${form.submitButton(t("Save and log in"))}
        ${form.status()}
      `)}`;
  }
}
