// The dialog in which people edit their own profile.

import { FormDialog } from "../dialogs/form-dialog.js";
import { people } from "../state/people.js";
import { t, tc } from "../text/i18n.js";
import { cleanName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { html } from "../ui/render.js";
import { withEmoji } from "../writing/emoji-codes.js";

const STATUS_HINT = t("An emoji at the start appears next to your name.");

/** @typedef {import("../ui/form.js").Form} Form */
/** @typedef {{ id: string, invalid: boolean, noteID: string }} Control */

/**
 * @param {Form} form
 * @param {{ name: string, label: string, hint: string, most: number, value?: string }} field
 */
const textField = (form, { most, value = "", ...field }) =>
  form.labelled({ ...field, codes: null }, (/** @type {Control} */ { id, noteID }) => html`
    <input id=${id} name=${field.name} maxlength=${most} dir="auto" autocomplete="off" aria-describedby=${noteID}
      .value=${value} />`);

/** @param {Form} form @param {string} chosen */
function zoneField(form, chosen) {
  const own = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const zones = [...new Set([chosen || own, own, ...Intl.supportedValuesOf("timeZone")])];
  const hint = chosen && chosen !== own ? t("This browser is set to {timeZone}.", { timeZone: own }) : t("Others see your local time.");
  const field = { name: "zone", label: t("Time zone"), hint, codes: /^time_zone/ };
  return form.labelled(field, (/** @type {Control} */ control) => html`
    <select id=${control.id} name="zone" aria-describedby=${control.noteID}>
      ${zones.map((zone) => html`<option value=${zone}>${zone.replaceAll("_", " ")}</option>`)}
    </select>`);
}

/**
 * @param {import("../app.js").App} app
 */
export function mountProfileForm({ store, chat, peopleFeed, notice }) {
  /** @type {Partial<import("../state/people.js").Person>} As it was when the dialog opened. */
  let before = {};
  // Only what was edited is sent, so a form that opened before the profile arrived removes nothing.
  const edited = (/** @type {string} */ text, old = "") => (text === old ? undefined : cleanName(text));
  const dialog = new FormDialog({
    name: "edit-profile",
    title: t("Edit your profile"),
    yes: t("Save"),
    fields: (/** @type {Form} */ form) => {
      const hint = t("You still log in and are mentioned as {user}.", { user: store.name });
      return [
        textField(form, { name: "name", label: t("Display name"), hint, most: 80, value: before.DisplayName }),
        textField(form, { name: "role", label: tc("job", "Title"), hint: /* Translators: The hint for the job title. */ t("What you do."), most: 100, value: before.Title }),
        textField(form, { name: "note", label: t("Status"), hint: STATUS_HINT, most: 100, value: before.Status }),
        zoneField(form, before.TimeZone ?? ""),
      ];
    },
    send: async (/** @type {Record<string, string>} */ { name, role, note, zone }) => {
      if (zone !== before.TimeZone) await chat.setSettings({ timeZone: zone });
      const [displayName, status] = [edited(name, before.DisplayName), edited(note, before.Status)];
      // This form has no field for the status's end, so that stays.
      const statusUntil = status && Date.parse(before.StatusUntil ?? "") > Date.now() ? before.StatusUntil : undefined;
      return chat.setProfile({ displayName, title: edited(role, before.Title), status: status && (await withEmoji(status)), statusUntil });
    },
    done: (/** @type {object} */ _, /** @type {import("../state/people.js").Person} */ saved) => peopleFeed.show(saved),
    failed: (/** @type {Error} */ problem) => notice(errorText(problem)),
  });
  store.on("account", () => store.account || dialog.discard());
  return () => {
    before = people.get(store.name) ?? {};
    dialog.show();
  };
}
