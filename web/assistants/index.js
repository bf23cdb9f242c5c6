// The feature "assistants": the page on which a person lets an AI assistant use their account, and the team's switch.

import { slots } from "../slots.js";
import { storedAs } from "../state/storage.js";
import { t } from "../text/i18n.js";

/** The authorization request in the address. */
const request = () => /^#\/\/connect\/(.+)/.exec(location.hash)?.[1] ?? "";

/** Keeps a request in the tab until its person is in: single sign-on ends in a room. @param {import("../app.js").App} app */
function resumeAfterLogin({ store }) {
  const key = storedAs("connect");
  try {
    const kept = sessionStorage.getItem(key);
    if (!store.account && request()) sessionStorage.setItem(key, request());
    else if (store.shown === "connect") sessionStorage.removeItem(key);
    else if (kept && store.account && store.page === "room") location.replace(`#//connect/${kept}`);
  } catch {
    // Without storage, the person begins again in the assistant.
  }
}

/** @param {import("../app.js").App} app */
export function mountAssistants(app) {
  app.store.on("page", () => resumeAfterLogin(app));
  slots.pages.add({
    name: "connect", title: t("Connect an assistant"), isLink: true, needsAccount: true,
    load: async (draw) => new (await import("./consent-page.js")).ConsentPage(app, draw, request),
  });
  slots.pages.add({
    name: "assistants", title: /* Translators: AI assistants. */ t("Assistants"), icon: "star", place: "team",
    load: async (draw) => new (await import("./team-page.js")).AssistantsPage(app, draw),
  }, 55);
}
