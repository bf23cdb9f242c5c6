// Keeps the page usable while its host does not answer, or after the device has moved to another network.

import { slots } from "../slots.js";
import { write } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { blameConnection } from "../ui/not-loaded.js";
import { html } from "../ui/render.js";
import { isUsed, watchForBlockedSocket } from "./blocked-socket.js";
import { DeviceCopy } from "./device-copy.js";
import { activeRegistration, home } from "./registration.js";

/** @typedef {import("../app.js").App} App */

/** Returns a function that asks the service worker to cache the page's files, for a reload without its host. @param {App} app */
function fileKeeper({ chat }) {
  let asked = "";
  return () => {
    // Without another node, the views that are loaded on demand would have nothing to show.
    const wish = /* untranslated */ chat.nodes.length > 1 ? "keep" : "keep first load";
    if (wish === asked || !navigator.serviceWorker) return;
    asked = wish;
    activeRegistration().then(
      ({ active }) => active?.postMessage(wish),
      () => (asked = ""),
    );
  };
}

/** Asks the page's host for the nodes' own names. Before a login, no stream tells them. @param {App} app */
async function learnNodeNames({ chat }) {
  if (location.protocol !== "https:") return;
  // The cookie of a login that has ended would be refused.
  const urls = await fetch(`${home()}team/nodes`, { credentials: "omit" }).then((answer) => answer.json()).catch(() => null);
  if (!Array.isArray(urls)) return;
  write("nodes", urls);
  chat.setNodeNames(urls);
}

/** Refuses to send until a page that was loaded offline, without a stored copy, knows its account. It would post as a guest otherwise. @param {App} app */
function waitForAccount({ store, find, notice }) {
  let isTold = false;
  store.on("identified", () => {
    find("app").classList.toggle("unidentified", store.isUnidentified);
    // Other messages go out by themselves after an outage, so the writer could expect that of this one.
    if (isTold) notice(t("Connected again. Your text is still a draft, and was not sent."));
  });
  slots.sendChecks.add(() => {
    if (isTold) notice("");
    isTold = store.isUnidentified && !store.account;
    if (isTold) notice(t("Not sent, because the page has not reached a server yet. Your text is kept."));
    return isTold;
  });
}

/** Reloads a page from the service worker's cache once the host turns out to have another, unless somebody has used it. */
function reloadIfOutdated() {
  navigator.serviceWorker?.addEventListener("message", ({ data }) => data === "outdated" && !isUsed() && location.reload());
}

/** Returns a note if a thread or a link shows only what the device has. @param {import("../state/timeline.js").Timeline} timeline */
function lackNote({ history }) {
  const lacking = /** @type {import("../state/history.js").History | null} */ (history)?.lacking;
  return lacking && html`<p class="note lacking" role="status">${lacking === "replies"
    ? t("No server answers, so some of this thread may be missing.")
    : t("The linked message is not on this device. It appears when a server answers.")}</p>`;
}

/** @param {App} app */
export function mountOffline(app) {
  const keepFiles = fileKeeper(app);
  app.chat.on("frame", (frame) => ("Hello" in frame || "Nodes" in frame) && keepFiles());
  app.chat.on("login", () => learnNodeNames(app).then(keepFiles));
  new DeviceCopy(app);
  blameConnection(app.store);
  slots.timelineFooters.add(lackNote);
  reloadIfOutdated();
  waitForAccount(app);
  watchForBlockedSocket(app);
}
