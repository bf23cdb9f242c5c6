// Routing by the URL's fragment: #/ROOM, #/ROOM/ID, or a page such as #//account. A room's name is never empty and has
// no slash. ROOM may be a title. Links that the page makes have the name, and the address then shows the present title.

import { goTo } from "./frame/parts.js";
import { pageNamed, slots } from "./slots.js";
import { keepPlaces } from "./state/reload.js";
import { read, write } from "./state/storage.js";
import { byName } from "./text/names.js";
import { presentAddress, roomCalled } from "./text/room-addresses.js";
import { updateEntry } from "./ui/back.js";
import { permalink } from "./ui/element.js";

const decode = (text) => {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
};

// { page: "room" or one of those, room, id: 0 if no message is named }
export function parseRoute(hash, otherwise) {
  const given = hash.replace(/^#/, "");
  if (pageNamed(given.slice(2)) && given.startsWith("//")) return { page: given.slice(2), room: "", id: 0 };
  const link = slots.pages.items.find(({ name, isLink }) => isLink && given.startsWith(`//${name}/`))?.name;
  if (link) return { page: link, room: "", id: 0 };
  if (!given.startsWith("/")) return { page: "room", room: decode(given) || otherwise, id: 0 };
  const [, room, id] = given.split("/");
  return { page: "room", room: decode(room) || otherwise, id: /^[1-9]\d{0,15}$/.test(id ?? "") ? Number(id) : 0 };
}

// After a logout, in any tab, the next user must not find a private room's name in the header or the address.
// A login that merely expired keeps the room, for the same user's next login.
function leavePrivateRoomAtLogout({ store, session }) {
  let lost = "";
  // The room list is still the account's at this point.
  store.on("account", () => {
    if (!store.account && store.rooms.get(store.room)?.role) lost = store.room;
  });
  store.on("owner", () => {
    if (!lost || lost !== store.room) return;
    const open = [...store.rooms].filter(([, { role }]) => !role).map(([name]) => name);
    const room = open.includes("general") ? "general" : (open[0] ?? "general");
    lost = "";
    store.linkedID = 0;
    if (store.page === "room") updateEntry({ room: null, shown: null, titled: null }, permalink(room));
    write("room", room);
    session.open(room);
  });
}

// Shows what the address names, now and whenever it changes.
export function followAddress(app) {
  const { store, session } = app;
  // isFollowed: the link's message was shown before a reload, and the reader may have moved on.
  const open = (isFollowed = false) => {
    const { page, room: given, id } = parseRoute(location.hash, read("room", "general"));
    store.setPage(page);
    if (page !== "room") return;
    // After a reload, the entry knows the room of its title before the list of rooms has arrived.
    const room = roomCalled(store.rooms, given) ?? (history.state?.titled?.[0] === given ? history.state.titled[1] : given);
    // Going back to this entry must lead to this room, not to the one visited last.
    if (!location.hash) updateEntry({}, permalink(room));
    showTitle(room);
    write("room", room);
    store.linkedID = id;
    session.open(room, isFollowed ? 0 : id);
  };
  const showTitle = (room) => {
    const [{ room: given, id }, address] = [parseRoute(location.hash, room), presentAddress(store.rooms, room)];
    const isThisRoom = roomCalled(store.rooms, given) === room || history.state?.titled?.join("/") === `${given}/${room}`;
    if (!isThisRoom || !store.rooms.has(room) || (given === address && (address === room || history.state?.titled))) return;
    updateEntry({ titled: address === room ? null : [address, room] }, permalink(address, id));
  };
  store.on("rooms", () => {
    if (store.page !== "room") return;
    if ((roomCalled(store.rooms, store.room) ?? store.room) === store.room) showTitle(store.room);
    else open();
  });
  addEventListener("hashchange", () => open());
  leavePrivateRoomAtLogout({ store, session });
  store.on("left", (room) => {
    const [next] = [...store.rooms].filter(([name, { joined, direct }]) => name !== room && joined && !direct).map(([name]) => name).sort(byName);
    if (next && store.room === room && store.shown === "room") goTo(store, next);
  });
  store.on("resolved", (room) => {
    updateEntry({}, permalink(room, parseRoute(location.hash, room).id));
    open();
  });
  open(keepPlaces(app) === location.hash);
}
