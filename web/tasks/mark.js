// The mark of a task: its state and its assignee, which are also its controls.

import { mayCurate } from "../state/room-settings.js";
import { t, tc } from "../text/i18n.js";
import { avatar } from "../ui/avatar.js";
import { icon } from "../ui/icons.js";
import { nameView } from "../ui/person-name.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").Message} Message */
/** @typedef {"make" | "toggle" | "take" | "assign" | "remove"} Action */
/** @typedef {(action: Action, room: string, message: Message, button?: Element) => unknown} Act */

/** @param {import("../state/store.js").Store} store @param {Act} act @param {Message} message @param {string} room */
export function markView(store, act, message, room, tabIndex = 0) {
  if (!message.Task) return null;
  const { State, Assignee } = message.Task;
  const isDone = State === "done";
  // In a room for announcements, the assignee may too.
  const may = mayCurate(store, room) || (Assignee === store.account?.User && Assignee && !store.rooms.get(room)?.archived);
  // Each button keeps its element when the task changes, and so the focus. The second half of a double click would
  // undo the first, or hit what has taken its place.
  const button = (/** @type {Action} */ action, /** @type {string} */ label, /** @type {unknown} */ content) => html`
    <button type="button" data-act="task-${action}" tabindex=${tabIndex} title=${may ? label : null} ?disabled=${!may}
      aria-haspopup=${action === "assign" ? "dialog" : null}
      @click=${(/** @type {any} */ { detail, currentTarget }) => detail > 1 || act(action, room, message, currentTarget)}>
      ${content}<span class="hidden"> ${label}</span></button>`;
  const isFree = may && !isDone && !Assignee;
  // The state's word is no button: "Open" reads like a way to the thread, and must not close the task.
  return html`<div class="task-mark" data-state=${State} role="group" aria-label=${t("Task")}>
    ${button("toggle", isDone ? t("Reopen") : t("Mark as done"), icon(isDone ? "task" : "box"))}
    <span>${isDone ? /* Translators: the state of a task */ tc("task", "Done") : /* Translators: the state of a task, not a verb */ tc("task", "Open")}</span>
    ${Assignee ? button("assign", t("Assign…"), [avatar(Assignee), nameView(Assignee)]) : isFree && button("take", t("Assign to me"), tc("task", "Take"))}
    ${isFree && button("assign", t("Assign…"), icon("user"))}
    ${may && button("remove", t("Remove task"), icon("close"))}
  </div>`;
}
