// Rings while a built-in call's list says so. In quiet times only the banner comes, and a muted room does not ring.

import { goTo } from "../frame/parts.js";
import { isMuted, roomOf, titleOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { attention } from "../state/attention.js";
import { shownName } from "../state/people.js";
import { storedAs } from "../state/storage.js";
import { t, tc } from "../text/i18n.js";
import { avatar } from "../ui/avatar.js";
import { element, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, render } from "../ui/render.js";
import { hangUpIcon } from "./icons.js";
import { keptOnTop, leaveFullScreen, uncoverCall } from "./on-top.js";
import { notifyOfRing, withdrawRings } from "./ring-notification.js";
import { KNOCK, repeat, RING } from "./tones.js";

const UNUSED_TAB_MS = 500;

/** Plays in one tab of the browser. If that tab is closed, another goes on. @param {import("./tones.js").Tune} tune @param {AbortSignal} signal */
function sound(tune, signal) {
  const play = () => repeat(tune, signal);
  const queue = () => (navigator.locks?.request(storedAs("ringing"), { signal }, play) ?? play()).catch(() => {});
  // A tab that nobody has clicked in may not be allowed a sound, so the others come first.
  if (navigator.userActivation?.hasBeenActive === false) setTimeout(queue, UNUSED_TAB_MS);
  else queue();
}

/**
 * @param {import("../app.js").App} app @param {import("./lists.js").CallLists} lists
 * @param {{ answer(room: string): unknown, current(): string }} calls `current`: the room of this tab's call, if any.
 */
export function mountIncoming(app, lists, { answer, current }) {
  const { store, chat } = app;
  const banner = element("div", { id: "call-ringing", role: "alert" });
  const setShown = keptOnTop(banner);
  const tabs = "BroadcastChannel" in window ? new BroadcastChannel(storedAs("answering")) : null;
  /** @type {Set<string>} */
  const declined = new Set();
  /** @type {Set<string>} Answered in some tab, which may still be asking for the microphone. */
  const hushed = new Set();
  /** @type {{ room: string, sound: AbortController | null, withdraw: (() => void) | null } | null} */
  let ringing = null;
  /** @type {Element | null} */
  let focusBefore = null;

  const keyOf = (/** @type {string} */ room) => `${room} ${lists.get(room)?.StartedAt}`;
  const callerIn = (/** @type {string} */ room) => lists.get(room)?.Participants[0].User ?? "";
  const ringingRooms = () => [...lists].filter(([, { Ringing }]) => store.account && Ringing.includes(store.name)).map(([room]) => room);
  const isBusy = () => [...lists.values()].some(({ Participants }) => Participants.some(({ User }) => User === store.name));
  const headingOf = (/** @type {string} */ room) => t("{name} is calling", { name: shownName(callerIn(room)) });
  const groupOf = (/** @type {string} */ room) => (roomOf(store, room).direct?.length > 2 ? titleOf(store, room) : "");
  const sendDecline = (/** @type {string} */ RoomName) => chat.sendFrame("BuiltInCalls", { DeclineCall: { RoomName } });

  const decline = (/** @type {string} */ room) => {
    declined.add(keyOf(room));
    sendDecline(room);
    update();
  };
  const accept = (/** @type {string} */ room) => {
    hushed.add(keyOf(room));
    tabs?.postMessage(keyOf(room));
    uncoverCall();
    goTo(store, room);
    answer(room);
    update();
  };
  // It never takes the focus: a key that was meant for a message would turn the microphone on.
  const view = (/** @type {string} */ room) => html`<section aria-label=${t("Incoming call")}>
    ${avatar(callerIn(room))}
    <p><strong>${headingOf(room)}</strong>${[groupOf(room), isBusy() && t("Answering ends your current call.")].map((note) => note && html`<small>${note}</small>`)}</p>
    <div>
      <button class="yes danger" id="call-decline" type="button" @click=${() => decline(room)}>${hangUpIcon()}${tc("a ringing call", "Decline")}</button>
      <button class="yes" id="call-answer" type="button" @click=${() => accept(room)}>${icon("phone")}${tc("a ringing call", "Answer")}</button>
    </div>
  </section>`;

  const fallSilent = () => {
    if (!ringing) return;
    ringing.sound?.abort();
    ringing.withdraw?.();
    ringing.sound = ringing.withdraw = null;
  };

  function update() {
    const open = ringingRooms().filter((room) => room !== current() && !declined.has(keyOf(room)) && !isMuted(roomOf(store, room)));
    // One at a time, and the one that is shown stays under the pointer.
    const room = open.find((each) => each === ringing?.room) ?? open[0];
    const hadFocus = banner.contains(document.activeElement);
    setShown(Boolean(room));
    render(keyed(room ? [room] : [], String, view), banner);
    if (hadFocus && document.activeElement === document.body && focusBefore instanceof HTMLElement) focusBefore.focus();
    if (room !== ringing?.room) {
      fallSilent();
      ringing = room ? { room, sound: null, withdraw: null } : null;
    }
    if (!ringing || hushed.has(keyOf(room)) || slots.quietTimes.first()) return fallSilent();
    if (!ringing.sound) {
      sound(isBusy() ? KNOCK : RING, (ringing.sound = new AbortController()).signal);
      leaveFullScreen();
    }
    if (!attention.isAttentive && app.notifier.state() === "on") ringing.withdraw ??= notifyOfRing(room, headingOf(room), groupOf(room));
  }

  const onLists = () => {
    const rooms = ringingRooms();
    // A frame is lost with its socket.
    for (const room of rooms) if (declined.has(keyOf(room))) sendDecline(room);
    update();
    if (!lists.isCurrent) return;
    for (const keys of [declined, hushed]) for (const key of keys) if (!rooms.map(keyOf).includes(key)) keys.delete(key);
    withdrawRings(rooms);
  };

  banner.addEventListener("focusin", (/** @type {FocusEvent} */ { relatedTarget }) => {
    if (relatedTarget instanceof Element && !banner.contains(relatedTarget)) focusBefore = relatedTarget;
  });
  tabs?.addEventListener("message", ({ data }) => {
    hushed.add(data);
    update();
  });
  store.on("calls", onLists);
  const updateSoon = soon(update);
  for (const topic of ["rooms", "people", "push"]) store.on(topic, () => lists.size && updateSoon());
  attention.on(onLists);
  onLists();
}
