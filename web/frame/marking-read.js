// "Mark as read" for a whole room or thread, which can be undone.

import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { offerUndo } from "../ui/snackbar.js";
import { roomOf } from "./rooms.js";

/** @param {import("../app.js").App} app @param {string} room @param {number} [thread] @param {number} [last] Of that thread. */
export function markReadWithUndo({ store, session, threads, notice }, room, thread = 0, last = 0) {
  const first = 1 + (thread ? Math.max(thread, threads.readID(thread)) : roomOf(store, room).readID);
  if (thread) threads.read(room, thread, last, true);
  else session.markRead(room);
  const undo = () => (thread ? threads.markUnread(room, thread, first) : session.markUnread(room, first));
  offerUndo(t("Marked as read."), () => undo().catch((/** @type {any} */ problem) => notice(errorText(problem))));
}
