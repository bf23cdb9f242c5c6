// The fields for quiet hours and days, in the form of choices-form.js.

import { locale, t, tc } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @typedef {import("./quiet.js").Quiet} Quiet */

const DAYS = /** @type {const} */ (["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]);
// The year 2024 began on a Monday.
const dayName = (/** @type {number} */ number) => new Date(2024, 0, 1 + number).toLocaleDateString(locale, { weekday: "long" });
const zoneOf = (/** @type {Quiet} */ { settings }) => settings.TimeZone || new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Returns the errors of these fields by name, or null. @param {Record<string, string>} values */
export function quietErrors({ from, to }) {
  if (!from !== !to) return { [from ? "to" : "from"]: t("Enter a time.") };
  return from && from === to ? { to: t("The end must differ from the start.") } : null;
}

/** Returns the settings that were changed in these fields. @param {Quiet} quiet @param {Record<string, string>} values */
export function quietChange(quiet, { from, to, ...ticked }) {
  const { QuietFrom = "", QuietTo = "", QuietDays = [], TimeZone } = quiet.settings;
  const hours = (from !== QuietFrom || to !== QuietTo) && { quietFrom: from, quietTo: to };
  const days = DAYS.some((day) => day in ticked !== QuietDays.includes(day)) && { quietDays: DAYS.filter((day) => day in ticked) };
  return { ...hours, ...days, timeZone: (hours || days) && !TimeZone ? zoneOf(quiet) : undefined };
}

/** @param {import("../ui/form.js").Form} form @param {Quiet} quiet @param {(text: string) => void} notice */
export function quietFields(form, quiet, notice) {
  const { QuietFrom = "", QuietTo = "", QuietDays = [] } = quiet.settings;
  const field = (/** @type {string} */ name, /** @type {string} */ label, /** @type {string} */ value) =>
    form.labelled({ name, label, hint: "", codes: null }, (/** @type {any} */ { id, invalid, noteID }) => html`
      <input id=${id} name=${name} type="time" .value=${value} aria-invalid=${invalid} aria-describedby=${noteID} />`);
  const box = (/** @type {typeof DAYS[number]} */ day, /** @type {number} */ number) => html`<label class="form-check">
    <input name=${day} type="checkbox" .checked=${QuietDays.includes(day)} />${dayName(number)}</label>`;
  return html`
    <div class="section-head">
      <div>
        <h2>${t("Quiet hours and days")}</h2>
        <p class="help">${t("You get no notifications on any device, but messages still arrive in your inbox. " +
          "Times are in {zone}, the time zone in your profile.", { zone: zoneOf(quiet).replaceAll("_", " ") })}</p>
      </div>
      <button type="button" aria-haspopup="menu" @click=${(/** @type {Event} */ event) => quiet.showMenu(event, notice)}>
        ${quiet.pausedUntil ? quiet.summary : t("Pause now")}</button>
    </div>
    <div class="quiet-times">${field("from", tc("time of day", "From"), QuietFrom)}${field("to", tc("time of day", "To"), QuietTo)}</div>
    <p class="help" id="quiet-days-title">${/* Translators: Checkboxes for the days of the week follow. */ t("And all day on:")}</p>
    <div class="quiet-days" role="group" aria-labelledby="quiet-days-title">${DAYS.map(box)}</div>`;
}
