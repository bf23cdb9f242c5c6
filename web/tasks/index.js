// The feature "tasks": the mark below a message, the counts in the sidebar and the header, and the ways to their lists.

import { showPage } from "../frame/parts.js";
import { badgeText } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { mayCurate } from "../state/room-settings.js";
import { t, tn } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";
import { followCounts } from "./counts.js";
import { markView } from "./mark.js";

const NEAR_REPLIES = 3; // so few leave the first message in view

/** @param {import("../app.js").App} app */
export function mountTasks(app) {
  const { store } = app;
  const [mine, title] = [followCounts(app), t("Tasks")];
  const load = () => import("./views.js");
  const use = onDemand(app, load, { preloads: true });
  /** @type {import("./mark.js").Act} */
  const act = (...given) => use((views) => views.act(app, ...given));

  slots.messageActions.add((room, message) => [
    !message.Task && !message.Thread && mayCurate(store, room) && { label: t("Make a task"), icon: "task", run: () => act("make", room, message) },
  ], 15);
  slots.messageMarks.add((message, room, tabIndex) => markView(store, act, message, room, tabIndex));
  // Whoever has just answered is at the end of the thread, and far from its first message.
  slots.timelineFooters.add(({ thread, quotes, room }) => {
    const first = thread && quotes.get(thread);
    return first?.Replies > NEAR_REPLIES && markView(store, act, first, room);
  });

  slots.pages.add({ name: "tasks", title, load: async (draw) => new (await load()).TasksPage(app, draw, mine) });
  slots.sidebarEntries.add(() => html`<button id="to-tasks" type="button" aria-current=${store.shown === "tasks" ? "page" : null}
    @click=${() => showPage(store, "tasks")}>${icon("task")}${title} <small>${mine.ForMe > 0 && badgeText(mine.ForMe)}</small></button>`, 15);

  slots.sideLists.add({ name: "tasks", title, closeLabel: t("Close tasks"), load: async () => (await load()).RoomTasks });
  const toggle = () => (app.beside.shown === "tasks" ? app.beside.close() : app.beside.open("tasks"));
  slots.headerTags.add(({ openTasks = 0 }) => openTasks > 0 && html`<button id="to-room-tasks" type="button" title=${title}
    @click=${toggle}>${icon("task")}${/* Translators: tasks that are not done */ tn("{count} open", "{count} open", openTasks)}</button>`);
}
