// The dialog that chooses which events a bot gets.

import { FormDialog } from "../dialogs/form-dialog.js";
import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").Bot} Bot */
/** @typedef {NonNullable<Bot["Subscriptions"]>[number]} EventName */

/** @type {Record<EventName, 0>} As a record, so that `tsc` finds a missing name. */
const EVENTS = {
  app_mention: 0, "message.channels": 0, "message.groups": 0, "message.im": 0, "message.mpim": 0, reaction_added: 0, reaction_removed: 0,
  member_joined_channel: 0, channel_created: 0, team_join: 0, app_home_opened: 0, assistant_thread_started: 0,
  assistant_thread_context_changed: 0,
};
const NAMES = /** @type {EventName[]} */ (Object.keys(EVENTS));

/**
 * @param {import("../app.js").Chat} chat @param {() => Bot | null} chosen
 * @param {{ done: (values: unknown, bot: Bot) => void, failed: (problem: unknown) => void }} outcomes
 */
export function subscriptionsDialog(chat, chosen, outcomes) {
  const box = (/** @type {EventName} */ name) => html`<label class="form-check">
    <input name=${name} type="checkbox" .checked=${chosen()?.Subscriptions?.includes(name) ?? true} /><code lang="en" dir="ltr">${name}</code>
  </label>`;
  return new FormDialog({
    name: "bot-events",
    title: t("Change events"),
    yes: t("Save"),
    fields: () => html`<p class="help">${t("The bot gets only the checked events. They have the same names as in Slack.")}</p>
      <div class="bot-events">${NAMES.map(box)}</div>`,
    send: (/** @type {Record<string, string>} */ values) => {
      const checked = NAMES.filter((name) => name in values);
      return chat.setBot({ name: chosen()?.Name ?? "", subscriptions: checked.length < NAMES.length ? checked : null });
    },
    ...outcomes,
  });
}
