// The field that chooses how long a token lasts.

import { t } from "../text/i18n.js";
import { durationText } from "../text/units.js";
import { html } from "./render.js";

/** @param {import("./form.js").Form} form */
export const lifetimeField = (form) => form.labelled({ name: "expires", label: /* Translators: A choice such as "30 days" follows. */ t("Valid for"), hint: "", codes: /^expires/ }, (/** @type {{ id: string }} */ { id }) => html`
  <select id=${id} name="expires">
    ${[1, 7, 30, 90].map((days) => html`<option value="${days}d" ?selected=${days === 90}>${durationText(days, "day")}</option>`)}
    ${[1, 10].map((years) => html`<option value="${365 * years}d">${durationText(years, "year")}</option>`)}
  </select>
`);
