// Has the service worker keep the page's files, so that a reload works while the page's host does not answer.

import { activeRegistration } from "./registration.js";

/** @param {import("../app.js").App} app */
export function keepPageFiles({ chat }) {
  let isAsked = false;
  chat.on("hello", () => {
    // With one node, a page without its host would be of no use.
    if (isAsked || chat.nodes.length < 2 || !navigator.serviceWorker) return;
    isAsked = true;
    activeRegistration().then(
      ({ active }) => active?.postMessage("keep"),
      () => (isAsked = false),
    );
  });
}
