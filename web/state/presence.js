// Who is online, who is typing, and the rooms' topics, as the stream tells them. Does not know the document.

const TYPING_MS = 6500; // a little more than the time between two frames of somebody who keeps typing

// Keeps `store.online` and `store.typing`, and announces "presence" and "typing".
export function followPresence(store, chat) {
  const stopped = (user) => {
    clearTimeout(store.typing.get(user)?.timer);
    if (store.typing.delete(user)) store.changed("typing");
  };
  const forget = () => {
    [...store.typing.keys()].forEach(stopped);
    store.online.clear();
    store.changed("presence");
  };
  chat.on("typing", (room, user) => {
    if (user === store.name) return;
    clearTimeout(store.typing.get(user)?.timer);
    store.typing.set(user, { room, timer: setTimeout(() => stopped(user), TYPING_MS) });
    store.changed("typing");
  });
  chat.on("message", (room, { User }) => store.typing.get(User)?.room === room && stopped(User));
  chat.on("presence", (user, online) => {
    store.online[online ? "add" : "delete"](user);
    store.changed("presence");
  });
  // Each connection begins with everybody who is online.
  chat.on("hello", forget);
  chat.on("account", (account) => account || forget());
  store.on("typed", (room) => store.account && chat.typing(room));
}

// Once a connection has told a topic, it tells all later ones, so a slower room list must not replace it.
export function followTopics(store, chat) {
  chat.on("topic", (name, topic) => {
    if (!store.rooms.has(name)) return;
    Object.assign(store.rooms.get(name), { topic, isTopicLive: true });
    store.changed("rooms");
  });
  chat.on("hello", () => store.rooms.forEach((room) => (room.isTopicLive = false)));
}
