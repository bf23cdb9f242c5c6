// Recovers when the browser blocks the page's own WebSocket, as Chrome does under split DNS.
//
// A page that came from a public address may not open a socket to a private one (Local Network Access), although its
// requests to the same name pass. A page that the service worker has served counts as coming from where that worker was
// installed. So both must be fetched again. A script cannot see why a socket failed, and has to go by the symptom.

import { read, write } from "../state/storage.js";
import { home, reinstallWorker } from "./registration.js";

const FAILURES_MIN = 3; // failed sockets in a row that count as blocked; a node that has just started can cause fewer
const PROBE_TIMEOUT_MS = 5000;

/** `needsReload` makes the header offer a reload. */
export const socket = { needsReload: false };

let wasUsed = false;
/** Whether somebody has used the page, so that a reload could lose something. */
export const isUsed = () => wasUsed;

const mayBeBlocked = async () => (await navigator.permissions.query(/** @type {any} */ ({ name: "local-network" }))).state !== "granted";
const isHostReady = async () => (await fetch(`${home()}readyz`, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })).ok;

/** Reloads the page, or offers to, when its sockets keep failing while its host answers requests. @param {import("../app.js").App} app */
export function watchForBlockedSocket({ store, chat }) {
  // Behind a proxy without WebSockets the symptom is the same, and reloading must not become a loop. So there is one attempt
  // after each socket that worked, and one before the first, because the login page may have installed the worker.
  let mayRecover = read("socket.worked", Boolean(navigator.serviceWorker?.controller));
  let outage = { failures: 0 };
  let isConnectingHome = false;
  for (const use of ["keydown", "pointerdown", "click", "input", "drop", "wheel"]) addEventListener(use, () => (wasUsed = true), { capture: true, once: true, passive: true });

  const reset = () => {
    outage = { failures: 0 };
    socket.needsReload = false;
  };
  const onFailure = async () => {
    const during = outage;
    if (!(await mayBeBlocked()) || !(await isHostReady())) return reset();
    if (++during.failures !== FAILURES_MIN) return;
    await reinstallWorker();
    if (during !== outage) return;
    const isAttemptStored = write("socket.worked", false);
    socket.needsReload = true;
    // A reload would lose a form's text or a chosen file, so somebody who has used the page is asked.
    if (wasUsed || !isAttemptStored) store.changed("header");
    else location.reload();
  };
  chat.on("hello", () => write("socket.worked", (mayRecover = true)));
  chat.on("state", ({ name, node }) => {
    if (name === "open" || name === "login") reset();
    if (name === "waiting" && isConnectingHome && mayRecover) onFailure().catch(reset);
    isConnectingHome = name === "connecting" && node.href === home();
  });
}
