// The feature "later": scheduled messages and reminders, and the page that lists them beside saved messages and drafts.

import { showPage } from "../frame/parts.js";
import { slots } from "../slots.js";
import { coalesced } from "../state/coalesce.js";
import { keepThroughReload } from "../state/reload.js";
import { t, tc } from "../text/i18n.js";
import { isExternal } from "../ui/external.js";
import { icon } from "../ui/icons.js";
import { atFirstUse, onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";

const RETRY_MS = 5000;

/** @param {import("../app.js").App} app */
export function mountLater(app) {
  const { store, chat } = app;
  const use = onDemand(app, async () => {
    const dialogs = await import("./scheduling.js");
    await dialogs.loadTimeWords();
    return dialogs;
  }, { preloads: true });
  chat.onFrame("scheduled", "Schedule", () => store.changed("scheduled"));
  // A resumed stream does not repeat these frames.
  for (const event of /** @type {const} */ (["hello", "reset"])) chat.on(event, () => store.changed("scheduled"));
  addPage(app);

  slots.messageActions.add((room, message) => [
    store.account && { label: t("Remind me"), icon: "clock", run: () => use((dialogs) => dialogs.remindOfMessage(app, room, message)) },
  ], 10);
  // The note follows the heading. The notice of a failure has no alarm clock.
  slots.messageParts.add((message, tabIndex) => message.Scheduled && store.account && (message.Reminder || /^⏰ .*\n./.test(message.Message ?? "")) && html`
    <button class="snooze" type="button" tabindex=${tabIndex} aria-haspopup="dialog"
      @click=${() => use((dialogs) => dialogs.snooze(app, message))}>${icon("clock")}${/* Translators: A verb: to be reminded again later. */ t("Snooze")}</button>`);
  const useList = onDemand(app, async () => new (await import("./room-reminders.js")).RoomReminders(app));
  slots.roomActions.add((room) => [
    store.account && !isExternal(store.account) && { label: t("Reminders"), icon: "clock", run: () => useList((list) => list.show(room)) },
  ], 35);
  slots.slashCommands.add({
    name: "/remind", icon: "clock", note: t("Remind yourself or a room"),
    run: (text, done) => use((dialogs) => dialogs.remindOfNote(app, text, done)),
  });
  slots.composerButtons.add(({ prefix, isSendable, handOver }) => html`
    <button class="icon-button" id="${prefix}later" type="button" aria-label=${t("Send later")} title=${t("Send later")}
      aria-haspopup="dialog" ?hidden=${!store.account || !isSendable}
      @click=${() => handOver((handed) => use((dialogs) => dialogs.sendLater(app, handed)))}>${icon("clock")}</button>`);
}

/** Adds the page, and its entry in the sidebar, which is marked while something could not be sent. @param {import("../app.js").App} app */
function addPage(app) {
  const { store, chat } = app;
  /** @type {{ list: import("./page.js").ListName }} */
  const chosen = keepThroughReload(store, "later", () => chosen) ?? { list: "saved" };
  let failedFor = 0; // an account's ID, so that the next login does not inherit the mark
  const show = (/** @type {boolean} */ scheduled) => {
    if (scheduled) chosen.list = "scheduled";
    app.notice(""); // The one that leads here would cover the tabs.
    showPage(store, "later");
  };
  const look = coalesced(async () => {
    const { account } = store;
    if (!account) return;
    try {
      failedFor = (await chat.scheduled({ failed: true })).length && account.ID;
      store.changed("sidebar");
    } catch (problem) {
      if (/** @type {any} */ (problem).passing && store.connection.name === "open") setTimeout(look, RETRY_MS);
    }
  });
  // The first load makes no request for the mark. A direct message tells of each failure too.
  atFirstUse(() => {
    store.on("scheduled", look);
    look();
  });
  store.on("show-scheduled", () => show(true));
  slots.pages.add({
    name: "later", title: tc("page of saved and scheduled messages", "Later"), preloads: true,
    load: async (draw) => new (await import("./page.js")).LaterPage(app, draw, chosen),
  });
  slots.sidebarEntries.add(() => {
    const hasFailed = failedFor === store.account?.ID;
    return html`<button id="to-later" type="button" title=${t("Saved, drafts and scheduled")} aria-current=${store.shown === "later" ? "page" : null}
      @click=${() => show(hasFailed)}>${icon("bookmark")}${tc("page of saved and scheduled messages", "Later")} ${hasFailed && html`<span class="tag bad">${t("Not sent")}</span>`}</button>`;
  }, 20);
}
