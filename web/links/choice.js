// The question whether links get previews, for setup and for the team's settings.

import { html } from "../ui/render.js";

/** @param {string} id @param {boolean} isOn */
export const previewsChoice = (id, isOn) => html`<div class="form-field">
  <label class="form-check">
    <input id=${id} name="previews" type="checkbox" ?checked=${isOn} aria-describedby="${id}-note" />Show previews of links?
  </label>
  <small id="${id}-note">The server then opens the links that people write, so those sites see its address. Readers contact no site.</small>
</div>`;
