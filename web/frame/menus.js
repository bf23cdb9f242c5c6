// The menu of a room. lazy-dialogs.js loads this file.

import { slots } from "../slots.js";
import { t, tc } from "../text/i18n.js";
import { isNarrow } from "../ui/element.js";
import { errorText } from "../text/words.js";
import { mayCurate } from "../state/room-settings.js";
import { showMenu } from "../ui/menu.js";
import { mayLeave } from "./leaving.js";
import { markReadWithUndo } from "./marking-read.js";
import { goTo } from "./parts.js";
import { hasUnread, isMuted, roomOf, titleOf } from "./rooms.js";

const LEVELS = [
  ["all", t("All messages"), "bell"],
  ["mentions", t("Mentions, keywords, replies"), "at"],
  ["nothing", t("Nothing (mute)"), "bell-off"],
];
// Every direct message counts as a mention.
const DIRECT_LEVELS = [["mentions", t("All messages"), "bell"], LEVELS.at(-1)];

// Resolves to whether the work succeeded, and shows the reason if not.
async function attempt(app, work) {
  app.notice("");
  try {
    await work;
    return true;
  } catch (problem) {
    app.notice(errorText(problem));
    return false;
  }
}

const changeRoom = (app, name, change) => attempt(app, app.session.setRoom(name, change));

export function showRoomMenu(app, opener, name) {
  const { store, notifier } = app;
  const room = roomOf(store, name);
  const setting = (change) => () => changeRoom(app, name, change);
  const level = ([Notify, label, icon]) => ({
    label,
    icon,
    radio: true,
    checked: room.notify === Notify,
    run: setting({ Notify }),
  });
  const topic = { label: room.topic ? t("Edit topic") : t("Add a topic"), icon: "edit", run: () => app.editTopic(name) };
  const show = (items) => showMenu(opener, [{ heading: titleOf(store, name) }, ...items]);
  const notify = [
    // Translators: above "All messages", "Mentions, keywords, replies" and "Nothing"
    { heading: t("Notify me about") },
    ...(room.direct ? DIRECT_LEVELS : LEVELS).map(level),
    notifier.state() === "off" && { label: t("Turn on notifications in this browser"), run: notifier.toggle },
  ];
  // In the open room, the focus stays with the opener.
  const enter = () => (store.shown !== "room" || store.room !== name) && goTo(store, name);
  const openSettings = () => {
    enter();
    app.showSettings();
  };
  const showJoined = () => {
    enter();
    if (room.role) app.showMembers();
    else app.showJoined();
  };
  // A phone's header has the members' button only while no tasks need its place.
  const people = isNarrow() && store.account && (!room.role || (room.openTasks && !room.direct)) && { label: t("People in this room"), icon: "users", run: showJoined };
  const settings = { label: t("Room settings"), icon: "gear", run: openSettings };
  const membership = room.joined
    ? { label: t("Leave room"), icon: "leave", danger: true, run: () => leave(app, name) }
    : { label: t("Join room"), icon: "plus", run: setting({ Joined: true }) };
  const close = room.direct && !hasUnread(room) && { label: t("Close conversation"), icon: "close", run: () => leave(app, name) };
  const actions = (place) => slots.roomActions.all(name).flat().filter((item) => item && item.place === place);
  const rare = () => [people, mayCurate(store, name) && topic, ...actions()];
  show(!store.rooms.has(name) ? [settings] : [
    hasUnread(room) && { label: t("Mark as read"), icon: "check", run: () => markReadWithUndo(app, name) },
    { label: room.starred ? t("Remove star") : tc("verb", "Star"), icon: "star", run: setting({ Starred: !room.starred }) },
    ...actions("top"),
    { label: t("Notifications"), icon: isMuted(room) ? "bell-off" : "bell", run: () => showMenu(opener, notify) },
    ...(isNarrow() ? actions("header") : []),
    { label: t("More…"), icon: "more", run: () => show(rare()) },
    "-",
    ...(room.direct ? [close] : [settings, membership]),
  ]);
}

async function leave(app, name) {
  const { store, chat } = app;
  if (!(await mayLeave(app, name))) return;
  if (roomOf(store, name).role && !roomOf(store, name).direct) {
    if (!store.account || !(await attempt(app, chat.removeMember({ room: name, user: store.account.User })))) return;
  } else if (!(await changeRoom(app, name, { Joined: false, Starred: false }))) {
    return;
  }
  store.changed("left", name);
}
