// Shows pushes while no page is open, and opens their messages. It has no "fetch" listener and caches nothing, so it
// can never serve an old page. Browsers keep its address, which therefore must not change.

// tsc knows this file's globals as those of a window.
const worker = /** @type {any} */ (globalThis);
const HOME = worker.registration.scope;

/** A push can name any address. @param {unknown} link @returns {string} The fragment, if it is our page's. */
const fragmentOf = (link) => (typeof link === "string" && link.startsWith(`${HOME}#`) ? link.slice(HOME.length) : "");

/** @param {{ json(): any } | null} data */
function parse(data) {
  try {
    return data?.json() ?? {};
  } catch {
    return {};
  }
}

/**
 * Even a push that cannot be read is shown: browsers end a subscription whose pushes show nothing.
 * @param {{ notification?: Record<string, string>, app_badge?: number }} push
 */
async function show({ notification, app_badge: count }) {
  const { title, body, tag, navigate, silent } = notification ?? {};
  const options = { body, tag, silent, icon: `${HOME}web/push/icon-192.png`, data: { fragment: fragmentOf(navigate) } };
  await worker.registration.showNotification(title || "New message", options);
  if (Number.isInteger(count)) await worker.navigator.setAppBadge?.(count).catch(() => {});
}

/** @param {string} fragment */
async function openMessage(fragment) {
  // The window that had the focus last comes first. Other clusters and opened files can share this origin.
  const windows = await worker.clients.matchAll({ type: "window", includeUncontrolled: true });
  const page = windows.find((/** @type {{ url: string }} */ { url }) => url.split(/[?#]/)[0] === HOME);
  if (!page) return worker.clients.openWindow(HOME + fragment);
  // The page goes there by itself, without loading again.
  if (fragment) page.postMessage({ open: fragment });
  return page.focus();
}

/** The service has ended the subscription. If this fails, the page replaces it when it is opened. */
async function subscribeAgain() {
  const { Key } = await (await fetch(`${HOME}team/push`)).json();
  if (!Key) return; // The login has ended.
  const subscription = await worker.registration.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: Key });
  const body = JSON.stringify({ ...subscription.toJSON(), Page: HOME });
  await fetch(`${HOME}me/devices`, { method: "POST", headers: { "Content-Type": "application/json" }, body });
}

worker.addEventListener("install", () => worker.skipWaiting());
worker.addEventListener("push", (/** @type {any} */ event) => event.waitUntil(show(parse(event.data))));
worker.addEventListener("pushsubscriptionchange", (/** @type {any} */ event) => event.waitUntil(subscribeAgain()));
worker.addEventListener("notificationclick", (/** @type {any} */ event) => {
  event.notification.close();
  event.waitUntil(openMessage(event.notification.data?.fragment ?? ""));
});
