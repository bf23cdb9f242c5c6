// Follows the rooms' retention limits, and what they have removed. The store's topic "expired" names a room that has
// lost messages, and "outdated" one that the list has to look up again.

const SPREAD_MS = 3000; // all pages hear of the cluster's policy together

/** @typedef {import("./store.js").Store} Store */

/** @param {Store} store @param {string} name @param {number} upTo No message up to this ID is left. */
export function takeExpired(store, name, upTo) {
  const room = store.noteRoom(name);
  const before = room.expiredID;
  room.expiredID = upTo;
  if (upTo > before) store.changed("expired", name);
}

/**
 * @param {Store} store @param {import("../app.js").Chat} chat
 * @param {{ loadRooms(): unknown }} session
 */
export function followRetention(store, chat, session) {
  chat.onFrame("retention", "Expired", ({ RoomName, Expired }) => {
    if (!store.rooms.has(RoomName)) return;
    takeExpired(store, RoomName, Expired);
    const { unread, readID } = store.rooms.get(RoomName);
    if (unread && readID < Expired) store.changed("outdated", RoomName);
  });
  chat.onFrame("retention", "RetentionChanged", ({ RoomName }) => {
    if (RoomName === undefined) setTimeout(() => session.loadRooms(), Math.random() * SPREAD_MS);
    else if (store.rooms.has(RoomName)) store.changed("outdated", RoomName);
  });
  // Only the rooms on screen get the frame. Another one's unread replies may have expired since the list was read.
  store.on("room", () => {
    if (store.threadNews.has(store.room) && store.rooms.get(store.room)?.retention) store.changed("outdated", store.room);
  });
}
