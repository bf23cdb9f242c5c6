// The notification of a call that rings. It has the tag of the call's push, so that only one of the two is shown.

import { ownRegistration } from "../offline/registration.js";
import { permalink } from "../ui/element.js";

const RING_MS = 45_000; // as on the server

const tagOf = (/** @type {string} */ room) => `call-${room}`;
const registration = async () => (navigator.serviceWorker ? ownRegistration() : null);

/** Closes those of the service worker. A missed call has the same tag, and stays. @param {(tag: string) => boolean} isOver */
async function withdraw(isOver) {
  const shown = await registration().then((own) => own?.getNotifications()).catch(() => null);
  for (const note of shown ?? []) if (note.data?.ring && isOver(note.tag)) note.close();
}

/** Withdraws the notifications and pushes of calls that ring no longer. @param {string[]} ringing The rooms that still do. */
export const withdrawRings = (ringing) => withdraw((tag) => !ringing.map(tagOf).includes(tag));

/** @param {string} room @param {string} title @param {string} body @returns {Promise<{ close(): unknown }>} */
async function show(room, title, body) {
  const [own, tag, fragment] = [await registration(), tagOf(room), permalink(room)];
  const options = { body, tag, icon: "web/push/icon-192.png", requireInteraction: true, data: { fragment, ring: true, until: Date.now() + RING_MS } };
  // Chrome does not let a push replace a page's own notification, and on Android has only the worker's.
  if (own?.active) {
    // The push or another tab may have been first. A missed call is replaced, with a new alert.
    const [shown] = await own.getNotifications({ tag });
    if (!shown?.data?.ring) await own.showNotification(title, /** @type {NotificationOptions} */ ({ ...options, renotify: true }));
    // The tab may be closed while it rings.
    own.active.postMessage({ ringing: tag });
    return { close: () => withdraw((each) => each === tag) };
  }
  const note = new Notification(title, options);
  note.addEventListener("click", () => {
    window.focus();
    location.hash = fragment;
  });
  return note;
}

/** A click on it opens the room, and does not answer. Returns the function that withdraws it. @param {string} room @param {string} title @param {string} body */
export function notifyOfRing(room, title, body) {
  const shown = show(room, title, body).catch(() => null);
  return () => void shown.then((note) => note?.close());
}
