// The feature "urgent": messages that ring through quiet times, and the notes that somebody's notifications are paused.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { chime } from "../ui/chime.js";
import { icon } from "../ui/icons.js";
import { loader, preload } from "../ui/on-demand.js";
import { html } from "../ui/render.js";

/** @param {import("../app.js").App} app */
export function mountUrgent(app) {
  const { store, chat } = app;
  /** @type {ReturnType<typeof import("./views.js").mountViews> | undefined} */
  let views;
  const load = loader(async () => (views = (await import("./views.js")).mountViews(app)));
  preload(app, load);
  // With notifications, a page that nobody has used can ring too, and must say so.
  chat.on("hello", () => app.notifier.state() === "on" && load());
  /** Returns a view with one of the elements that the loaded code defines. @param {unknown} view */
  const loaded = (view) => (load(), view);

  chat.onFrame("urgent", "UrgentRing", ({ UrgentRing }) => {
    chime();
    load().then(() => views?.ring(UrgentRing));
  });
  slots.composerMenu.add({ name: "urgent", label: t("Urgent"), icon: "bell", applies: () => store.account?.Role !== "external" }, 20);
  slots.composerParts.add((composer) => ({ view: (text) => views?.composerNote(composer, text), refusal: (text) => views?.refusal(composer, text) }));
  slots.personNotes.add((user) => store.account && loaded(html`<paused-note .user=${user}></paused-note>`));
  slots.messageMarks.add(({ NotUrgent }) => NotUrgent && loaded(html`<not-urgent class="urgent-mark" .why=${NotUrgent}></not-urgent>`), 10);
  slots.messageMarks.add(({ Urgent, ID, User, Hook }, room) => Urgent && html`<div class="urgent-mark">
    <strong>${icon("bell")}${t("Urgent")}</strong>
    ${store.account && (Hook || User === store.name) && loaded(html`<urgent-addressees .message=${{ room, id: ID }}></urgent-addressees>`)}
  </div>`, 10);
}
