// This browser's subscription at its push service, and the notifications that the service worker shows.

import { activeRegistration, home, ownRegistration } from "../offline/registration.js";
import { t } from "../text/i18n.js";

const PATIENCE_MS = 30_000; // a browser that cannot reach its push service may never answer

/** @param {string} key In Base64 for URLs. */
async function subscriptionFor(key) {
  const bytes = Uint8Array.from(atob(key.replaceAll("-", "+").replaceAll("_", "/")), (each) => each.charCodeAt(0));
  const { pushManager } = await activeRegistration();
  const old = await pushManager.getSubscription();
  if (old && new Uint8Array(old.options.applicationServerKey ?? new ArrayBuffer(0)).join() === bytes.join()) return old;
  // A cluster that was set up anew at this address has another key.
  await old?.unsubscribe();
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: bytes });
}

/** Resolves to what `addDevice` takes. @param {string} key Of `pushSettings`. */
export async function subscribe(key) {
  let timer = 0;
  /** @type {Promise<never>} */
  const timeout = new Promise((_, reject) => (timer = setTimeout(reject, PATIENCE_MS, new Error(/* Translators: Why a browser could not subscribe to its push service. */ t("no answer")))));
  try {
    return { subscription: (await Promise.race([subscriptionFor(key), timeout])).toJSON(), page: home() };
  } catch (cause) {
    throw new Error(t("This browser could not subscribe to its push service ({reason}).", { reason: Object(cause).message }), { cause });
  } finally {
    clearTimeout(timer);
  }
}

/** Pushes that the service still holds are then never shown. */
export async function unsubscribe() {
  await withdraw(() => true);
  await (await (await ownRegistration())?.pushManager.getSubscription())?.unsubscribe();
}

/** With the tag of the message's push, which so replaces it. @param {import("./device.js").Note} note */
export async function show({ title, body, tag, fragment, silent }) {
  const options = { body, tag, icon: "web/push/icon-192.png", data: { fragment }, ...(silent && { silent }) };
  await (await ownRegistration())?.showNotification(title, options);
}

/** @param {(fragment: string) => boolean} isDone Gets the address of a notification's message. */
export async function withdraw(isDone) {
  const shown = (await (await ownRegistration())?.getNotifications()) ?? [];
  for (const note of shown) if (isDone(note.data?.fragment ?? "")) note.close();
}
