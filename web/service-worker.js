// Shows pushes while no page is open, and opens their messages. If a page asks, it also keeps that page's own files,
// for a visit while their host is slow or does not answer. It stores nothing else, and always asks the network for the
// page first. Browsers keep its address, which therefore must not change.

// tsc knows this file's globals as those of a window.
const worker = /** @type {any} */ (globalThis);
const HOME = worker.registration.scope;
const ASSETS = `${HOME}web/assets/`;
const CACHE = /* untranslated */ `page ${HOME}`;
// How long a visit waits. A host nearby answers sooner, and then the page is never an old one.
const VISIT_PATIENCE_MS = 100;
// A reload waits longer, because it is meant to bring another language or version.
const PATIENCE_MS = 2000;
// How long a load waits for the only node if the kept page will not do: it is outdated, or the address has a query.
const SINGLE_NODE_PATIENCE_MS = 10_000;
const FIRST_LOAD_ONLY = "X-First-Load-Only"; // this header marks a page that was cached without its on-demand files
const ASSET_NAME = /[\w-]+\.[0-9a-f]{16}\.\w+/g;
/** What is loaded on demand, but is of use without any node: three chunks, with their styles and texts. */
const NEEDED_OFFLINE = /^(?:switcher|emoji-picker|location|views|catalog-[\w-]+)\./;
const RING_MS = 45_000; // as on the server
const RING_CHECK_MS = 3000;
const ANY_ENCODING = { cacheName: CACHE, ignoreVary: true };

/** Marks a text. The server translates it while it serves this file. @param {string} text */
const t = (text) => text;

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
 * @param {{ notification?: Record<string, string> & { data?: { ring?: boolean } }, app_badge?: number }} push
 */
async function show({ notification, app_badge: count }) {
  const { title, body, lang, dir, tag, navigate, silent, requireInteraction, renotify: isAgain, data: given } = notification ?? {};
  const data = { fragment: fragmentOf(navigate), ...(given?.ring && { ring: true, until: Date.now() + RING_MS }) };
  // A call alerts although the last one is still shown as missed, but not again after the page's own notification.
  // Each ring of an urgent message alerts.
  const renotify = given?.ring ? !(await worker.registration.getNotifications({ tag }))[0]?.data?.ring : isAgain || undefined;
  const options = { body, lang, dir, tag, silent, renotify, requireInteraction, icon: `${HOME}web/push/icon-192.png`, data };
  await worker.registration.showNotification(title || t("New message"), options);
  if (Number.isInteger(count)) await worker.navigator.setAppBadge?.(count).catch(() => {});
  // In an event of its own, because Chrome delivers no other push until this one is done.
  if (given?.ring) worker.registration.active.postMessage({ ringing: tag });
}

/** Withdraws "… is calling" once the call rings no longer for this account. If the browser ends this worker first, the page does. @param {string} tag */
async function withdrawAfterRinging(tag) {
  const ask = (/** @type {string} */ path) =>
    fetch(HOME + path, { signal: AbortSignal.timeout(RING_CHECK_MS) }).then((answer) => answer.json()).catch(() => null);
  let me;
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, RING_CHECK_MS));
    me ??= (await ask("me"))?.User;
    const call = await ask(`rooms/${encodeURIComponent(tag.replace("call-", ""))}/call`);
    // The push of a missed call has the same tag, and stays.
    const [shown] = await worker.registration.getNotifications({ tag });
    if (!shown?.data?.ring) return;
    if (Date.now() >= shown.data.until || (me && call?.Participants && !call.Ringing.includes(me))) return shown.close();
  }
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

/**
 * Stores the page and its files. The page comes last, so that the kept one always has them.
 * @param {Response} page @param {boolean} isFirstLoadOnly Leaves out what scripts load on demand, but for `NEEDED_OFFLINE`.
 */
async function store(page, isFirstLoadOnly) {
  const cache = await caches.open(CACHE);
  const text = await page.text();
  if (page.status !== 200 || page.redirected || !text.includes('<meta name="settings"')) return;
  const names = new Set(text.match(ASSET_NAME));
  for (const name of names) {
    if (!(await cache.match(ASSETS + name, ANY_ENCODING))) await cache.add(ASSETS + name);
    const asset = name.endsWith(".css") || name.endsWith(".js") ? await cache.match(ASSETS + name, ANY_ENCODING) : null;
    for (const named of (await asset?.text())?.match(ASSET_NAME) ?? []) {
      if (!isFirstLoadOnly || name.endsWith(".css") || NEEDED_OFFLINE.test(named)) names.add(named);
    }
  }
  const kept = new Response(text, { headers: page.headers });
  if (isFirstLoadOnly) kept.headers.set(FIRST_LOAD_ONLY, "true");
  await cache.put(HOME, kept);
  const isOld = (/** @type {Request} */ { url }) => url !== HOME && !names.has(url.slice(ASSETS.length));
  await Promise.all((await cache.keys()).filter(isOld).map((request) => cache.delete(request)));
}

// What a page last asked to keep. It asks again when it learns of other nodes, and the fetches may overtake each other.
let latestWish = "";
let storing = Promise.resolve();

/**
 * Stores one page at a time, because each deletes the files that it does not need.
 * @param {Response} page @param {boolean} isFirstLoadOnly
 */
const keep = (page, isFirstLoadOnly) => (storing = storing.then(() => store(page, isFirstLoadOnly)).catch(() => {}));

// The host has answered with another page than the one that is shown, so the next reload must bring that.
let isOutdated = false;

/** @param {{ request: Request, resultingClientId: string, waitUntil(work: Promise<unknown>): void }} event */
async function pageFor(event) {
  const fetched = fetch(event.request);
  const kept = await caches.match(HOME, ANY_ENCODING).catch(() => null);
  if (!kept) return fetched;
  const isSingleNode = kept.headers.has(FIRST_LOAD_ONLY);
  // A query is part of a login, or of an attempt to get past a cache.
  const hasQuery = event.request.url.split("#")[0] !== HOME;
  const isVisit = !["reload", "no-cache"].includes(event.request.cache) && !hasQuery;
  const needsHost = hasQuery || (isOutdated && !isVisit);
  isOutdated = false;
  const patienceMs = isVisit ? VISIT_PATIENCE_MS : needsHost && isSingleNode ? SINGLE_NODE_PATIENCE_MS : PATIENCE_MS;
  const keptText = kept.clone().text();
  // An answer that comes too late is still kept, for the next load.
  const renewed = fetched.then(async (page) => {
    const text = page.clone().text();
    await keep(page.clone(), isSingleNode);
    // A redirect differs too, as that of a proxy whose own login has ended.
    if (needsHost || page.status >= 500 || (await chosen) !== kept || (await text) === (await keptText)) return;
    isOutdated = true;
    (await worker.clients.get(event.resultingClientId))?.postMessage("outdated");
  });
  event.waitUntil(renewed.catch(() => {}));
  const answered = fetched.then((page) => (page.status >= 500 ? kept : page), () => kept);
  const chosen = Promise.race([answered, new Promise((resolve) => setTimeout(resolve, patienceMs, kept))]);
  return chosen;
}

/** Its name has a hash of its content, so a kept one is never old. @param {Request} request */
async function assetFor(request) {
  // After any chunk has failed, the page asks for all others with a query.
  return (await caches.match(request, { ...ANY_ENCODING, ignoreSearch: true }).catch(() => null)) ?? fetch(request);
}

worker.addEventListener("fetch", (/** @type {any} */ event) => {
  const { method, mode, url } = event.request;
  if (method !== "GET") return;
  // The page for an assistant's popup has another opener policy, so neither page may stand in for the other.
  if (url.split("#")[0] === `${HOME}?connect`) return;
  if (mode === "navigate" && url.split(/[?#]/)[0] === HOME) event.respondWith(pageFor(event));
  else if (url.startsWith(ASSETS)) event.respondWith(assetFor(event.request));
});
worker.addEventListener("message", (/** @type {any} */ event) => {
  if (event.data?.ringing) event.waitUntil(withdrawAfterRinging(event.data.ringing));
  if (event.data !== "keep" && event.data !== "keep first load") return;
  latestWish = event.data;
  event.waitUntil(fetch(HOME).then((page) => keep(page, latestWish !== "keep"), () => {}));
});
worker.addEventListener("install", () => worker.skipWaiting());
worker.addEventListener("push", (/** @type {any} */ event) => event.waitUntil(show(parse(event.data))));
worker.addEventListener("pushsubscriptionchange", (/** @type {any} */ event) => event.waitUntil(subscribeAgain()));
worker.addEventListener("notificationclick", (/** @type {any} */ event) => {
  event.notification.close();
  event.waitUntil(openMessage(event.notification.data?.fragment ?? ""));
});
