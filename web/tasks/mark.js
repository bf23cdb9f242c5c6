// The mark of a task: its state and its assignee, which are also its controls.

import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { mayCurate } from "../state/room-settings.js";
import { t, tc } from "../text/i18n.js";
import { avatar } from "../ui/avatar.js";
import { icon } from "../ui/icons.js";
import { nameView } from "../ui/person-name.js";
import { html } from "../ui/render.js";
import { act } from "./actions.js";

const NEAR_REPLIES = 3; // so few leave a thread's first message in view

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../protocol.js").Message} Message */

/** Puts the mark below each task in a timeline, and at the end of a long thread. @param {App} app */
export function addMarks(app) {
  slots.messageMarks.add((message, room, tabIndex) => markView(app, message, room, tabIndex), 10);
  // Whoever has just answered is far from the first message.
  slots.timelineFooters.add(({ thread, quotes, room }) => {
    const first = thread && quotes.get(thread);
    return first?.Replies > NEAR_REPLIES && markView(app, first, room);
  });
  app.store.changed("rows");
}

/** @param {App} app @param {Message} message @param {string} room */
export function markView(app, message, room, tabIndex = 0) {
  if (!message.Task) return null;
  const [{ store }, { State, Assignee: holder }] = [app, message.Task];
  const isDone = State === "done";
  // Nobody works on the open task of a disabled account, so it is free. The server lets anybody take it.
  const Assignee = holder && !isDone && people.get(holder)?.Disabled ? undefined : holder;
  const shown = { ...message, Task: { State, Assignee } };
  const mayMake = mayCurate(store, room);
  // In a room for announcements, the assignee may change it too. But they could not undo its removal.
  const may = mayMake || (Assignee === store.account?.User && Assignee && !store.rooms.get(room)?.archived);
  // Each button keeps its element when the task changes, and so the focus. The second half of a double click would
  // undo the first, or hit what has taken its place.
  const button = (/** @type {import("./actions.js").Action} */ action, /** @type {string} */ label, /** @type {unknown} */ content) => html`
    <button type="button" data-act="task-${action}" tabindex=${tabIndex} title=${may ? label : null} ?disabled=${!may}
      aria-haspopup=${action === "assign" ? "dialog" : null}
      @click=${(/** @type {any} */ { detail, currentTarget }) => detail > 1 || act(app, action, room, shown, currentTarget)}>
      ${content}<span class="hidden"> ${label}</span></button>`;
  const isFree = may && !isDone && !Assignee;
  // The state's word is no button: "Open" reads like a way to the thread, and must not close the task.
  return html`<div class="task-mark" data-state=${State} role="group" aria-label=${t("Task")}>
    ${button("toggle", isDone ? t("Reopen") : t("Mark as done"), icon(isDone ? "task" : "box"))}
    <span>${isDone ? /* Translators: the state of a task */ tc("task", "Done") : /* Translators: the state of a task, not a verb */ tc("task", "Open")}</span>
    ${Assignee ? button("assign", t("Assign…"), [avatar(Assignee), nameView(Assignee)]) : isFree && button("take", t("Assign to me"), tc("task", "Take"))}
    ${isFree && button("assign", t("Assign…"), icon("user"))}
    ${mayMake && button("remove", t("Remove task"), icon("close"))}
  </div>`;
}
