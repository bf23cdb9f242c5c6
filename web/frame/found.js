// The options of the search dialog: rooms and people. Each is { key, view, run }, perhaps with a label.

import { shownName } from "../state/people.js";
import { visitedRooms } from "../state/visited-rooms.js";
import { t } from "../text/i18n.js";
import { cleanName, lookalikeKey } from "../text/names.js";
import { roomCalled } from "../text/room-addresses.js";
import { nameView } from "../ui/person-name.js";
import { html } from "../ui/render.js";
import { goTo, presenceAvatar, roomIcon } from "./parts.js";
import { describe, isMuted, isUnused, matchRank, partnerOf, roomOf, titleOf } from "./rooms.js";

const ROOMS_MAX = 12;
const RECENT_MAX = 5;

const unreadCount = (room) => (room.joined && !isMuted(room) ? room.unread : 0);

export function roomOptions({ store }, text) {
  const wanted = lookalikeKey(text.replace(/^[#@](?=.)/, ""));
  const exact = roomCalled(store.rooms, cleanName(text));
  // A room with a title is also found by its name. Archives come after rooms that fit as well.
  const rankOf = (name, { title, archived }) => {
    const ranks = [titleOf(store, name), ...(title ? [title, name] : [])].map((each) => matchRank(each, wanted));
    return Math.min(...ranks) + (archived ? 0.5 : 0);
  };
  return [...store.rooms]
    .filter(([name, room]) => (name !== store.room || wanted) && !isUnused(name, room))
    .map(([name, room]) => ({ name, room, rank: name === exact ? -1 : rankOf(name, room) }))
    .filter(({ rank }) => rank < Infinity)
    .sort((a, b) => a.rank - b.rank || unreadCount(b.room) - unreadCount(a.room) || b.room.lastID - a.room.lastID)
    .slice(0, ROOMS_MAX)
    .map(({ name }) => roomOption(store, name));
}

const roomOption = (store, name, room = roomOf(store, name)) => ({
  key: /* untranslated */ `room ${name}`,
  name,
  kind: unreadCount(room) ? "has-unread" : "",
  partner: partnerOf(store, room),
  label: describe(titleOf(store, name), room, store.online.has(partnerOf(store, room))),
  view: html`${roomIcon(store, room)}<span class="name" dir="auto">${titleOf(store, name)}</span>`,
  run: () => goTo(store, name),
});

// What is offered before anything is typed, as [title, options]. The room before this one is first, so Enter leads back.
export function firstGroups({ store }) {
  const isOther = (name) => store.rooms.has(name) && (name !== store.room || store.shown !== "room");
  const recent = visitedRooms(store).filter(isOther).slice(0, RECENT_MAX);
  const direct = [...store.rooms]
    .filter(([name, room]) => room.direct && unreadCount(room) && isOther(name) && !recent.includes(name))
    .sort(([, a], [, b]) => b.lastID - a.lastID)
    .map(([name]) => name);
  const options = (names) => names.slice(0, ROOMS_MAX).map((name) => roomOption(store, name));
  return [
    // Translators: heading of the rooms that were opened last
    [t("Recent"), options(recent)],
    [t("Unread direct messages"), options(direct)],
    [t("Rooms"), roomOptions({ store }, "").filter(({ name }) => !recent.includes(name) && !direct.includes(name))],
  ];
}

export const personOption = ({ store, openDirect }, name) => ({
  key: /* untranslated */ `person ${name}`,
  // Translators: "Message" is a verb: write to this person.
  label: store.online.has(name) ? t("Message {name}, online", { name: shownName(name) }) : t("Message {name}", { name: shownName(name) }),
  view: html`${presenceAvatar(store, name)}<span class="name" dir="auto">${nameView(name)}</span>`,
  run: () => openDirect([name]),
});
