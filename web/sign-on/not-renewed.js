// Tells an administrator about sign-ons that the server cannot renew.

import { tn, tx } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** Resolves to a view, or to false if all is well. @param {import("./provider.js").SignOn} signOn */
export async function notRenewedView(signOn) {
  /** @type {any} Without a number, `count > 0` is false. */
  const count = (await signOn.own().catch(() => null))?.NotRenewed;
  return count > 0 && html`<p class="status-line" id="not-renewed">
    ${tn("The server cannot renew the sign-on of {count} person, so their notifications stop unless they sign on again in time.",
      "The server cannot renew the sign-on of {count} people, so their notifications stop unless they sign on again in time.", count)}${" "}
    ${tx("That is normal for sign-ons from before an upgrade. Otherwise the server's log has the reason: at your provider, " +
      "the chat needs the scope {scope} and refresh tokens.", { scope: html`<code>offline_access</code>` })}
  </p>`;
}
