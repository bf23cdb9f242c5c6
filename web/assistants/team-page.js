// For administrators: whether people can connect assistants by OAuth.

import { isRefusal } from "../state/rights.js";
import { countText } from "../text/units.js";
import { copyField, refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** Why assistants cannot log in at the URL that the server announces. Empty if nothing is known. @param {string} url */
function obstacle(url) {
  if (url !== new URL("mcp", document.baseURI).href) {
    return `Assistants cannot log in: the server takes its address to be ${url}. Make your proxy send Host with its port, ` +
      "X-Forwarded-Proto and any X-Forwarded-Prefix, and name the proxy in --trusted-proxies.";
  }
  return isSecureContext ? "" : "This address has no HTTPS, so most assistants refuse to log in.";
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
    const explain = "All assistants that have logged in this way lose their access at once.";
    if (oauth || (await this.#app.ask("Turn OAuth off?", { explain, yes: "Turn off", danger: true }))) {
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
      <h2>AI assistants</h2>
      <p class="help">With OAuth, people connect assistants such as ChatGPT or Claude by logging in. Each person chooses the
        rooms, and whether the assistant may post. What it reads may go to the provider of its model.</p>
      <p class="help">API tokens work either way. But once OAuth is on, some assistants ignore their token and ask for a login.</p>
      <p id="assistants-state" role="status">${OAuth ? `OAuth is on, with ${countText(Connected, "connected assistant")}. People give theirs this address:` : "OAuth is off."}</p>
      ${warning && html`<p class="status-line bad" id="assistants-warning">${warning}</p>`}
      ${OAuth && copyField("assistants-url", "The address to give an assistant", new URL("mcp", document.baseURI).href)}
      <div class="buttons"><button id="assistants-switch" type="button" class=${OAuth ? "" : "yes"} aria-disabled=${this.#form.busy}
        @click=${() => this.#turn(!OAuth)}>${OAuth ? "Turn off" : "Turn on"}</button></div>
      ${this.#form.status()}
    </div>`;
  }
}
