// The feature "voice notes": a microphone in an empty composer.

import { trayOf } from "../files/tray.js";
import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";

/** @param {import("../app.js").App} app */
export function mountVoice(app) {
  const use = onDemand(app, async () => new (await import("./voice-note.js")).VoiceNote(app), { preloads: true });
  /** @param {{ currentTarget: HTMLButtonElement }} event */
  function record({ currentTarget: { form } }) {
    const draft = trayOf(form).pinned(form);
    use((note) => note.begin(draft));
  }
  slots.composerButtons.add(({ prefix }) => html`
    <button class="icon-button record" id="${prefix}record" type="button" aria-label=${t("Record a voice note")} title=${t("Record a voice note")}
      aria-haspopup="dialog" @click=${record}>${icon("microphone")}</button>`);
}
