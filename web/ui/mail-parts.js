// What the views share that send a mail.

import { t } from "../text/i18n.js";
import { html } from "./render.js";

/** @param {boolean} isDelayed */
export const delayView = (isDelayed) =>
  isDelayed && html`<p class="status-line bad">${t("The mail server is taking no mail at present. Mails wait, and go out when it works again.")}</p>`;

/**
 * A field that runs from left to right in any language. Resetting its form brings `value` back.
 * @param {import("./form.js").Form} form
 * @param {{ name: string, label: string, hint?: string, codes?: RegExp, type?: string, mode?: string, autocomplete?: string,
 *   optional?: boolean, min?: number, max?: number }} field
 * @param {string | number} value
 */
export function filledField(form, field, value) {
  const { name, type = "text", mode, autocomplete = "off", optional, min, max } = field;
  return form.labelled(/** @type {any} */ (field), (/** @type {any} */ { id, invalid, noteID }) => html`
    <input id=${id} name=${name} type=${type} inputmode=${mode} value=${value} ?required=${!optional} min=${min} max=${max} dir="ltr"
      autocomplete=${autocomplete} autocapitalize="none" spellcheck="false" aria-invalid=${invalid} aria-describedby=${noteID} />`);
}
