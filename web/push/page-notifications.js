// The switch for notifications from the open page, where pushes cannot be had: for guests, and in some browsers.

import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @type {Record<string, string>} */
const OBSTACLES = {
  blocked: t("Notifications are blocked by the browser."),
  unavailable: t("This browser does not support notifications."),
  insecure: t("Notifications need HTTPS."),
  uninstalled: /* Translators: Use the name of this command in Safari on an iPhone. */ t("Notifications need “Add to Home Screen”."),
};

/** @param {import("../app.js").App} app @param {() => void} draw */
export function pageNotificationsView({ notifier, store }, draw) {
  const state = notifier.state();
  // An account's page has explained it already.
  if (store.account && state in OBSTACLES) return null;
  const toggle = async () => {
    await notifier.toggle();
    draw();
  };
  const about = state === "on"
    ? t("On. You are notified of mentions and direct messages while the chat is open.")
    : t("Off. Turn this on to be notified of mentions and direct messages while the chat is open.");
  return html`<div class="section-head">
    <div><h2>${t("While this page is open")}</h2><p class="help" id="notify-about">${OBSTACLES[state] ?? about}</p></div>
    <button id="notify" type="button" ?hidden=${state in OBSTACLES} @click=${toggle}>${state === "on" ? t("Turn off") : t("Turn on")}</button>
  </div>`;
}
