// The section of the page Account that connects it to single sign-on.

import { FormDialog } from "../dialogs/form-dialog.js";
import { t, tc } from "../text/i18n.js";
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
      title: t("Connect single sign-on"),
      yes: t("Continue"),
      fields: (/** @type {typeof host.form} */ form) => form.field({ ...PASSWORD, name: "password", label: t("Your password") }),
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
    const provider = signOn.label;
    const [linked, unlinked] = provider
      ? [t("This account is connected to {provider}.", { provider }), t("Connect this account to log in with {provider} from now on.", { provider })]
      : [t("This account is connected to single sign-on."), t("Connect this account to log in with single sign-on from now on.")];
    const askPassword = (/** @type {{ code?: string }} */ problem) => {
      if (problem.code !== "proof_required" || !HasPassword) throw problem;
      this.#connect.show();
    };
    return html`<section id="own-sign-on">
      <div class="section-head">
        <div><h2>${t("Single sign-on")}</h2><p class="help">${Linked ? linked : unlinked}</p></div>
        <button type="button" ?hidden=${Linked} aria-disabled=${form.busy}
          @click=${() => form.run(() => signOn.begin({ purpose: "link" }).catch(askPassword))}>${tc("link an account", "Connect")}</button>
      </div>
    </section>`;
  }
}
