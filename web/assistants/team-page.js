// For administrators: whether people can connect assistants by OAuth.

import { isRefusal } from "../state/rights.js";
import { sentences, t, tn } from "../text/i18n.js";
import { copyField, refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** Why assistants cannot log in at the URL that the server announces. Empty if nothing is known. @param {string} url */
function obstacle(url) {
  if (url !== new URL("mcp", document.baseURI).href) {
    return sentences(
      t("Assistants cannot log in: the server thinks its address is {url}.", { url }),
      // Translators: The first three placeholders are names of HTTP headers.
      t("Make your proxy send {host} with its port, {proto} and any {prefix}, and name the proxy in {flag}.",
        /* untranslated */ { host: "Host", proto: "X-Forwarded-Proto", prefix: "X-Forwarded-Prefix", flag: "--trusted-proxies" }),
    );
  }
  return isSecureContext ? "" : t("This address has no HTTPS, so most assistants refuse to log in.");
}

export class AssistantsPage {
  #app;
  #form;
  /** @type {import("../protocol.js").AssistantSettings | null} */
  #settings = null;
  /** @type {any} */
  #refusal = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#form = new Form("assistants", draw);
  }

  enter() {
    this.#show(() => this.#app.chat.assistantSettings());
  }

  leave() {
    this.#settings = this.#refusal = null;
    this.#form.reset();
  }

  /** @param {() => Promise<import("../protocol.js").AssistantSettings>} call */
  #show(call) {
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const settings = await call().catch((problem) => {
        if (!isRefusal(problem)) throw problem;
        if (isCurrent()) this.#refusal = problem;
      });
      if (isCurrent()) this.#settings = settings ?? null;
    });
  }

  /** @param {boolean} oauth */
  async #turn(oauth) {
    const explain = t("All assistants that have logged in this way lose their access at once.");
    if (oauth || (await this.#app.ask(t("Turn OAuth off?"), { explain, yes: t("Turn off"), danger: true }))) {
      this.#show(() => this.#app.chat.setAssistantSettings({ oauth }));
    }
  }

  view() {
    if (this.#refusal) return refusalView("assistants", this.#refusal);
    if (!this.#settings) return this.#form.status();
    const { OAuth, URL: url, Connected } = this.#settings;
    // After a failover the answer has another server's address, and rightly so.
    const warning = !this.#app.store.other && obstacle(url);
    return html`<div class="form">
      <h2>${t("AI assistants")}</h2>
      <p class="help">${t("With OAuth, people connect assistants such as ChatGPT or Claude by logging in. Each person chooses the " +
        "rooms, and whether the assistant may post. What it reads may be sent to its AI provider.")}</p>
      <p class="help">${t("API tokens work either way. But once OAuth is on, some assistants ignore their token and ask for a login.")}</p>
      <p id="assistants-state" role="status">${OAuth
        ? sentences(tn("OAuth is on, with {count} connected assistant.", "OAuth is on, with {count} connected assistants.", Connected),
          t("People enter this address in their assistant:"))
        : t("OAuth is off.")}</p>
      ${warning && html`<p class="status-line bad" id="assistants-warning">${warning}</p>`}
      ${OAuth && copyField("assistants-url", t("The address to give an assistant"), new URL("mcp", document.baseURI).href)}
      <div class="buttons"><button id="assistants-switch" type="button" class=${OAuth ? "" : "yes"} aria-disabled=${this.#form.busy}
        @click=${() => this.#turn(!OAuth)}>${OAuth ? t("Turn off") : t("Turn on")}</button></div>
      ${this.#form.status()}
    </div>`;
  }
}
