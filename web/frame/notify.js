// Notifications about messages that nobody is looking at. One tab of one device notifies. For an account, the page only
// picks candidates, and the cluster's rule decides.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { isByProgram } from "../ui/bot-tag.js";
import { attention } from "../state/attention.js";
import { claims } from "../state/claims.js";
import { coalesced } from "../state/coalesce.js";
import { authorName } from "../state/people.js";
import { hasKeyword, isSilenced, preferencesOf } from "../state/preferences.js";
import { read, storedAs, write } from "../state/storage.js";
import { excerpt } from "../text/excerpt.js";
import { chime } from "../ui/chime.js";
import { permalink } from "../ui/element.js";
import { roomOf, titleOf } from "./rooms.js";

const TEXT_MAX = 200;
const READ_ELSEWHERE_MS = 1500; // a node may hold a read mark for a second
const IDLE_MS = [60_000, 15 * 60_000]; // each makes a device ask one step later
const STEP_MS = 1200; // the timers of hidden tabs are up to a second late
const WAITING_MAX = 20; // of a flood, only the newest notify
const LOCK = storedAs("notifier");

const isWanted = (room, mentioned) => mentioned || room.direct || (room.joined && room.notify === "all");

// Returns { state(), toggle() }. The state is "on", "off", "blocked" or "unavailable".
export function mountNotify({ store, chat, threads, notice }) {
  const tabs = shareDuty(store);
  const shown = new Map(); // room → { note, message }
  let isAvailable = "Notification" in window;

  const state = () => {
    if (!isAvailable) return "unavailable";
    if (Notification.permission === "denied") return "blocked";
    return Notification.permission === "granted" && read("notify", false) ? "on" : "off";
  };
  // Chrome on Android has notifications only for service workers, and says so by throwing.
  const make = (title, options) => {
    try {
      return new Notification(title, options);
    } catch {
      isAvailable = false;
      return null;
    }
  };
  const toggle = async () => {
    if (state() === "on") return write("notify", false);
    // Without the permission this trial is not seen.
    if (Notification.permission !== "granted" && make("raft-chat")) await Notification.requestPermission();
    write("notify", Notification.permission === "granted");
    if (state() !== "on") notice(t("This browser does not allow notifications from this page."));
  };
  const withdraw = (name) => {
    shown.get(name)?.note.close();
    shown.delete(name);
  };

  const isDue = ({ room: name, message, mentioned }) => {
    const room = roomOf(store, name);
    // It rings instead.
    if (room.direct && message.BuiltInCall?.State === "open") return false;
    if (message.BuiltInCall?.Declined?.includes(store.name)) return false;
    const isMeant = mentioned || threads.follows(message.Thread) || hasKeyword(store, name, message);
    const isCandidate = isWanted(room, isMeant) && !isSilenced(store, name, message) && !threads.isRead(name, message);
    // Looking at a room does not show what stays in its threads.
    return isCandidate && tabs.notifies(message.ThreadOnly ? null : name) && state() === "on";
  };
  const show = ({ room: name, message, mentioned }, mayRing = true) => {
    const { direct } = roomOf(store, name);
    const sender = authorName(message);
    const person = message.ByAssistant ? t("{name} (via assistant)", { name: sender }) : sender;
    const author = isByProgram(message) ? t("{name} (bot)", { name: sender }) : message.Guest ? t("(guest) {name}", { name: sender }) : person;
    // Translators: a notification's title
    const title = direct?.length <= 2 ? author : t("{author} in {room}", { author, room: titleOf(store, name) });
    const fragment = permalink(name, message.ID);
    const isPersonal = mentioned || direct || threads.follows(message.Thread);
    const sound = preferencesOf(store)?.Sound;
    const silent = !mayRing || (shown.has(name) && !isPersonal) || sound === "none" || (sound === "chime" && chime());
    // A push of this message has the same tag, and so replaces it.
    const tag = direct && message.BuiltInCall ? `call-${name}` : `message-${message.ID}`;
    if (slots.notifiers.first({ title, body: excerpt(message, TEXT_MAX), tag, fragment, silent })) return;
    const note = make(title, { body: excerpt(message, TEXT_MAX), tag, silent: silent || null });
    if (!note) return;
    withdraw(name);
    shown.set(name, { note, message });
    note.addEventListener("click", () => {
      window.focus();
      location.hash = permalink(name, message.ID);
      withdraw(name);
    });
  };
  const claim = claimer({ store, chat }, isDue, show);

  store.on("arrived", (arrived) => {
    if (arrived.own || state() !== "on") return;
    if (store.account) claim(arrived, tabs.idleMs());
    else if (isDue(arrived)) show(arrived);
  });
  const withdrawRead = () => shown.forEach(({ message }, name) => threads.isRead(name, message) && withdraw(name));
  for (const topic of ["read", "threads"]) store.on(topic, withdrawRead);
  store.on("rights", (name) => store.rooms.has(name) || withdraw(name));
  store.on("owner", () => [...shown.keys()].forEach(withdraw));
  chat.on("deleted", (name, id) => shown.get(name)?.message.ID === id && withdraw(name));
  return { state, toggle };
}

// Returns `claim(arrived, idleMs)`. The cluster gives each message to the first of an account's devices that asks.
// The one that was used last asks first.
function claimer({ store, chat }, isDue, show) {
  const claim = claims(chat);
  let waiting = [];
  const isStillDue = (arrived) => arrived.account === store.account?.ID && isDue(arrived);
  const askAll = coalesced(async () => {
    while (waiting.length) {
      const arrived = waiting.shift();
      const isOurs = await claim(arrived.room, arrived.message.ID);
      // Without an answer, two notifications are better than none. But these may be quiet hours, so it makes no sound.
      if (isOurs !== false && isStillDue(arrived)) show(arrived, isOurs);
    }
  });
  const enqueue = (arrived) => {
    if (!isStillDue(arrived)) return;
    waiting = [...waiting, arrived].slice(-WAITING_MAX);
    askAll();
  };
  return (arrived, idleMs) => {
    const delay = READ_ELSEWHERE_MS + STEP_MS * IDLE_MS.filter((ms) => idleMs >= ms).length;
    setTimeout(enqueue, delay, { ...arrived, account: store.account.ID });
  };
}

// What the tabs of this browser know of each other. notifies(room): this tab holds the lock, and nobody looks at
// the room. idleMs(): since any of them was used.
function shareDuty(store) {
  let holdsLock = !navigator.locks;
  navigator.locks?.request(LOCK, () => {
    holdsLock = true;
    return new Promise(() => {}); // held until the tab closes
  });
  const channel = "BroadcastChannel" in window ? new BroadcastChannel(LOCK) : null;
  const others = new Map(); // tab → the room that it shows
  const tab = String(performance.timeOrigin + performance.now());
  let usedAt = 0;
  const visible = () => (attention.isAttentive && store.shown === "room" ? store.room : "");
  const announce = (seen = visible(), isUse = true) => {
    if (isUse) usedAt = Date.now();
    channel?.postMessage({ tab, seen, isUse });
  };
  channel?.addEventListener("message", ({ data }) => {
    if (data.isUse) usedAt = Date.now();
    if (data.seen) others.set(data.tab, data.seen);
    else others.delete(data.tab);
  });
  attention.on((isAttentive) => announce(visible(), isAttentive));
  for (const topic of ["room", "page"]) store.on(topic, () => announce());
  const onUse = () => Date.now() - usedAt > STEP_MS && announce();
  for (const use of ["keydown", "pointerdown"]) addEventListener(use, onUse);
  addEventListener("pagehide", () => announce(""));
  announce();
  return {
    notifies: (room) => holdsLock && ![visible(), ...others.values()].includes(room),
    idleMs: () => Date.now() - usedAt,
  };
}
