// The rooms' titles, archives and announcements, and which rooms are new. Does not know the document.

import { lookalikeKey } from "../text/names.js";
import { setAliases } from "../text/room-addresses.js";
import { people } from "./people.js";
import { read, write } from "./storage.js";

/** @typedef {import("./store.js").Store} Store */
/** @typedef {Partial<import("../protocol.js").RoomSettings>} Settings */

/** @param {Store} store @param {string} name @param {Settings} settings @param {string[]} aliases */
export function takeSettings(store, name, settings, aliases = []) {
  const { Title = "", Archived = false } = settings;
  const room = store.noteRoom(name);
  if (room.title !== Title || (room.aliases?.length ?? 0) !== aliases.length) store.titleChanges += 1;
  Object.assign(room, { title: Title, archived: Archived, settings });
  setAliases(store.rooms, name, aliases);
}

/**
 * Once a connection has told settings, it tells all later ones, so a slower room list must not replace them.
 * @param {Store} store @param {import("../app.js").Chat} chat
 */
export function followSettings(store, chat) {
  chat.onFrame("settings", "Settings", (frame) => {
    if (!("RoomName" in frame) || !store.rooms.has(frame.RoomName)) return;
    takeSettings(store, frame.RoomName, frame.Settings, frame.Aliases);
    store.rooms.get(frame.RoomName).areSettingsLive = true;
    store.changed("rooms");
  });
  chat.on("hello", () => store.rooms.forEach((room) => (room.areSettingsLive = false)));
}

/** Its name tells it before its record has arrived. @param {string} name @param {{ direct?: unknown }} [room] */
export const isDirect = (name, room) => Boolean(room?.direct) || /^dm-[0-9a-f]{24}$/.test(name);

/**
 * Whether a message was scheduled into one's own notes. It is the only own message that arrives unread (chat/attention/rule.py).
 * @param {Store} store @param {string} name @param {{ Scheduled?: number, ThreadOnly?: boolean }} message
 */
export const isNoteToSelf = (store, name, { Scheduled, ThreadOnly }) => Boolean(Scheduled) && !ThreadOnly && store.rooms.get(name)?.direct?.length === 1;

/** @type {WeakMap<object, { version: string, counts: Map<string, number> }>} */
const labelCounts = new WeakMap();

/**
 * What a room that is not direct is shown as. A title that looks like another room comes with the name.
 * @param {Store} store @param {string} name @returns {string}
 */
export function roomLabel({ rooms, titleChanges }, name) {
  const title = rooms.get(name)?.title;
  if (!title) return name;
  const version = `${rooms.size} ${titleChanges}`;
  let known = labelCounts.get(rooms);
  if (known?.version !== version) {
    known = { version, counts: new Map() };
    for (const [other, room] of rooms) {
      const key = lookalikeKey(room.title || other);
      known.counts.set(key, (known.counts.get(key) ?? 0) + 1);
    }
    labelCounts.set(rooms, known);
  }
  // The name comes first, because a narrow sidebar cuts off the end.
  return (known.counts.get(lookalikeKey(title)) ?? 0) > 1 ? `${name}: ${title}` : title;
}

/** Whether the account owns the private or public room. @param {Store} store @param {string} name */
export const ownsRoom = ({ rooms, ownRooms }, name) => (rooms.get(name)?.role || (ownRooms.has(name) && "owner")) === "owner";

/**
 * The code with which the server would refuse a post, or "".
 * @param {Store} store @param {string} name @param {boolean} isReply
 */
export function postRefusal(store, name, isReply) {
  const { rooms, account } = store;
  const room = rooms.get(name);
  if (!room && account?.Role === "external") return "room_foreign";
  if (room?.archived) return "room_archived";
  const others = room?.direct?.filter((/** @type {string} */ user) => user !== account?.User) ?? [];
  const haveLeft = others.every((/** @type {string} */ user) => people.get(user)?.Disabled);
  if (others.length && haveLeft) return "recipient_disabled";
  const mayBegin = account?.Role === "admin" || ownsRoom(store, name);
  return room?.settings.Announcements && !isReply && !mayBegin ? "announcements_only" : "";
}

/** Whether the account may change the room's topic and pins. @param {Store} store @param {string} name */
export const mayCurate = (store, name) =>
  Boolean(store.account) && !["room_archived", "announcements_only"].includes(postRefusal(store, name, false));

/** @param {Store} store */
const newRooms = ({ rooms }) =>
  [...rooms].filter(([, room]) => room.isNew && !room.joined && !room.archived).map(([name]) => name);

/**
 * The new rooms that this browser has not listed yet. Looking is not worth an entry in the log for each person and room.
 * @param {Store} store @returns {string[]}
 */
export function unseenRooms(store) {
  const names = newRooms(store);
  const seen = new Set(names.length ? read(`rooms.seen.${store.owner}`, []) : []);
  return names.filter((name) => !seen.has(name));
}

/** @param {Store} store */
export function noteRoomsSeen(store) {
  if (!unseenRooms(store).length) return;
  write(`rooms.seen.${store.owner}`, newRooms(store));
  store.changed("rooms");
}
