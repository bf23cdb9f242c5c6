// What a login form needs for a second factor: the field for a code, and the button for a passkey.

import { html } from "../ui/render.js";
import { whyNoPasskeys } from "./support.js";

/** @typedef {import("../app.js").Chat} Chat */
/** @typedef {import("../ui/form.js").Form} Form */

export const CODE = {
  name: "code",
  label: "Code",
  autocomplete: "one-time-code",
  maxlength: 100,
  hint: "From your authenticator app, or a recovery code. If you have lost both, ask an administrator.",
  codes: /^(code_|too_many_codes)/,
};

/** @param {Chat} chat */
export const askPasskey = async (chat) => (await import("./webauthn.js")).askPasskey(chat);

/**
 * @param {Form} form It shows a failure below the button.
 * @param {{ label: string, run: () => unknown, explains: boolean }} options `explains`: else say why there is none.
 */
export function passkeyButton(form, { label, run, explains }) {
  const why = whyNoPasskeys();
  if (why) return explains && html`<p class="help" id="${form.id}-why">${why}</p>`;
  return html`<div class="form sign-on">
    <button id=${form.id} type="button" aria-disabled=${form.busy} @click=${() => form.run(run)}>${label}</button>
    ${form.status()}
  </div>`;
}
