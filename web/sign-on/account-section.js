// The section of the page Account that connects it to single sign-on.

import { FormDialog } from "../dialogs/form-dialog.js";
import { asOwnPassword, PASSWORD } from "../ui/login-parts.js";
import { html } from "../ui/render.js";

export class AccountSection {
  /** @type {import("../protocol.js").OwnSignOn | null} */
  #own = null;
  #signOn;
  #host;
  #connect;

  /** @param {import("./provider.js").SignOn} signOn @param {import("../slot-items.js").AccountHost} host */
  constructor(signOn, host) {
    this.#signOn = signOn;
    this.#host = host;
    this.#connect = new FormDialog({
      name: "connect-sign-on",
      title: "Connect single sign-on",
      yes: "Continue",
      fields: (/** @type {typeof host.form} */ form) => form.field({ ...PASSWORD, name: "password", label: "Your password" }),
      send: (/** @type {{ password: string }} */ { password }) => signOn.begin({ purpose: "link", password }).catch(asOwnPassword),
      done: () => {},
      failed: (/** @type {unknown} */ problem) => host.form.fail(problem),
    });
  }

  async enter() {
    this.#own = await this.#signOn.own().catch(() => this.#own);
    this.#host.setHasPassword(this.#own?.HasPassword !== false);
    this.#host.draw();
  }

  leave() {
    this.#own = null;
    this.#connect.discard();
  }

  view() {
    if (!this.#own) return null;
    const [{ Linked, HasPassword }, signOn, { form }] = [this.#own, this.#signOn, this.#host];
    const about = Linked ? "This account is connected to" : "Connect this account, and from then on log in with";
    const askPassword = (/** @type {{ code?: string }} */ problem) => {
      if (problem.code !== "proof_required" || !HasPassword) throw problem;
      this.#connect.show();
    };
    return html`<section id="own-sign-on">
      <div class="section-head">
        <div><h2>Single sign-on</h2><p class="help">${about} ${signOn.label}.</p></div>
        <button type="button" ?hidden=${Linked} aria-disabled=${form.busy}
          @click=${() => form.run(() => signOn.begin({ purpose: "link" }).catch(askPassword))}>Connect</button>
      </div>
    </section>`;
  }
}
