// Where a room shows that messages do not stay: its header, its start, and a thread's placeholder.

import { t } from "../text/i18n.js";
import { ageText, retentionText } from "../text/retention.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

/** @param {import("../app.js").App} app @param {any} room As the store has it. */
export function retentionButton(app, { retention, direct }) {
  const text = retentionText(retention);
  // A direct room has no settings.
  const explain = () => (direct ? app.notice(text) : app.showSettings());
  return text && html`
    <button id="to-retention" type="button" title=${text} aria-label=${text} @click=${explain}>
      ${icon("clock")}<span>${retention.MaxAge ? ageText(retention.MaxAge) : t("Limited history")}</span>
    </button>`;
}

/** @param {any} room As the store has it, if it does. */
export function retentionNote(room) {
  const text = retentionText(room?.retention);
  return text && html`<p class="retention-note">${icon("clock")}<span>${text}</span></p>`;
}

/** @param {{ Gone: string }} placeholder */
export const goneText = ({ Gone }) =>
  Gone === "expired"
    ? t("The first message of this thread was removed by the retention policy.")
    : t("The first message of this thread was deleted.");
