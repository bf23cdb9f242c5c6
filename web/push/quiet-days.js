// The form for the days on which nothing rings.

import { html } from "../ui/render.js";

const DAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/** @param {import("./quiet.js").Quiet} quiet @param {import("../ui/form.js").Form} form */
export function quietDaysView(quiet, form) {
  const { QuietDays = [], TimeZone } = quiet.settings;
  const save = async (/** @type {Record<string, string>} */ ticked) => {
    const timeZone = TimeZone ? undefined : new Intl.DateTimeFormat().resolvedOptions().timeZone;
    await form.run(() => quiet.change({ quietDays: Object.keys(ticked), timeZone }), "Your quiet days were saved.");
  };
  const box = (/** @type {any} */ day) => html`<label class="form-check">
    <input name=${day} type="checkbox" .checked=${QuietDays.includes(day)} />${day[0].toUpperCase() + day.slice(1)}</label>`;
  return html`
    <h2 id="quiet-days-title">Quiet days</h2>
    <p class="help">Nothing rings on these days, from midnight to midnight.</p>
    ${form.view(save, html`
      <div class="quiet-days" role="group" aria-labelledby="quiet-days-title">${DAYS.map(box)}</div>
      <div class="buttons">${form.submitButton("Save days")}</div>
      ${form.status()}`)}`;
}
