// Changes a task, and says what came of it and how to take it back. Does not know the document.

import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";

/** @typedef {import("../protocol.js").Task} Task */
/** @typedef {{ state?: Task["State"], assignee?: string | null, replaces?: string }} Fields What is left out stays. */
/** @typedef {{ to: Fields | null, back: Fields | null, text: string }} Change Null removes the task. `text` tells of its success. */
/** @typedef {{ error: string, holder?: string }} Outcome `holder`: who has the task, if somebody else was quicker. */

/** @returns {Change} */
export const making = () => ({ to: {}, back: null, text: t("This message is now a task.") });

/** @param {Task} task @returns {Change} */
export const toggling = ({ State }) => ({
  to: { state: State === "done" ? "open" : "done" }, back: { state: State },
  text: State === "done" ? t("The task was reopened.") : t("The task is done."),
});

/** @param {Task} task @returns {Change} */
export const removing = ({ State, Assignee }) => ({ to: null, back: { state: State, assignee: Assignee }, text: t("The task was removed.") });

/**
 * Each way names the assignee that it replaces, so neither takes the task from somebody whom the user has not seen.
 * @param {Task} task @param {string | null} assignee @param {string} me @returns {Change}
 */
export function assigning({ Assignee }, assignee, me) {
  const toPerson = assignee && (assignee === me ? t("You took the task.") : t("The task was assigned to {name}.", { name: shownName(assignee) }));
  return {
    to: { assignee, replaces: Assignee }, back: { assignee: Assignee ?? null, replaces: assignee ?? undefined },
    text: toPerson || t("Nobody has the task now."),
  };
}

/**
 * Sends a change, again and again through a failover. The stream then brings the message as it is.
 * @param {Pick<import("../app.js").App, "store" | "chat" | "session">} app
 * @param {string} room @param {number} id @param {Fields | null} fields
 * @returns {Promise<Outcome>}
 */
export async function send({ store, chat, session }, room, id, fields) {
  /** @type {string | undefined} */
  let holder;
  const error = await session.conversation.change(room, id, async () => {
    try {
      await (fields ? chat.setTask({ room, id, ...fields }) : chat.removeTask({ room, id }));
    } catch (/** @type {any} */ problem) {
      // A removed task comes back even if its assignee cannot. The error then says why nobody has it.
      if (problem.code === "assignee_unfit" && fields?.state) await chat.setTask({ room, id, state: fields.state });
      if (problem.code !== "task_taken") throw problem;
      holder = problem.values.assignee;
    }
  });
  // Behind a proxy without WebSockets, no frame tells the lists and the header.
  if (!error && store.connection.name !== "open") {
    store.changed("tasks");
    store.changed("tasks", room);
    store.changed("outdated", room);
  }
  return { error, holder };
}
