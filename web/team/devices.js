// For administrators: whether the page keeps recent messages on people's devices.

import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @param {import("../app.js").App} app @param {import("../ui/form.js").Form} form */
export function devicesSection({ store, chat }, form) {
  const save = async (/** @type {Record<string, string>} */ { keep }) => {
    await form.run(async () => store.setTeam(await chat.setKeepOnDevices(Boolean(keep))), t("Saved."));
    return true; // The box shows what holds again, also after a refusal.
  };
  return html`<section>
    <h2>${t("Messages on devices")}</h2>
    ${form.view(save, html`
      <div>
        <label class="form-check">
          <input id="team-keep" name="keep" type="checkbox" .checked=${store.team.KeepOnDevices} aria-describedby="team-keep-hint" />${t("Keep recent messages on people's devices, so that the chat opens at once and can be read without a network")}
        </label>
        <small id="team-keep-hint">${t("If you turn this off, each device erases its messages when it next reaches the chat.")}</small>
      </div>
      <div class="buttons">${form.submitButton(t("Apply"))}</div>
      ${form.status()}
    `)}
  </section>`;
}
