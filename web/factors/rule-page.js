// For administrators: of whom the team requires a second factor, and who has none yet.

import { isRefusal } from "../state/rights.js";
import { refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

const CHOICES = { nobody: "Nobody", administrators: "Administrators", everybody: "Everybody who has a password" };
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
    const save = async (/** @type {{ required: string }} */ { required }) => {
      await form.run(async () => (this.#rule = await this.#chat.requireFactor(required)), "Saved.");
      return true; // The choice shows what holds again, also after a refusal.
    };
    const choice = (/** @type {[string, string]} */ [value, label]) => html`<label class="form-check">
      <input type="radio" name="required" value=${value} ?checked=${value === rule.Required} />${label}</label>`;
    const more = rule.Missing.length - NAMES_MAX;
    return html`
      <h2 id="login-rules-title">Who needs two-step login</h2>
      <p class="help">It holds at once: whoever has no passkey or authenticator app must set one up before anything else.
        Set up <a href="#//two-step">your own</a> first. API tokens, bots and single sign-on go on working.</p>
      ${form.view(save, html`
        <div class="form" role="radiogroup" aria-labelledby="login-rules-title">${Object.entries(CHOICES).map(choice)}</div>
        <div class="buttons">${form.submitButton("Apply")}</div>
        ${form.status()}`)}
      ${rule.Missing.length > 0 && html`<section>
        <h2>Not set up yet</h2>
        <p class="help">Until they do, their password alone lets somebody set it up.</p>
        <p id="factor-missing">${rule.Missing.slice(0, NAMES_MAX).join(", ")}${more > 0 && ` and ${more} more`}</p>
      </section>`}`;
  }
}
