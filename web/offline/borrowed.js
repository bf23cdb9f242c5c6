// The choice that this browser keeps no messages. It belongs to the browser, and outlasts a logout.

import { read, write } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

export const BORROWED = "borrowed";
export const isBorrowed = () => read(BORROWED, false);

/** Returns the checkbox, or null if the team keeps messages on no device. @param {import("../state/store.js").Store} store */
export function borrowedSwitch(store) {
  if (!store.team.KeepOnDevices) return null;
  const choose = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    write(BORROWED, target.checked || null);
    // The other place that has this checkbox must follow too.
    store.changed("team");
  };
  return html`<label class="form-check">
    <input type="checkbox" name="borrowed" .checked=${isBorrowed()} @change=${choose} />${t("This is not my device: keep no messages on it")}</label>`;
}
