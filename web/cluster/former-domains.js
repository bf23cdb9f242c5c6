// Shows the chat's former domains and who still uses them, and lets an administrator drop one.

import { t, tc, txn } from "../text/i18n.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").FormerDomain} FormerDomain */

const SHOWN_MAX = 20;

/** Says who or what uses a domain. A kind that only a newer server knows stays English. @param {FormerDomain["Users"][number]} user */
function userView({ Kind, Name: name, Room, Text }) {
  const texts = {
    hook: tc("user of a domain", "the webhook “{name}” in {room}", { name, room: Room ?? "" }),
    bot: tc("user of a domain", "the bot {name}", { name }),
    program: name ? tc("user of a domain", "{name}'s program", { name }) : tc("user of a domain", "a guest's program"),
    browser: name ? tc("user of a domain", "{name}'s browser", { name }) : tc("user of a domain", "a guest's browser"),
    passkey: tc("user of a domain", "{name}'s passkey", { name }),
    push: tc("user of a domain", "notifications on {name}'s device", { name }),
  };
  return texts[Kind] ?? html`<span lang="en" dir="ltr">${Text}</span>`;
}

/** @param {FormerDomain} domain */
function usersView({ Users, Watched }) {
  if (!Watched) return html`<p class="help">${t("Use of this domain is tracked once all servers are upgraded and serve the new domain.")}</p>`;
  if (!Users.length) return html`<p class="help">${t("Nobody has been seen using this domain so far.")}</p>`;
  return html`<p class="help">${t("Still using this domain:")}</p>
    <ul>
      ${Users.slice(0, SHOWN_MAX).map((user) => html`<li>
        ${userView(user)}${user.LastSeenAt && html` · ${t("last seen {time}", { time: momentText(new Date(user.LastSeenAt)) })}`}
      </li>`)}
      ${Users.length > SHOWN_MAX && html`<li>${txn("{count} more, which {command} shows", "{count} more, which {command} shows",
        Users.length - SHOWN_MAX, { command: html`<code>raft-chat domain list</code>` })}</li>`}
    </ul>`;
}

export class FormerDomainsSection {
  #app;
  #refresh;
  #form;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {() => void} refresh Loads the list again. */
  constructor(app, draw, refresh) {
    this.#app = app;
    this.#refresh = refresh;
    this.#form = new Form("former-domains", draw);
  }

  reset() {
    this.#form.reset();
  }

  /** @param {string} name */
  async #drop(name) {
    const { ask, chat } = this.#app;
    const explain = t("Webhooks, programs and links that still use this name will fail.");
    if (!(await ask(/* Translators: To stop serving a former domain name. */ t("Drop {domain}?", { domain: name }), { yes: t("Drop domain"), explain, danger: true }))) return;
    if (await this.#form.run(() => chat.dropFormerDomain(name), t("{domain} was dropped. You can delete its DNS records now.", { domain: name }))) this.#refresh();
  }

  /** @param {FormerDomain[]} domains */
  view(domains) {
    return html`${domains.map((domain) => html`<section class="former-domain">
      <h2>${t("Former domain {domain}", { domain: domain.Name })}</h2>
      ${usersView(domain)}
      <button type="button" @click=${() => this.#drop(domain.Name)}>${t("Drop this domain…")}</button>
    </section>`)}${this.#form.status()}`;
  }
}
