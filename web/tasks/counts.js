// The numbers of open tasks: each room's, and the account's. Does not know the document.
// The store's topic "tasks" tells that a list may have changed: a room's (its name), or one of the account's (nothing).

/** @typedef {{ ForMe: number, Waiting: number }} MyCounts */

/** Keeps `openTasks` of each room current. @param {Pick<import("../app.js").App, "store" | "chat">} app @returns {MyCounts} It is kept current too. */
export function followCounts({ store, chat }) {
  const mine = { ForMe: 0, Waiting: 0 };
  const take = (counts = { ForMe: 0, Waiting: 0 }) => {
    Object.assign(mine, counts);
    store.changed("tasks");
    store.changed("sidebar");
  };
  chat.onFrame("tasks", "MyTasks", ({ MyTasks }) => take(MyTasks));
  store.on("account", () => store.account || take());
  // Once a connection has told a room's number, it tells all later ones, so a slower room list must not replace it.
  chat.onFrame("tasks", "OpenTasks", ({ RoomName, OpenTasks }) => {
    Object.assign(store.rooms.get(RoomName) ?? {}, { openTasks: OpenTasks, areTasksLive: true });
    store.changed("tasks", RoomName);
    store.changed("header");
  });
  chat.on("state", () => store.rooms.forEach((room) => (room.areTasksLive = false)));
  return mine;
}
