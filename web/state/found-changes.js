// Keeps the results of a search in step with edits, deletions, retention and rights. Does not know the document.

import { passagesOf, withoutMessages, withReplies } from "./found-rows.js";

/** @typedef {import("../protocol.js").Found} Found */

/** @param {Pick<import("../app.js").App, "store" | "chat">} app @param {import("./finder.js").Finder} finder */
export function followChanges({ store, chat }, finder) {
  /** @param {(row: Found) => unknown} fits */
  const hasRow = (fits) => finder.results.some(fits);
  /** @param {number} id */
  const shows = (id) => hasRow((row) => passagesOf(row).some(({ Post }) => Post.ID === id));
  /** @param {string} room */
  const dropRoom = (room) => finder.drop((/** @type {Found} */ { RoomName }) => RoomName === room);
  /** @param {string} room @param {(id: number) => boolean} isGone */
  const dropMessages = (room, isGone) => {
    const without = (/** @type {Found} */ row) => (row.RoomName === room ? withoutMessages(row, isGone) : row);
    // Only the server knows whether the rest of a conversation still matches.
    const isInDoubt = hasRow((row) => row.Conversation?.Replies && without(row) !== row);
    finder.amend(without);
    if (isInDoubt) finder.refresh();
  };

  store.on("lost", dropRoom);
  store.on("rights", (/** @type {string} */ room) => store.rooms.has(room) || dropRoom(room));
  store.on("expired", (/** @type {string} */ room) => dropMessages(room, (id) => id <= store.rooms.get(room)?.expiredID));
  store.on("note", (/** @type {string} */ room) => hasRow(({ RoomName, IsNote }) => IsNote && RoomName === room) && finder.refresh());
  chat.on("deleted", (room, deleted) => dropMessages(room, (id) => id === deleted));
  chat.on("edited", (_, { ID }) => shows(ID) && finder.refresh());
  chat.on("changed", (_, message) => finder.amend((/** @type {Found} */ row) => withReplies(row, message)));
}
