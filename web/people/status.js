// The dialog in which people set their status, and when it ends, and the command /status.

import { Dialog } from "../dialogs/dialog.js";
import { skippedTime, timeField } from "../dialogs/when.js";
import { people } from "../state/people.js";
import { isWordFor } from "../text/command-words.js";
import { language, t } from "../text/i18n.js";
import { cleanName } from "../text/names.js";
import { inDays, inMinutes, nextWeek } from "../text/times.js";
import { errorText } from "../text/words.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { snackbar } from "../ui/snackbar.js";
import { withEmoji } from "../writing/emoji-codes.js";

/** @type {[string, () => Date][]} */
const CHOICES = [
  [`🗓️ ${t("In a meeting")}`, () => inMinutes(60)],
  [`🍽️ ${t("At lunch")}`, () => inMinutes(45)],
  [`🏠 ${t("Working remotely")}`, () => inDays(1, 0)],
  [`🤒 ${t("Out sick")}`, () => inDays(1, 0)],
  [`🌴 ${t("On holiday")}`, nextWeek],
];

/** @type {import("../app.js").App} */
let app;
/** @type {{ text: string, until: Date | null }} What the fields start with. */
let offered;
const form = new Form("status", () => dialog.draw());

/** @param {string} status @param {Date | undefined} statusUntil */
async function save(status, statusUntil) {
  if (await form.run(async () => app.peopleFeed.show(await app.chat.setProfile({ status: await withEmoji(status), statusUntil })))) dialog.close();
}

/** @param {[string, () => Date]} choice */
function choiceView([text, end]) {
  const choose = () => {
    // The renderer writes only changed values, and the user may have typed since.
    for (offered of [{ text: "", until: null }, { text, until: end() }]) form.setStatus("");
  };
  return html`<button type="button" @click=${choose}>${text}</button>`;
}

function view() {
  const submit = (/** @type {Record<string, string>} */ { text, at }) =>
    skippedTime(at) ? form.reject({ at: skippedTime(at) }) : save(cleanName(text), at && cleanName(text) ? new Date(at) : undefined);
  const field = { name: "text", label: t("Status"), hint: t("An emoji at the start appears next to your name."), codes: /^profile_/ };
  return html`
    ${dialog.heading(t("Your status"))}
    ${form.view(submit, html`
      ${form.labelled(field, (/** @type {any} */ { id, invalid, noteID }) => html`
        <input id=${id} name="text" maxlength="100" dir="auto" autocomplete="off" .value=${offered.text}
          aria-invalid=${invalid} aria-describedby=${noteID} />`)}
      <div class="buttons" role="group" aria-label=${t("Suggested statuses")}>${CHOICES.map(choiceView)}</div>
      ${timeField(form, { label: /* Translators: Labels the time at which a status is cleared. */ t("Ends"), value: offered.until, hint: t("Leave this empty to keep the status until you remove it.") })}
      ${form.status()}
      <div class="buttons trailing">
        ${people.get(app.store.name)?.Status && html`<button type="button" @click=${() => save("", undefined)}>${t("Remove status")}</button>`}
        ${form.submitButton(t("Save"))}
      </div>`)}`;
}

/** @type {Dialog} */
const dialog = new Dialog({ name: "status", aboutID: null, view });

/** @param {import("../app.js").App} given */
export function showStatus(given) {
  // The next person at this browser must not see it.
  if (!app) given.store.on("owner", () => dialog.close());
  app = given;
  const { Status = "", StatusUntil } = people.get(app.store.name) ?? {};
  offered = { text: Status, until: StatusUntil ? new Date(StatusUntil) : null };
  form.reset();
  dialog.show("input");
}

/** Sets the status that follows /status. Without one, it opens the dialog. @param {import("../app.js").App} given @param {string} typed @param {() => void} done */
export async function runCommand(given, typed, done) {
  const text = cleanName(typed);
  if (!text) {
    done();
    return showStatus(given);
  }
  try {
    const status = isWordFor("clear", text, language) ? "" : await withEmoji(text);
    given.peopleFeed.show(await given.chat.setProfile({ status }));
    done();
    return snackbar(status ? t("Your status is now “{status}”.", { status }) : t("Your status was removed."), { label: t("Edit"), run: given.editStatus });
  } catch (problem) {
    return given.notice(errorText(problem));
  }
}
