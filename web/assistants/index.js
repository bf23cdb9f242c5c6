// The feature "assistants": the page on which a person lets an AI assistant use their account, and the team's switch.

import { slots } from "../slots.js";
import { storedAs } from "../state/storage.js";

/** The authorization request in the address. The tab also keeps it, because single sign-on returns without it. */
function request() {
  const [key, given] = [storedAs("connect"), /^#\/\/connect\/(.+)/.exec(location.hash)?.[1] ?? ""];
  try {
    if (given) sessionStorage.setItem(key, given);
    return sessionStorage.getItem(key) ?? "";
  } catch {
    return given;
  }
}

/** @param {import("../app.js").App} app */
export function mountAssistants(app) {
  app.store.on("page", request);
  slots.pages.add({
    name: "connect", title: "Connect an assistant", isLink: true, needsAccount: true,
    load: async (draw) => new (await import("./consent-page.js")).ConsentPage(app, draw, request),
  });
  slots.pages.add({
    name: "assistants", title: "Assistants", icon: "star", place: "team",
    load: async (draw) => new (await import("./team-page.js")).AssistantsPage(app, draw),
  }, 55);
}
