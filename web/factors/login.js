// What a login form needs for a second factor: the field for a code, and the button for a passkey.

import { sentences, t, tc } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { whyNoPasskeys } from "./support.js";

/** @typedef {import("../app.js").Chat} Chat */

export const CODE = {
  name: "code",
  label: tc("one-time code", "Code"),
  autocomplete: "one-time-code",
  maxlength: 100,
  hint: t("From your authenticator app, or a recovery code. If you have lost both, ask an administrator."),
  codes: /^(code_|too_many_codes)/,
};

/** @param {Chat} chat @returns {import("../slot-items.js").SecondFactor} */
export function secondFactor(chat) {
  const askPasskey = async () => ({ passkey: await (await import("./webauthn.js")).askPasskey(chat) });
  return {
    field(form, orPasskey = false) {
      const hint = orPasskey ? sentences(CODE.hint, whyNoPasskeys() || t("Leave it empty to use a passkey.")) : CODE.hint;
      return form.field({ ...CODE, optional: true, hint });
    },
    button(form, logIn, explains) {
      const why = whyNoPasskeys();
      if (why) return explains && html`<p class="help" id="${form.id}-why">${why}</p>`;
      const run = () => form.run(async () => logIn(await askPasskey()));
      return html`<div class="form sign-on">
        <button id=${form.id} type="button" aria-disabled=${form.busy} @click=${run}>${t("Log in with a passkey")}</button>
        ${form.status()}
      </div>`;
    },
    prove: async (code) => (code.trim() || whyNoPasskeys() ? { code } : askPasskey()),
  };
}
