// The feature "tasks": the mark below a message, the counts in the sidebar and the header, and the ways to their lists.

import { showPage } from "../frame/parts.js";
import { badgeText } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { mayCurate } from "../state/room-settings.js";
import { t, txn } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { loader, onDemand } from "../ui/on-demand.js";
import { html } from "../ui/render.js";
import { followCounts } from "./counts.js";

/** @param {import("../app.js").App} app */
export function mountTasks(app) {
  const { store } = app;
  const [mine, title] = [followCounts(app), t("Tasks")];
  let hasMarks = false;
  const load = async () => {
    const views = await import("./views.js");
    if (!hasMarks) views.addMarks(app);
    hasMarks = true;
    return views;
  };
  const [use, loadOnce] = [onDemand(app, load, { preloads: true }), loader(load)];

  slots.messageActions.add((room, message) => [
    !message.Task && !message.Thread && mayCurate(store, room) &&
      { label: t("Make a task"), icon: "task", run: () => use((views) => views.act(app, "make", room, message)) },
  ], 15);
  // Until the mark's code has arrived, this holds its place, so that no row moves.
  slots.messageMarks.add(({ Task }) => {
    if (!Task || hasMarks) return null;
    loadOnce();
    return html`<div class="task-mark">${t("Task")}</div>`;
  }, 10);

  slots.pages.add({ name: "tasks", title, load: async (draw) => new (await load()).TasksPage(app, draw, mine) });
  slots.sidebarEntries.add(() => html`<button id="to-tasks" type="button" aria-current=${store.shown === "tasks" ? "page" : null}
    @click=${() => showPage(store, "tasks")}>${icon("task")}${title} <small>${mine.ForMe > 0 && badgeText(mine.ForMe)}</small></button>`, 15);

  slots.sideLists.add({ name: "tasks", title, closeLabel: t("Close tasks"), load: async () => (await load()).RoomTasks });
  const toggle = () => (app.beside.shown === "tasks" ? app.beside.close() : app.beside.open("tasks"));
  const wide = (/** @type {unknown} */ content) => html`<span class="wide-only">${content}</span>`;
  slots.headerTags.add(({ openTasks = 0 }) => openTasks > 0 && html`<button id="to-room-tasks" type="button" title=${title} @click=${toggle}>
    ${icon("task")}<span class="hidden">${title} </span><span>${/* Translators: tasks that are not done. Phones leave out the part inside <wide>. */
      txn("{count}<wide> open</wide>", "{count}<wide> open</wide>", openTasks, { wide })}</span></button>`);
}
