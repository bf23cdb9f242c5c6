// What the controls of a task do. Each acts at once, and offers Undo.

import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";
import { hideSnackbar, offerUndo, snackbar } from "../ui/snackbar.js";
import { chooseAssignee } from "./assignee-dialog.js";
import { assigning, making, removing, send, toggling } from "./changes.js";

/** @typedef {import("../app.js").App} App */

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

/** @param {App} app @param {import("./mark.js").Action} action @param {string} room @param {import("../protocol.js").Message} message @param {Element} [button] */
export function act(app, action, room, { ID: id, Task: task = { State: "open" } }, button) {
  const me = app.store.name;
  const run = async (/** @type {import("./changes.js").Change} */ { to, back, text }) => {
    // Its Undo is about an earlier change.
    hideSnackbar();
    button?.setAttribute("aria-busy", "true");
    const isMade = await attempt(app, room, id, to);
    button?.removeAttribute("aria-busy");
    if (isMade) offerUndo(text, () => attempt(app, room, id, back));
  };
  if (action === "assign") return chooseAssignee(app, room, task.Assignee, (user) => run(assigning(task, user, me)));
  return run({ make: making, toggle: toggling, remove: removing, take: () => assigning(task, me, me) }[action](task));
}
