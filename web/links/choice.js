// The question whether links get previews, for setup and for the team's settings.

import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @param {string} id @param {boolean} isOn */
export const previewsChoice = (id, isOn) => html`<div class="form-field">
  <label class="form-check">
    <input id=${id} name="previews" type="checkbox" ?checked=${isOn} aria-describedby="${id}-note" />${t("Show previews of links?")}
  </label>
  <small id="${id}-note">${t("The server then opens the links that people post, so those sites see its address. Readers’ browsers do not contact them.")}</small>
</div>`;
