// The feature "send later": scheduled messages and reminders.

import { slots } from "../slots.js";
import { icon } from "../ui/icons.js";
import { onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";

/** @param {import("../app.js").App} app */
export function mountLater(app) {
  const { store, chat } = app;
  const use = onDemand(app, () => import("./dialogs.js"));
  chat.onFrame("scheduled", "Schedule", () => store.changed("scheduled"));

  slots.messageActions.add((room, message) => [
    store.account && { label: "Remind me", icon: "clock", run: () => use((dialogs) => dialogs.remindOfMessage(app, room, message)) },
  ], 10);
  slots.slashCommands.add({
    name: "/remind", icon: "clock", note: "Get a note later",
    run: (text, done) => use((dialogs) => dialogs.remindOfNote(app, text, done)),
  });
  slots.composerButtons.add(({ prefix, isSendable, handOver }) => html`
    <button class="icon-button" id="${prefix}later" type="button" aria-label="Send later" title="Send later"
      aria-haspopup="dialog" ?hidden=${!store.account || !isSendable}
      @click=${() => handOver((handed) => use((dialogs) => dialogs.sendLater(app, handed)))}>${icon("clock")}</button>`);
  slots.sidebarEntries.add(() => html`
    <button id="to-scheduled" type="button" aria-haspopup="dialog"
      @click=${() => use((dialogs) => dialogs.showScheduled(app))}>${icon("clock")}Scheduled</button>`);
}
