// Whoever has answered or declined a direct call has seen it, so its line is marked as read.

import { roomOf } from "../frame/rooms.js";

/**
 * Marks the line as read if it is the only unread message of its room.
 * @param {Pick<import("../app.js").App, "store" | "session">} app @param {import("./lists.js").CallLists} lists
 */
export function readAnsweredLines({ store, session }, lists) {
  /** @type {Map<string, number>} The line of each call that is not answered yet, by its room. */
  const lines = new Map();
  const read = (/** @type {string} */ room, /** @type {number} */ id) => {
    const { unread, some, lastID } = roomOf(store, room);
    if (unread === 1 && !some && lastID === id) session.markRead(room, id);
  };
  const look = () => {
    for (const [room, id] of lines) {
      const list = lists.get(room);
      if (!list && lists.isCurrent) lines.delete(room);
      if (!list?.Declined.includes(store.name) && !list?.Participants.some(({ User }) => User === store.name)) continue;
      lines.delete(room);
      read(room, id);
    }
  };
  store.on("arrived", (/** @type {{ room: string, message: import("../protocol.js").Message }} */ { room, message }) => {
    // A group call that only some declined is posted again, as missed.
    if (message.BuiltInCall?.Declined?.includes(store.name)) read(room, message.ID);
    if (message.BuiltInCall?.State !== "open" || !roomOf(store, room).direct) return;
    lines.set(room, message.ID);
    look();
  });
  store.on("calls", look);
}
