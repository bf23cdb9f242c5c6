// What the header says about the connection. Does not know the document.

import { socket } from "../offline/blocked-socket.js";
import { t } from "../text/i18n.js";

const TEXTS = {
  // Translators: connected to the server
  live: t("Live"),
  waiting: t("Reconnecting. Your messages will be sent."),
  connecting: t("Connecting…"),
  login: t("Not logged in"),
};
const OFFLINE = t("Offline: trying again");
const PATIENCE_MS = 1500; // connecting is worth showing only if it takes longer

// Returns a function that gives { text, countdown, quiet }. Screen readers announce `text`, so it stays the same
// through all attempts to reconnect. `quiet` means that nothing needs to be shown.
export function connectionReporter(store) {
  let isDown = false;
  let connectingSince = null;
  return () => {
    const { state, connection, other } = store;
    const now = Date.now();
    const isConnecting = state === "connecting";
    connectingSince = isConnecting ? (connectingSince ?? now) : null;
    if (!isConnecting) isDown = state === "closed";
    if (isDown && socket.needsReload) return { text: t("Offline: the network may have changed"), countdown: "", quiet: false };
    if (isDown) {
      const seconds = Math.ceil((connection.retryAt - now) / 1000);
      // Translators: until the next attempt
      return { text: OFFLINE, countdown: seconds > 0 ? ` (${t("in {seconds} s", { seconds })})` : "…", quiet: false };
    }
    if (state === "waiting" && !store.isReachable) return { text: OFFLINE, countdown: "…", quiet: false };
    const text = other && state === "live" ? t("Live on another server") : TEXTS[state];
    const quiet = isConnecting ? now - connectingSince < PATIENCE_MS : state !== "waiting";
    return { text, countdown: "", quiet };
  };
}
