// Tells the node that the page is used, which extends its login and cookie. Does not know the document.

import { attention } from "./attention.js";

const PAUSE_MS = 3_600_000;
const TICK_MS = 60_000;
const TIMEOUT_MS = 20_000;

/** @param {import("../app.js").App} app @param {URL} base The page's own node, which has the cookie. */
export function keepLoginAlive({ store, chat }, base) {
  whileUsed(store, keepAlive(store, () => chat.request("me/renew", {}, { method: "POST" }, TIMEOUT_MS, base)));
}

/** Calls `run` when somebody turns to the page or logs in, and then each minute. @param {import("./store.js").Store} store @param {() => unknown} run */
export function whileUsed(store, run) {
  const tick = () => attention.isAttentive && run();
  attention.on(tick);
  store.on("account", tick);
  setInterval(tick, TICK_MS);
  tick();
}

/**
 * @param {{ account: { Session?: { CreatedAt: string } } | null }} store @param {() => Promise<unknown>} renew
 * @returns {() => Promise<void>} Call it often while somebody uses the page.
 */
export function keepAlive(store, renew, now = () => Date.now()) {
  /** @type {number | undefined} */
  let renewedAt;
  return async () => {
    if (!store.account) return;
    // A login that this page has just made comes without its session.
    renewedAt ??= store.account.Session ? Date.parse(store.account.Session.CreatedAt) : now();
    if (Math.abs(now() - renewedAt) < PAUSE_MS) return;
    renewedAt = now();
    await renew().catch((problem) => problem.passing && (renewedAt = 0));
  };
}
