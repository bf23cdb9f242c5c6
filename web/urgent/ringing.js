// An urgent message's ring in an open page: a banner that stays until the message is read, and the system's notification.

import { slots } from "../slots.js";
import { authorName } from "../state/people.js";
import { excerpt } from "../text/excerpt.js";
import { t } from "../text/i18n.js";
import { isByProgram } from "../ui/bot-tag.js";
import { iconButton } from "../ui/controls.js";
import { element, permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";

/** @typedef {import("../protocol.js").UrgentRing} Ring */

const TEXT_MAX = 200;

/** Returns the function that shows a ring. @param {import("../app.js").App} app */
export function mountRinging(app) {
  const { store, chat, threads } = app;
  const banner = element("div", { id: "urgent-ring", role: "alert" });
  document.body.append(banner);
  /** @type {(Ring & { note: Notification | null }) | null} */
  let shown = null;

  const end = () => {
    shown?.note?.close();
    shown = null;
    render(null, banner);
  };
  for (const topic of ["read", "threads"]) store.on(topic, () => shown && threads.isRead(shown.RoomName, shown.Post) && end());
  store.on("owner", end);
  store.on("lost", (/** @type {string} */ room) => room === shown?.RoomName && end());
  chat.on("deleted", (_, id) => id === shown?.Post.ID && end());

  return (/** @type {Ring} */ { RoomName, Post }) => {
    end();
    if (threads.isRead(RoomName, Post)) return;
    const author = isByProgram(Post) ? t("{name} (bot)", { name: authorName(Post) }) : authorName(Post);
    const from = store.rooms.get(RoomName)?.direct?.length <= 2 ? author : t("{author} in {room}", { author, room: app.titleOf(RoomName) });
    const [title, body, fragment] = [t("Urgent: {title}", { title: from }), excerpt(Post, TEXT_MAX), permalink(RoomName, Post.ID)];
    render(html`<div>
      <a href=${fragment} @click=${() => store.changed("chosen")}>${icon("bell")}<span><strong>${title}</strong><bdi>${body}</bdi></span></a>
      ${iconButton({ id: "urgent-ring-close", sign: "close", label: t("Dismiss"), run: end })}
    </div>`, banner);
    const notification = { title, body, fragment, tag: `message-${Post.ID}`, silent: false, isPushed: true };
    const isOurs = app.notifier.state() === "on" && !slots.notifiers.first(notification);
    shown = { RoomName, Post, note: isOurs ? notify(notification) : null };
  };
}

/**
 * Tells the node whether a ring can be heard here. A browser allows no sound before the first click or key.
 * @param {import("../app.js").App} app
 */
export function reportAudible(app) {
  let told = false;
  const tell = () => {
    const On = Boolean(navigator.userActivation?.hasBeenActive) || app.notifier.state() === "on";
    if (On !== told && app.chat.sendFrame("Urgent", { Audible: { On } })) told = On;
  };
  app.chat.on("hello", () => {
    told = false;
    tell();
  });
  for (const use of ["click", "keyup"]) addEventListener(use, tell, true);
  tell();
}

/** @param {import("../slot-items.js").Notification} notification */
function notify({ title, body, tag, fragment }) {
  try {
    const note = new Notification(title, /** @type {NotificationOptions} */ ({ body, tag, renotify: true, requireInteraction: true }));
    note.addEventListener("click", () => {
      window.focus();
      location.hash = fragment;
    });
    return note;
  } catch {
    return null; // Chrome on Android has notifications only for service workers.
  }
}
