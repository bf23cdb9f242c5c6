// One's own second factors. While the team requires one that the account lacks, this is the only page.

import { logOut } from "../frame/log-out.js";
import { teamName } from "../team/brand.js";
import { sentences, t, tn, tx } from "../text/i18n.js";
import { momentText, permalink } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";
import { FactorDialogs } from "./dialogs.js";
import { whyNoPasskeys } from "./support.js";

/** @typedef {import("../protocol.js").MyFactors} Factors */

const FEW_CODES = 3;
const ASK_AGAIN_MS = 3000;

/** @param {string} id @param {string} label @param {() => unknown} run */
const button = (id, label, run) => html`<button id=${id} type="button" aria-haspopup="dialog" @click=${run}>${label}</button>`;

/** @param {string} title @param {unknown} about @param {unknown} buttons @param {unknown} [more] */
const section = (title, about, buttons, more) => html`<section>
  <div class="section-head"><div><h2>${title}</h2><p class="help">${about}</p></div><div class="buttons">${buttons}</div></div>
  ${more}
</section>`;

/** @param {Factors["Passkeys"][number]} passkey */
function passkeyText({ Site: site, CreatedAt, UsedAt }) {
  const added = momentText(new Date(CreatedAt));
  // Translators: Describes a passkey. {added} is a date and time.
  if (!UsedAt) return t("For {site} · added {added} · not used yet", { site, added });
  // Translators: Describes a passkey. {added} and {used} are dates and times.
  return t("For {site} · added {added} · last used {used}", { site, added, used: momentText(new Date(UsedAt)) });
}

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
    // A locked tab has no stream to tell it that the rule has ended, or that another tab has set up a factor.
    // Unlocking closes the dialogs, which may show recovery codes.
    setInterval(() => document.hidden || document.querySelector("dialog[open]") || this.#unlock(), ASK_AGAIN_MS);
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
  #changed(text) {
    this.enter(text);
    return this.#unlock();
  }

  /** Asks whether the account still lacks a required factor. If not, the chat opens. */
  async #unlock() {
    const { store, chat } = this.#app;
    if (!store.account?.FactorRequired) return;
    await chat.identify().catch(() => {});
    if (store.page === "account" && store.account && !store.account.FactorRequired) location.hash = permalink(store.room || "general");
  }

  view() {
    const [{ account }, factors, form] = [this.#app.store, this.#factors, this.#form];
    const link = (/** @type {unknown} */ content) => html`<a href="#//account">${content}</a>`;
    if (!account) return html`<p class="help">${tx("<link>Log in</link> to use this page.", { link })}</p>`;
    if (!factors) return [form.status(), !form.busy && html`<button type="button" @click=${() => this.enter()}>${t("Try again")}</button>`];
    if (!factors.HasPassword) return html`<p class="help">${t("You log in by single sign-on. Set up a second factor at your provider.")}</p>`;
    const isOn = factors.TOTP || factors.Passkeys.length > 0;
    const about = isOn
      ? t("Your password alone does not open your account.")
      : t("With a passkey or an app, a stolen password does not open your account. Your other logins will end.");
    return html`
      <div class="section-head">
        <div>
          <h2 id="two-step-state">${account.FactorRequired ? t("Set up two-step login to continue") : isOn ? t("Two-step login is on") : t("Two-step login is off")}</h2>
          <p class="help">${sentences(factors.Required && t("{team} requires two-step login.", { team: teamName(this.#app.store) }), about)}</p>
        </div>
      </div>
      ${form.status()}
      ${this.#passkeysView(factors)}
      ${this.#appView(factors)}
      ${isOn && this.#codesView(factors)}
      ${account.FactorRequired && section(t("Not now"), t("You are logged in as {user}.", { user: account.User }),
        html`<button type="button" @click=${() => form.run(() => logOut(this.#app))}>${t("Log out")}</button>`)}`;
  }

  /** @param {Factors} factors */
  #passkeysView({ Passkeys }) {
    const why = whyNoPasskeys();
    const row = (/** @type {Factors["Passkeys"][number]} */ passkey) => html`<li>
      <div><bdi>${passkey.Label}</bdi><small>${passkeyText(passkey)}</small></div>
      <button type="button" aria-haspopup="dialog" aria-label=${t("Remove the passkey {name}", { name: passkey.Label })}
        @click=${() => this.#dialogs.removePasskey(passkey)}>${t("Remove")}</button>
    </li>`;
    return section(
      t("Passkeys"),
      why ? html`<span id="passkeys-why">${why}</span>` : t("Log in with your fingerprint, face or PIN, without the password."),
      !why && button("add-passkey", t("Add a passkey"), () => this.#dialogs.addPasskey()),
      Passkeys.length > 0 && html`<ul class="entries sessions" id="passkeys">${keyed(Passkeys, (/** @type {{ ID: number }} */ { ID }) => ID, row)}</ul>`,
    );
  }

  /** @param {Factors} factors */
  #appView({ TOTP }) {
    return section(t("Authenticator app"), TOTP ? t("An app is set up.") : t("An app on your phone shows a code for each login."), [
      button("add-app", TOTP ? t("Replace") : t("Set up"), () => this.#dialogs.addApp()),
      TOTP && button("remove-app", t("Remove"), () => this.#dialogs.removeApp()),
    ]);
  }

  /** @param {Factors} factors */
  #codesView({ RecoveryCodesLeft: left, TOTP }) {
    const about = sentences(
      t("Use a recovery code if you lose your device."),
      tn("{count} unused code left.", "{count} unused codes left.", left),
      left <= FEW_CODES && t("Replace your codes before they run out."),
    );
    return [
      section(t("Recovery codes"), about, button("replace-codes", t("Replace"), () => this.#dialogs.replaceCodes())),
      !TOTP && section(t("Code for a terminal"), t("A passkey does not work for {command}.", { command: /* untranslated */ "raft-chat token login" }),
        button("to-login-code", t("Get a code"), () => this.#dialogs.showLoginCode())),
    ];
  }
}
