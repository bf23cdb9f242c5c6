// How rooms are grouped, sorted, ranked and described. Does not know the document.

import { roomRank } from "../text/finding.js";
import { locale, t, tc, tn } from "../text/i18n.js";
import { isForeign } from "../ui/external.js";
import { shownName } from "../state/people.js";
import { isDirect, roomLabel } from "../state/room-settings.js";
import { byName, lookalikeKey, sortedNames } from "../text/names.js";

const COUNT_MAX = 99;
// A room that is open by its address, but is not in the list.
const UNLISTED = { unread: 0, mentions: 0, lastID: 0, role: "", joined: false, starred: false, notify: "mentions" };

export const roomOf = (store, name) => store.rooms.get(name) ?? UNLISTED;
// Nodes show a private room of others like one that does not exist. A new chat begins in `general` before that exists.
export const mayBeHidden = ({ rooms, auth }, name) => !rooms.has(name) && auth !== "open" && (name !== "general" || rooms.size > 0);
// Nothing can be done in such a room, since in a closed team only `general` is made by a post.
export const isOutOfReach = (store, name) => isForeign(store, name) ||
  (store.auth === "required" && name !== "general" && store.roomsAfter === null && store.rooms.size > 0 && !store.rooms.has(name));
export const isMuted = (room) => room.notify === "nothing";
export const hasUnread = (room) => Boolean(room.unread || room.some);
// A muted room has news only where the inbox has some: an urgent message, or a mention by name if that was chosen.
export const hasNews = (store, name) => (isMuted(roomOf(store, name)) ? store.inboxRooms.has(name) : hasUnread(roomOf(store, name)));
export const isBold = (store, name) => store.threadNews.has(name) || hasNews(store, name);
export const roomIconName = (room) =>
  room.isNotes ? "edit" : room.direct ? "users" : room.archived ? "archive" : room.role ? "lock" : "hash";
export const badgeText = (count, more = false) => Math.min(count, COUNT_MAX) + (more || count > COUNT_MAX ? "+" : "");

export const unreadText = (count, more = false) =>
  // Translators: counts messages. The count may be "99+".
  tn("{count} unread", "{count} unread", Math.min(count, COUNT_MAX), { count: badgeText(count, more) });

export const newText = (count, more = false) =>
  // Translators: counts messages, in little space. The count may end in "+".
  tn("{count} new", "{count} new", count, { count: count.toLocaleString(locale) + (more ? "+" : "") });

// The number beside a room: its unread direct messages or mentions, with those in threads.
export function badgeCount(store, name) {
  const room = roomOf(store, name);
  const inRoom = isMuted(room) ? store.inboxRooms.get(name) ?? room.mentions : room.direct ? room.unread : room.mentions;
  return (store.threadNews.get(name)?.length ?? 0) + inRoom;
}

// A direct room is called after the other people in it.
export function titleOf(store, name) {
  const { direct } = roomOf(store, name);
  if (!direct) return isDirect(name) ? t("Direct messages") : roomLabel(store, name);
  if (roomOf(store, name).isNotes) return t("Your notes");
  return sortedNames(direct.filter((user) => user !== store.name).map(shownName)).join(", ") || t("Deleted account");
}

// The other person of a direct room of two, else "".
export const partnerOf = (store, { direct }) =>
  (direct?.length === 2 && direct.find((user) => user !== store.name)) || "";

// A direct room in which nobody has written yet.
export const isUnused = (name, room) => !room.lastID && isDirect(name, room);

// What a screen reader says: "ops, private, 4 unread, 1 mention".
export function describe(title, room, isOnline = false) {
  const { role, direct, unread, some, mentions } = room;
  const parts = [
    title,
    isOnline && t("online"),
    role && !direct && tc("room", "private"),
    room.archived && tc("room", "archived"),
    isMuted(room) && tc("room", "muted"),
    unread ? unreadText(unread, some) : some && tc("room", "unread"),
    mentions && tn("{count} mention", "{count} mentions", Math.min(mentions, COUNT_MAX), { count: badgeText(mentions) }),
  ];
  return parts.filter(Boolean).join(", ");
}

// Returns a function that sorts a Set of names. It starts from its last result, because sorting thousands of names
// for each message would take longer than a frame.
export function sorter(compare) {
  let known = [];
  return (names) => {
    const kept = known.filter((name) => names.has(name));
    if (kept.length === known.length && known.length === names.size) return known;
    const keptSet = new Set(kept);
    known = [...kept, ...[...names].filter((name) => !keptSet.has(name))].sort(compare);
    return known;
  };
}

// A `sorter` by the rooms' titles.
export function titleSorter(store) {
  const shown = (name) => roomOf(store, name).title || name;
  let [changes, sorted] = [null, null];
  return (names) => {
    if (changes !== store.titleChanges) sorted = sorter((a, b) => byName(shown(a), shown(b)));
    changes = store.titleChanges;
    return sorted(names);
  };
}

// An archive stays until its last messages are read.
const isKept = (name, room) => room.joined && !isUnused(name, room) && (!(room.archived || room.closed) || hasUnread(room));

// The names in each section of the sidebar. The open room is listed even if it is not joined, but only if it is known to exist
// or is `general`, where everybody begins.
// own: as of `slots.sidebarSections`.
export function sections(store, sorted, byActivity, own = []) {
  const listed = new Set();
  store.rooms.forEach((room, name) => (room.starred || isKept(name, room) || store.threadNews.has(name)) && listed.add(name));
  const isMissing = isForeign(store, store.room) || (store.room !== "general" && store.roomsAfter === null && mayBeHidden(store, store.room));
  if (store.room && !store.timeline.refused && !store.barred && !isMissing) listed.add(store.room);
  const found = { starred: [], rooms: [], direct: [], ...Object.fromEntries(own.map(({ id }) => [id, []])) };
  const chosen = new Map(own.flatMap(({ id, rooms }) => rooms.map((name) => [name, id])));
  for (const name of sorted(listed)) {
    const { starred, direct } = roomOf(store, name);
    found[starred ? "starred" : chosen.get(name) ?? (direct ? "direct" : "rooms")].push(name);
  }
  for (const section of byActivity ? Object.keys(found) : ["direct"]) {
    const dated = found[section].map((name) => ({ name, id: roomOf(store, name).lastID }));
    found[section] = dated.sort((a, b) => b.id - a.id).map(({ name }) => name);
  }
  return found;
}

// How well a name fits what was typed. Lower is better; Infinity is no match.
export function matchRank(name, wanted) {
  const rank = roomRank(name, wanted);
  if (rank < Infinity) return rank;
  const text = lookalikeKey(name);
  let from = 0;
  for (const letter of wanted) {
    from = text.indexOf(letter, from) + 1;
    if (!from) return Infinity;
  }
  return 4;
}
