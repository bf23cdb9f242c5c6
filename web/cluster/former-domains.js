// Shows the chat's former domains and who still uses them, and lets an administrator drop one.

import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").FormerDomain} FormerDomain */

const SHOWN_MAX = 20;

/** @param {FormerDomain} domain */
function usersView({ Users, Watched }) {
  if (!Watched) return html`<p class="help">Its use is noted once all servers are upgraded and serve the new domain.</p>`;
  if (!Users.length) return html`<p class="help">Nobody has been seen to use it so far.</p>`;
  return html`<p class="help">It is still used by:</p>
    <ul>
      ${Users.slice(0, SHOWN_MAX).map(({ Text, LastSeenAt }) => html`<li>
        ${Text}${LastSeenAt && `, last seen ${momentText(new Date(LastSeenAt))}`}
      </li>`)}
      ${Users.length > SHOWN_MAX && html`<li>${Users.length - SHOWN_MAX} more, which <code>raft-chat domain list</code> shows</li>`}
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
    const explain = "Hooks, programs and links that still use this name will fail.";
    if (!(await ask(`Drop ${name}?`, { yes: "Drop domain", explain, danger: true }))) return;
    if (await this.#form.run(() => chat.dropFormerDomain(name), `${name} was dropped. You can delete its DNS records now.`)) this.#refresh();
  }

  /** @param {FormerDomain[]} domains */
  view(domains) {
    return html`${domains.map((domain) => html`<section class="former-domain">
      <h2>Former domain ${domain.Name}</h2>
      ${usersView(domain)}
      <button type="button" @click=${() => this.#drop(domain.Name)}>Drop this domain…</button>
    </section>`)}${this.#form.status()}`;
  }
}
