// Brings the page into the account's language, and tells the cluster the browser's language.

import { preferencesOf } from "../state/preferences.js";
import { language, t } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { hasUnsent, keepsLogin, servedLanguage } from "./reloading.js";

/** @typedef {import("../app.js").App} App */

let offered = ""; // the account and language of the last offer, which a reconnect must not repeat

/** Whether the page shows nothing that a reload would lose. Settings and dialogs may show a secret only once. @param {App} app */
function isIdle(app) {
  const fields = [...document.querySelectorAll("textarea"), ...document.querySelectorAll("input")];
  const hasText = fields.some(({ type, value, offsetParent }) => offsetParent && value && !["checkbox", "radio"].includes(type));
  return ["room", "inbox"].includes(app.store.shown) && !hasText && !document.querySelector("dialog[open]") && !hasUnsent(app);
}

/** Whether the way in which this page was opened allows a reload that nobody asked for. @param {App} app */
function mayReload({ chat }) {
  const [load] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  // Setup goes on after its login. And only a login separates two reloads, in case something keeps removing the cookie.
  return load && !load.name.includes("#//setup/") && (load.type !== "reload" || chat.token);
}

/**
 * Reloads the page if that changes its language, or offers to. Rejects if the browser's language cannot be reported.
 * @param {App} app
 * @param {boolean} isFirst The page was just loaded, or the person has just logged in.
 * @param {boolean} reports This browser's language is to become that of the account's pushes and notices.
 */
export async function follow(app, isFirst, reports) {
  const { store, chat } = app;
  const account = store.account?.ID;
  // The language on the screen may be the previous person's.
  const served = await servedLanguage();
  if (!served || account !== store.account?.ID) return;
  if (reports && served !== (preferencesOf(store)?.BrowserLanguage || "en")) await chat.setSettings({ browserLanguage: served });
  if (served === language || store.shows("language") || !(await keepsLogin(app))) return;
  if (isFirst && mayReload(app) && isIdle(app)) {
    location.reload();
  } else if (offered !== `${account} ${served}`) {
    offered = `${account} ${served}`;
    app.notice(html`${t("Reload the page to see it in your language.")}${" "}
      <button id="language-reload" type="button" @click=${() => location.reload()}>${t("Reload")}</button>`);
  }
}
