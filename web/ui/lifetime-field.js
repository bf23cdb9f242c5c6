// The field that chooses how long a token lasts.

import { html } from "./render.js";

/** @param {import("./form.js").Form} form */
export const lifetimeField = (form) => form.labelled({ name: "expires", label: "Valid for", hint: "", codes: /^expires/ }, (/** @type {{ id: string }} */ { id }) => html`
  <select id=${id} name="expires">
    <option value="1d">1 day</option>
    <option value="7d">7 days</option>
    <option value="30d">30 days</option>
    <option value="90d" selected>90 days</option>
    <option value="365d">1 year</option>
    <option value="3650d">10 years</option>
  </select>
`);
