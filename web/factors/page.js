// One's own second factors. While the team requires one that the account lacks, this is the only page.

import { logOut } from "../frame/log-out.js";
import { teamName } from "../team/brand.js";
import { momentText, permalink } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";
import { FactorDialogs } from "./dialogs.js";
import { whyNoPasskeys } from "./support.js";

/** @typedef {import("../protocol.js").MyFactors} Factors */

const FEW_CODES = 3;

/** @param {string} id @param {string} label @param {() => unknown} run */
const button = (id, label, run) => html`<button id=${id} type="button" aria-haspopup="dialog" @click=${run}>${label}</button>`;

/** @param {string} title @param {unknown} about @param {unknown} buttons @param {unknown} [more] */
const section = (title, about, buttons, more) => html`<section>
  <div class="section-head"><div><h2>${title}</h2><p class="help">${about}</p></div><div class="buttons">${buttons}</div></div>
  ${more}
</section>`;

export class TwoStepPage {
  #app;
  #form;
  #dialogs;
  /** @type {Factors | null} */
  #factors = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#form = new Form("two-step", draw);
    this.#dialogs = new FactorDialogs(app, (text) => this.#changed(text));
  }

  enter(done = "") {
    if (!this.#app.store.account) return;
    this.#form.reset();
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const factors = await this.#app.chat.factors();
      if (isCurrent()) this.#factors = factors;
    }, done);
  }

  leave() {
    this.#factors = null;
    this.#dialogs.discard();
    this.#form.reset();
  }

  /** @param {string} text */
  async #changed(text) {
    const { store, chat } = this.#app;
    this.enter(text);
    if (!store.account?.FactorRequired) return;
    await chat.identify().catch(() => {});
    if (store.page === "account") location.hash = permalink(store.room || "general");
  }

  view() {
    const [{ account }, factors, form] = [this.#app.store, this.#factors, this.#form];
    if (!account) return html`<p class="help">This needs a <a href="#//account">login</a>.</p>`;
    if (!factors) return [form.status(), !form.busy && html`<button type="button" @click=${() => this.enter()}>Try again</button>`];
    if (!factors.HasPassword) return html`<p class="help">You log in by single sign-on. Set up a second factor at your provider.</p>`;
    const isOn = factors.TOTP || factors.Passkeys.length > 0;
    const about = isOn
      ? "Your password alone does not open your account."
      : "With a passkey or an app, a stolen password does not open your account. Your other logins will end.";
    return html`
      <div class="section-head">
        <div>
          <h2 id="two-step-state">${account.FactorRequired ? "Set up two-step login to go on" : `Two-step login is ${isOn ? "on" : "off"}`}</h2>
          <p class="help">${factors.Required && html`<bdi>${teamName(this.#app.store)}</bdi> requires it. `}${about}</p>
        </div>
      </div>
      ${form.status()}
      ${this.#passkeysView(factors)}
      ${this.#appView(factors)}
      ${isOn && this.#codesView(factors)}
      ${account.FactorRequired && section("Not now", html`You are logged in as <bdi>${account.User}</bdi>.`,
        html`<button type="button" @click=${() => form.run(() => logOut(this.#app))}>Log out</button>`)}`;
  }

  /** @param {Factors} factors */
  #passkeysView({ Passkeys }) {
    const why = whyNoPasskeys();
    const row = (/** @type {Factors["Passkeys"][number]} */ passkey) => html`<li>
      <div><bdi>${passkey.Label}</bdi><small>For ${passkey.Site} · added ${momentText(new Date(passkey.CreatedAt))} ·
        ${passkey.UsedAt ? `last used ${momentText(new Date(passkey.UsedAt))}` : "not used yet"}</small></div>
      <button type="button" aria-haspopup="dialog" aria-label="Remove the passkey ${passkey.Label}"
        @click=${() => this.#dialogs.removePasskey(passkey)}>Remove</button>
    </li>`;
    return section(
      "Passkeys",
      why ? html`<span id="passkeys-why">${why}</span>` : "Log in with your fingerprint, face or PIN, without the password.",
      !why && button("add-passkey", "Add a passkey", () => this.#dialogs.addPasskey()),
      Passkeys.length > 0 && html`<ul class="entries sessions" id="passkeys">${keyed(Passkeys, (/** @type {{ ID: number }} */ { ID }) => ID, row)}</ul>`,
    );
  }

  /** @param {Factors} factors */
  #appView({ TOTP }) {
    return section("Authenticator app", TOTP ? "It is set up." : "An app on your phone shows a code for each login.", [
      button("add-app", TOTP ? "Replace" : "Set up", () => this.#dialogs.addApp()),
      TOTP && button("remove-app", "Remove", () => this.#dialogs.removeApp()),
    ]);
  }

  /** @param {Factors} factors */
  #codesView({ RecoveryCodesLeft: left, TOTP }) {
    const count = `${left} unused.${left <= FEW_CODES ? " Replace them before they run out." : ""}`;
    return [
      section("Recovery codes", `For when your device is lost. ${count}`, button("replace-codes", "Replace", () => this.#dialogs.replaceCodes())),
      !TOTP && section("Code for a terminal", "A passkey does not work for raft-chat token login.", button("to-login-code", "Get a code", () => this.#dialogs.showLoginCode())),
    ];
  }
}
