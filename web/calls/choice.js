// The question whether the team has built-in calls, for setup and for the team's settings.

import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @param {string} id @param {boolean} isOn */
export const builtInChoice = (id, isOn) => html`<div class="form-field">
  <label class="form-check">
    <input id=${id} name="calls" type="checkbox" ?checked=${isOn} aria-describedby="${id}-note" />${t("Allow calls in the chat?")}
  </label>
  <small id="${id}-note">${t("Voice, camera and screen for up to eight people. Browsers connect directly, and learn each other’s network addresses. " +
    "Across the internet, that needs a TURN server.")}</small>
</div>`;
