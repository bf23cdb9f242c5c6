// The switch for notifications from the open page, where pushes cannot be had: for guests, and in some browsers.

import { html } from "../ui/render.js";

/** @type {Record<string, string>} */
const OBSTACLES = {
  blocked: "Notifications are blocked by the browser.",
  unavailable: "This browser has no notifications.",
  insecure: "Notifications need HTTPS.",
  uninstalled: "Notifications need “Add to Home Screen”.",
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
  const about = `${state === "on" ? "On" : "Off"}. Mentions and direct messages can notify you while the chat is open.`;
  return html`<div class="section-head">
    <div><h2>While this page is open</h2><p class="help" id="notify-about">${OBSTACLES[state] ?? about}</p></div>
    <button id="notify" type="button" ?hidden=${state in OBSTACLES} @click=${toggle}>${state === "on" ? "Turn off" : "Turn on"}</button>
  </div>`;
}
