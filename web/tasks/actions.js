// What the controls of a task do. Each acts at once, and offers Undo.

import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";
import { isNarrow } from "../ui/element.js";
import { hideSnackbar, offerUndo, snackbar } from "../ui/snackbar.js";
import { chooseAssignee } from "./assignee-dialog.js";
import { assigning, making, removing, send, toggling } from "./changes.js";

const SNACKBAR_PX = 200; // from the lower edge of the screen

/** @typedef {import("../app.js").App} App */
/** @typedef {"make" | "toggle" | "take" | "assign" | "remove"} Action */

/** On a phone the snackbar would cover the mark of the last message, and moves to the top. @param {App} app @param {Element | null} control */
function uncover({ find }, control) {
  const isCovered = isNarrow() && (control?.getBoundingClientRect().bottom ?? 0) > innerHeight - SNACKBAR_PX;
  find("snackbar").firstElementChild?.classList.toggle("raised", isCovered);
}

/**
 * Sends a change, and tells the user if it was not made. Resolves to whether it was.
 * @param {App} app @param {string} room @param {number} id @param {import("./changes.js").Fields | null} fields
 */
async function attempt(app, room, id, fields) {
  const { error, holder } = await send(app, room, id, fields);
  app.notice(error);
  if (holder) snackbar(t("{name} has this task already.", { name: shownName(holder) }));
  return !error && !holder;
}

/** @param {App} app @param {Action} action @param {string} room @param {import("../protocol.js").Message} message @param {Element} [button] */
export function act(app, action, room, { ID: id, Task: task = { State: "open" } }, button) {
  const me = app.store.name;
  const run = async (/** @type {import("./changes.js").Change} */ { to, back, text }) => {
    // Its Undo is about an earlier change.
    hideSnackbar();
    button?.setAttribute("aria-busy", "true");
    const isMade = await attempt(app, room, id, to);
    button?.removeAttribute("aria-busy");
    if (isMade) offerUndo(text, () => attempt(app, room, id, back));
    uncover(app, button ?? document.activeElement);
  };
  if (action === "assign") return chooseAssignee(app, room, task.Assignee, (user) => run(assigning(task, user, me)));
  return run({ make: making, toggle: toggling, remove: removing, take: () => assigning(task, me, me) }[action](task));
}
