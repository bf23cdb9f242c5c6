// What keeps this browser from getting pushes, and how to say it.

import { t } from "../text/i18n.js";

export const OBSTACLES = {
  insecure: t("Notifications need HTTPS, and this page was opened over plain HTTP. An administrator can set that up."),
  // Translators: Use Apple's names for "Share" and "Add to Home Screen".
  uninstalled: t(
    "On an iPhone or iPad, tap Share, then “Add to Home Screen”. Open the chat from its new icon, log in, and turn " +
    "notifications on there. This needs iOS 16.4 or later."),
  unsupported: t("This browser cannot notify while the page is closed. A private window often cannot."),
  blocked: t("This browser blocks notifications from this page. Allow them in its settings for this site."),
};

/** @param {any} page The window. @returns {keyof typeof OBSTACLES | ""} */
export function obstacle(page = globalThis) {
  const { navigator } = page;
  if (!page.isSecureContext) return "insecure";
  if (!(navigator.serviceWorker && page.PushManager && page.Notification)) {
    // An iPad calls itself a Mac, but no Mac has a touch screen.
    const isApple = /iPhone|iPad|Macintosh/.test(navigator.userAgent) && navigator.maxTouchPoints > 1;
    return isApple && !navigator.standalone ? "uninstalled" : "unsupported";
  }
  return page.Notification.permission === "denied" ? "blocked" : "";
}
