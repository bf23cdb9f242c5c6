// The bar at the top of a room or thread that leads to what the reader has not seen.

import { newText } from "../frame/rooms.js";
import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

const LABELS = { mention: t("Jump to your mention"), skipped: t("Jump to unread"), thread: t("Open unread thread") };

/**
 * @param {import("../app.js").App} app
 * @param {import("../state/timeline.js").Timeline} timeline
 * @param {import("../state/unseen.js").Stop | null} stop
 * @param {(id: number) => void} show Scrolls to a message.
 */
export function catchUpView({ store, session, beside, threads, chat }, timeline, stop, show) {
  if (!stop) return null;
  const { room, thread } = timeline;
  const { unread = 0, some = false } = (!thread && stop.kind !== "thread" && store.rooms.get(room)) || {};
  // The button is about to be removed.
  const leaving = (/** @type {() => unknown} */ run) => (/** @type {{ target: Element }} */ { target }) => {
    /** @type {HTMLElement | null | undefined} */ (target.closest(".room-view")?.querySelector(".scroll"))?.focus();
    run();
  };
  const go = () => (stop.kind === "thread" ? beside.open(stop.id) : show(stop.id));
  const markRead = () => (thread ? threads.read(room, thread, chat.position ?? timeline.window.last, true) : session.markRead(room));
  return html`<div class="catch-up" role="group" aria-label=${t("Unread messages")}>
    ${unread > 0 && html`<span>${newText(unread, some)}</span>`}
    <button type="button" @click=${leaving(go)}>${LABELS[stop.kind]}</button>
    ${stop.kind !== "thread" && html`<button type="button" @click=${leaving(markRead)}>${t("Mark as read")}</button>`}
  </div>`;
}
