// The feature "assistants": the page on which a person lets an AI assistant use their account, and the team's switch.

import { slots } from "../slots.js";
import { storedAs } from "../state/storage.js";
import { t } from "../text/i18n.js";

/** The authorization request in the address. */
const request = () => /^#\/\/connect\/(.+)/.exec(location.hash)?.[1] ?? "";

/** Whether this is the page without an opener policy, on whose window the site that opened it keeps a handle. */
const isPopup = () => location.search === "?connect";

/**
 * Keeps an authorization request in the tab until the person has logged in, because single sign-on returns without it.
 * @param {import("../app.js").App} app @returns {boolean} Whether it goes back to the request now.
 */
function resumeAfterLogin({ store }) {
  const key = storedAs("connect");
  try {
    const kept = sessionStorage.getItem(key);
    const isBack = store.page === "room" || store.page === "connect" || (store.page === "account" && isPopup());
    if (request()) {
      if (!store.account) sessionStorage.setItem(key, request());
      else if (store.shown === "connect") sessionStorage.removeItem(key);
    } else if (kept && store.account && isBack) {
      location.replace(`#//connect/${kept}`);
      return true;
    }
  } catch {
    // Without storage, the person begins again in the assistant.
  }
  return false;
}

/** Loads the usual page when a popup would show anything but login and consent. That cuts off its opener. @param {import("../app.js").App} app */
function leavePopup({ store }) {
  const isOnTheWay = store.page === "connect" || store.page === "sign-on" || (store.page === "account" && !store.account);
  if (isPopup() && !isOnTheWay && !request()) location.replace(`./${location.hash}`);
}

/** @param {import("../app.js").App} app */
export function mountAssistants(app) {
  app.store.on("page", () => resumeAfterLogin(app) || leavePopup(app));
  slots.pages.add({
    name: "connect", title: t("Connect an assistant"), isLink: true, needsAccount: true,
    load: async (draw) => new (await import("./consent-page.js")).ConsentPage(app, draw, request),
  });
  slots.pages.add({
    name: "assistants", title: /* Translators: AI assistants. */ t("Assistants"), place: "team", group: "integrations",
    load: async (draw) => new (await import("./team-page.js")).AssistantsPage(app, draw),
  }, 52);
}
