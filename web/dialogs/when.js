// The dialog that asks for a time, and perhaps a text. A failure is shown in it, so nothing that was typed is lost.

import { sentences, t } from "../text/i18n.js";
import { fieldValue, quickTimes } from "../text/times.js";
import { whenText } from "../text/when-text.js";
import { errorText } from "../text/words.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { Dialog } from "./dialog.js";

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {string} yes
 * @property {string} [about]
 * @property {{ label: string, value: string, isOptional?: boolean }} [text]
 * @property {{ chosen: string, titles: [string, string][], label?: string, none?: string, hint?: string }} [rooms] By name.
 *   One must be chosen, unless `none` names the choice of no room.
 * @property {{ rule?: object, errors: object | false, view(form: Form): unknown }} [repeat] Further fields. While they give a
 *   rule, no time is asked for, and `save` gets NOW.
 * @property {Date} [at] The time so far. `save` gets this very object if it stays.
 * @property {[string, Date][]} [choices] In place of the usual suggested times.
 * @property {boolean} [offersNow] Then `save` may get NOW.
 * @property {string} [focus] Selects the control that gets it first.
 * @property {(at: Date, text: string, room: string) => Promise<unknown>} save Throws Problem.
 */
/** @typedef {{ id: string, invalid: boolean, noteID: string }} Control */

export const NOW = new Date(0);

/** @type {Question & { choices: [string, Date][], failed(text: string): void }} `failed` tells of a failure after closing. */
let asked;
const form = new Form("when", () => dialog.draw());

/** @param {Form} owner @param {{ label: string, value: Date | null, hint?: string }} field */
export function timeField(owner, { label, value, hint = "" }) {
  const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone.replaceAll("_", " ");
  return owner.labelled({ name: "at", label, hint: sentences(hint, t("Time zone: {zone}", { zone })), codes: /^time_/ }, (/** @type {Control} */ control) => html`
    <input id=${control.id} name="at" type="datetime-local" .value=${fieldValue(value)} aria-invalid=${control.invalid}
      aria-describedby=${control.noteID} />`);
}

/** Why the value of a `timeField` is no time, or "". The browser would take the hour after it. @param {string} value */
export const skippedTime = (value) =>
  new Date(value).getTime() && !fieldValue(new Date(value)).endsWith(value.slice(-5)) ? t("The clocks skip this time on that day. Choose another.") : "";

/** @param {Date} at @param {Record<string, string>} values */
async function save(at, { text = "", room = "" }) {
  const question = asked;
  if (question.rooms && !question.rooms.none && !room) return form.reject({ room: t("Choose a room.") });
  if (question.repeat?.errors) return form.reject(question.repeat.errors);
  if (question.text && !question.text.isOptional && !text.trim()) return form.reject({ text: t("Enter some text.") });
  // If the time so far has passed, the server knows what became of it.
  if (at !== NOW && at !== question.at && !(at.getTime() > Date.now())) {
    return form.reject({ at: at.getTime() ? t("This time has passed. Choose a later one.") : t("Choose a time.") });
  }
  const attempt = () => question.save(at, text, room).catch((problem) => {
    if (asked !== question || !dialog.open) question.failed(errorText(problem));
    throw problem;
  });
  if (await form.run(attempt)) dialog.close();
}

/** @param {NonNullable<Question["rooms"]>} rooms */
const roomField = ({ chosen, titles, label = t("Room"), none, hint }) => form.labelled({ name: "room", label, hint, codes: /^room_/ }, (/** @type {Control} */ control) => html`
  <select id=${control.id} name="room" aria-invalid=${control.invalid} aria-describedby=${control.noteID}>
    ${(none || !chosen) && html`<option value="">${none ?? t("Choose a room")}</option>`}
    ${titles.map(([name, title]) => html`<option value=${name} ?selected=${name === chosen}>${title}</option>`)}
  </select>`);

function view() {
  const { title, about, text, rooms, repeat, at, yes, choices } = asked;
  const submit = (/** @type {Record<string, string>} */ values) => {
    if (repeat?.rule) return save(NOW, values);
    return skippedTime(values.at) ? form.reject({ at: skippedTime(values.at) }) : save(at && values.at === fieldValue(at) ? at : new Date(values.at), values);
  };
  const choice = (/** @type {[string, Date]} */ [label, time]) => html`
    <button type="button" aria-disabled=${form.busy} @click=${(/** @type {any} */ { currentTarget }) => save(time, /** @type {any} */ (Object.fromEntries(new FormData(currentTarget.form))))}>
      <span>${label}</span> <small>${time !== NOW && whenText(time)}</small></button>`;
  return html`
    ${dialog.heading(title)}
    ${about && html`<p class="help" dir="auto">${about}</p>`}
    ${form.view(submit, html`
      ${text && form.labelled({ name: "text", label: text.label, hint: "", codes: /^message_(empty|too_long|nul)/ }, (/** @type {Control} */ control) => html`
        <textarea id=${control.id} name="text" rows="3" dir="auto" .value=${text.value} aria-invalid=${control.invalid}
          aria-describedby=${control.noteID}></textarea>`)}
      ${rooms && roomField(rooms)}
      ${repeat?.view(form)}
      ${!repeat?.rule && html`
        <div class="choices" role="group" aria-label=${t("Suggested times")}>${choices.map(choice)}</div>
        ${timeField(form, { label: at ? t("Date and time") : t("Or choose a time"), value: at ?? null })}`}
      ${form.status()}
      <div class="buttons trailing">
        ${form.submitButton(yes)}
      </div>`)}`;
}

/** @type {Dialog} */
const dialog = new Dialog({ name: "when", aboutID: null, view });

/** @param {Pick<import("../app.js").App, "store" | "notice">} app @param {Question} question */
export function askWhen({ store, notice }, question) {
  // The next person at this browser must not see it.
  if (!asked) store.on("owner", () => dialog.close());
  asked = { choices: quickTimes(), ...question, failed: notice };
  if (question.offersNow) asked.choices.unshift([t("Now"), NOW]);
  form.reset();
  dialog.show(question.focus || /* untranslated */ "textarea, .choices button");
}
