// What the header says about the connection. Does not know the document.

import { socket } from "../offline/blocked-socket.js";

const TEXTS = {
  live: "Live",
  waiting: "Reconnecting. Your messages will be sent.",
  connecting: "Connecting…",
  login: "Not logged in",
};
const OFFLINE = "Offline: trying again";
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
    if (isDown && socket.needsReload) return { text: "Offline: the network may have changed", countdown: "", quiet: false };
    if (isDown) {
      const seconds = Math.ceil((connection.retryAt - now) / 1000);
      return { text: OFFLINE, countdown: seconds > 0 ? ` in ${seconds} s` : "…", quiet: false };
    }
    if (state === "waiting" && !store.isReachable) return { text: OFFLINE, countdown: "…", quiet: false };
    const where = other && state === "live" ? " on another server" : "";
    const quiet = isConnecting ? now - connectingSince < PATIENCE_MS : state !== "waiting";
    return { text: TEXTS[state] + where, countdown: "", quiet };
  };
}
