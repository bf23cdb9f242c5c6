// Tries the team's STUN and TURN servers from this browser, and says what to do about each that fails.

import { t, tx } from "../text/i18n.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { checkServers } from "./engine/check.js";
import { warningIcon } from "./icons.js";

/** @typedef {Awaited<ReturnType<typeof checkServers>>[number]} Result */

const code = (/** @type {string} */ text) => html`<code>${text}</code>`;

/** @param {Result} result @param {boolean} isFixed Whether the login is a user name and a password. */
function resultText({ url, result }, isFixed) {
  const isRelay = url.startsWith("turn");
  if (result === "ok") return isRelay ? t("It works: data went through this server and came back.") : t("It works: this server answers.");
  if (result === "refused" && isFixed) return t("It refuses the login. Check the user name and the password, and that the service’s quota is not used up.");
  if (result === "refused") {
    return tx("It refuses the credentials. Enter the value of its {option} as the secret, and check that the servers’ clocks are right.", {
      option: html`<code>static-auth-secret</code>`,
    });
  }
  if (result === "no_traffic") {
    return tx("It accepts the credentials, but passes no data. Open its UDP ports from {first} to {last} in the firewall. Behind NAT, also set {address}.", {
      first: html`<code>min-port</code>`, last: html`<code>max-port</code>`, address: html`<code>external-ip</code>`,
    });
  }
  if (!isRelay) {
    return t("No answer was seen. Check its name, that it is running, and the firewall. A device without NAT sees none even if it works.");
  }
  return url.startsWith("turns:")
    ? t("It does not answer. Check its name, its certificate, that it is running, and that the firewall lets its port through.")
    : t("It does not answer. Check its name, that it is running, and that the firewall lets its port through.");
}

export class ServerCheck {
  #chat;
  #form;
  /** @type {Result[]} */
  #results = [];

  /** @param {import("../app.js").Chat} chat @param {() => void} draw */
  constructor(chat, draw) {
    this.#chat = chat;
    this.#form = new Form("call-check", draw);
  }

  reset() {
    this.#results = [];
    this.#form.reset();
  }

  #run() {
    if (this.#form.busy) return;
    this.#results = [];
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      if (!globalThis.RTCPeerConnection) throw new Error(t("This browser cannot make calls. Try a current version of Chrome, Firefox or Safari."));
      const results = await checkServers(await this.#chat.callCredentials());
      if (isCurrent()) this.#results = results;
    });
  }

  /** @param {boolean} isFixed Whether the login is a user name and a password. */
  view(isFixed) {
    const hasRelay = this.#results.some(({ url }) => url.startsWith("turn"));
    const row = (/** @type {Result} */ result) => html`<li data-result=${result.result}>
      ${result.result === "ok" ? icon("check") : warningIcon()}<p>${code(result.url)}<span>${resultText(result, isFixed)}</span></p>
    </li>`;
    return html`<section>
      <div class="section-head">
        <div>
          <h2>${t("Check the servers")}</h2>
          <p class="help">${t("This browser tries each saved server. Run the check from outside your office’s network too.")}</p>
        </div>
        <button id="call-check" type="button" aria-disabled=${this.#form.busy} @click=${() => this.#run()}>${t("Run the check")}</button>
      </div>
      ${this.#form.status()}
      <div id="call-check-results" role="status">${this.#results.length > 0 && html`
        <ul>${this.#results.map(row)}</ul>
        ${!hasRelay && html`<p class="help">${t("There is no TURN server, so calls between some networks will fail.")}</p>`}`}</div>
    </section>`;
  }
}
