// The form for what notifies an account on all its devices: the default for rooms, keywords, muted rooms, the sound,
// and quiet times. It has one button, so that no change on the page stays unsaved beside a saved one.

import { sentences, t } from "../text/i18n.js";
import { chime } from "../ui/chime.js";
import { html } from "../ui/render.js";
import { quietChange, quietErrors, quietFields } from "./quiet-fields.js";

const LEVELS = { all: t("All messages"), mentions: t("Mentions, keywords, replies"), nothing: t("Nothing (mute)") };
const SOUNDS = { system: /* Translators: The sound of notifications. */ t("Device default"), chime: t("A chime while the chat is open"), none: t("No sound") };
const URGENT = { everybody: t("Everybody"), people: t("People, but not programs"), nobody: t("Nobody") };
const COMMA = /[,;\n\u060c\u061b\u3001\uff0c\uff1b]/; // or a semicolon, also as Arabic, Japanese and Chinese keyboards type them
const KEYWORDS = {
  name: "keywords",
  label: t("Keywords"),
  hint: sentences(
    t("Separate them with commas. They count in new messages of your rooms and of the threads that you follow. Others do not see them."),
    t("Plurals and other forms count too, unless you put a keyword in quotation marks."),
  ),
  codes: /keyword/,
};

/**
 * @param {import("../ui/form.js").Form} form @param {import("./quiet.js").Quiet} quiet Has the account's settings.
 * @param {(text: string) => void} notice
 */
export function choicesView(form, quiet, notice) {
  const { Keywords = [], Notify = "mentions", NameInMuted = false, Sound = "system", UrgentFrom = "everybody", QuietFrom } = quiet.settings;
  const save = async (/** @type {Record<string, any>} */ { notify, keywords, muted, sound, urgent, ...times }) => {
    const errors = quietErrors(times);
    if (errors) return form.reject(errors);
    const typed = String(keywords).split(COMMA).map((each) => each.trim()).filter(Boolean);
    // Only what was changed here: the form may not have got the other values yet.
    const changed = (/** @type {any} */ value, /** @type {unknown} */ old) => (String(value) === String(old) ? undefined : value);
    await form.run(() => quiet.change({
      notify: changed(notify, Notify),
      keywords: changed(typed, Keywords),
      nameInMuted: changed(Boolean(muted), NameInMuted),
      sound: changed(sound, Sound),
      urgentFrom: changed(urgent, UrgentFrom),
      ...quietChange(quiet, times),
    }), t("Saved for all your devices."));
  };
  const clear = () => form.run(() => quiet.change({ quietFrom: "", quietTo: "" }), t("You have no quiet hours."));
  /** @param {string} name @param {string} label @param {Record<string, string>} options @param {string} chosen */
  const select = (name, label, options, chosen, hint = "") =>
    form.labelled({ name, label, hint, codes: null }, (/** @type {any} */ { id, noteID }) => html`
      <select id=${id} name=${name} aria-describedby=${noteID} @change=${(/** @type {any} */ { target }) => target.value === "chime" && chime()}>
        ${Object.entries(options).map(([value, text]) => html`<option value=${value} .selected=${value === chosen}>${text}</option>`)}
      </select>`);
  return html`
    <h2>${t("What notifies you")}</h2>
    ${form.view(save, html`
      ${select("notify", t("In rooms"), LEVELS, Notify, t("A room’s menu can override this. It does not affect direct messages."))}
      <label class="form-check"><input name="muted" type="checkbox" .checked=${NameInMuted} />${t("Mentions of my name in muted rooms")}</label>
      ${form.labelled(KEYWORDS, (/** @type {any} */ { id, invalid, noteID }) => html`
        <textarea id=${id} name="keywords" rows="2" dir="auto" autocapitalize="none" spellcheck="false"
          .value=${Keywords.join(", ")} aria-invalid=${invalid} aria-describedby=${noteID}></textarea>`)}
      ${select("sound", t("Sound"), SOUNDS, Sound)}
      ${quietFields(form, quiet, notice)}
      ${select("urgent", t("Who can ring you with urgent messages"), URGENT, UrgentFrom, t("They ring through quiet times and in muted rooms. If you refuse one, its writer is told."))}
      <div class="buttons">
        ${form.submitButton(t("Save"))}
        ${QuietFrom && html`<button type="button" @click=${clear}>${t("No quiet hours")}</button>`}
      </div>
      ${form.status()}
    `)}`;
}
