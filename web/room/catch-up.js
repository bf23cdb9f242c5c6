// The bar at the top of a room or thread that leads to what the reader has not seen.

import { markReadWithUndo } from "../frame/marking-read.js";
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
export function catchUpView(app, timeline, stop, show) {
  if (!stop) return null;
  const { store, beside, chat } = app;
  const { room, thread } = timeline;
  const { unread = 0, some = false } = (!thread && stop.kind !== "thread" && store.rooms.get(room)) || {};
  // The button is about to be removed.
  const leaving = (/** @type {() => unknown} */ run) => (/** @type {{ target: Element }} */ { target }) => {
    /** @type {HTMLElement | null | undefined} */ (target.closest(".room-view")?.querySelector(".scroll"))?.focus();
    run();
  };
  const go = () => (stop.kind === "thread" ? beside.open(stop.id) : show(stop.id));
  const markRead = () => markReadWithUndo(app, room, thread, chat.position ?? timeline.window.last);
  return html`<div class="catch-up" role="group" aria-label=${t("Unread messages")}>
    ${unread > 0 && html`<span>${newText(unread, some)}</span>`}
    <button type="button" @click=${leaving(go)}>${LABELS[stop.kind]}</button>
    ${stop.kind !== "thread" && html`<button type="button" @click=${leaving(markRead)}>${t("Mark as read")}</button>`}
  </div>`;
}
