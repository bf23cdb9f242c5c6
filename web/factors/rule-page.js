// For administrators: of whom the team requires a second factor, and who has none yet.

import { isRefusal } from "../state/rights.js";
import { listText, t, tn, tx } from "../text/i18n.js";
import { refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

const CHOICES = { nobody: t("Nobody"), administrators: t("Administrators"), everybody: t("Everybody who has a password") };
const NAMES_MAX = 200;

export class LoginRulesPage {
  #chat;
  #form;
  /** @type {import("../protocol.js").FactorRuleStatus | null} */
  #rule = null;
  /** @type {any} */
  #refusal = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ chat }, draw) {
    this.#chat = chat;
    this.#form = new Form("login-rules", draw);
  }

  enter() {
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const rule = await this.#chat.factorRule().catch((problem) => {
        if (!isRefusal(problem)) throw problem;
        if (isCurrent()) this.#refusal = problem;
      });
      if (isCurrent()) this.#rule = rule ?? null;
    });
  }

  leave() {
    this.#rule = this.#refusal = null;
    this.#form.reset();
  }

  view() {
    const [form, rule] = [this.#form, this.#rule];
    if (this.#refusal) return refusalView("login-rules", this.#refusal);
    if (!rule) return form.status();
    const save = async (/** @type {{ required: import("../protocol.js").FactorRuleStatus["Required"] }} */ { required }) => {
      await form.run(async () => (this.#rule = await this.#chat.requireFactor(required)), t("Saved."));
      return true; // The choice shows what holds again, also after a refusal.
    };
    const choice = (/** @type {[string, string]} */ [value, label]) => html`<label class="form-check">
      <input type="radio" name="required" value=${value} ?checked=${value === rule.Required} />${label}</label>`;
    const more = rule.Missing.length - NAMES_MAX;
    const names = listText(rule.Missing.slice(0, NAMES_MAX), { style: "narrow" });
    return html`
      <h2 id="login-rules-title">${t("Who needs two-step login")}</h2>
      <p class="help">${tx(
        "This takes effect immediately: anyone affected who has no passkey or authenticator app must set one up before doing anything else. " +
          "Set up <link>your own</link> first. API tokens, bots and single sign-on keep working.",
        { link: (/** @type {unknown} */ content) => html`<a href="#//two-step">${content}</a>` },
      )}</p>
      ${form.view(save, html`
        <div class="form" role="radiogroup" aria-labelledby="login-rules-title">${Object.entries(CHOICES).map(choice)}</div>
        <div class="buttons">${form.submitButton(t("Apply"))}</div>
        ${form.status()}`)}
      ${rule.Missing.length > 0 && html`<section>
        <h2>${t("Not set up yet")}</h2>
        <p class="help">${t("Until these people set up two-step login, anyone with their password can do it in their place.")}</p>
        <p id="factor-missing">${more > 0 ? tn("{names} and {count} more", "{names} and {count} more", more, { names }) : names}</p>
      </section>`}`;
  }
}
