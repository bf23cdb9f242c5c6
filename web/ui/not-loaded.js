// Says why code that is loaded on demand did not arrive. A reload helps after an upgrade, but not without a network.

import { t } from "../text/i18n.js";

let isOffline = () => false;
/** @type {Set<() => unknown>} */
const waiting = new Set();

/** Calls `retry` once, at the next change of the connection after which a server answers. @param {() => unknown} retry */
export const whenConnected = (retry) => waiting.add(retry);

/** @param {import("../state/store.js").Store} store */
export function blameConnection(store) {
  isOffline = () => store.state === "closed" || store.state === "connecting" || !store.isReachable;
  store.on("connection", () => {
    if (isOffline()) return;
    for (const retry of waiting) retry();
    waiting.clear();
  });
}

/** @param {string} [otherwise] What to say while a server answers. */
export const notLoadedText = (otherwise = t("This could not be loaded. Reload the page to try again.")) =>
  isOffline() ? t("This could not be loaded, because no server answers. Try again when you are connected.") : otherwise;
