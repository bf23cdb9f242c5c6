// The feature "calls": starting one, its card and its ringing. The meeting itself is another service's page.

import { partnerOf, roomOf, titleOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { postRefusal } from "../state/room-settings.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { loader } from "../ui/on-demand.js";
import { callOf, callView } from "./card.js";

/** @param {import("../app.js").App} app */
export function mountCalls(app) {
  const { store, chat } = app;
  let [isOn, isStarting] = [false, false];
  const loadRinging = loader(async () => (await import("./ringing.js")).mountRinging(app));
  chat.onFrame("calls", "Calls", ({ Calls }) => {
    if (Calls.On) loadRinging();
    if (isOn === Calls.On) return;
    isOn = Calls.On;
    store.changed("header");
  });
  store.on("arrived", async (/** @type {any} */ arrival) => callOf(arrival.message) && (await loadRinging())?.(arrival));

  const start = async (/** @type {string} */ room) => {
    const explain = t("A link is posted to “{room}”, and the meeting opens in a new tab.", { room: titleOf(store, room) });
    if (isStarting || !(await app.ask(t("Start a call?"), { explain, yes: t("Start call") }))) return;
    isStarting = true;
    try {
      // If the browser blocks this, the card has the link.
      window.open((await chat.startCall(room)).URL, "_blank", "noopener,noreferrer");
    } catch (problem) {
      app.notice(errorText(problem));
    } finally {
      isStarting = false;
    }
  };
  const mayStart = (/** @type {string} */ room) =>
    isOn && Boolean(store.account) && !postRefusal(store, room, false) && !people.get(partnerOf(store, roomOf(store, room)))?.Bot;

  const button = { id: "to-call", sign: "video", label: t("Start a call"), run: () => start(store.room) };
  slots.headerButtons.add(({ hidden }) => iconButton({ ...button, hidden: hidden || !mayStart(store.room) }), 10);
  slots.roomActions.add((room) => [mayStart(room) && { label: t("Start a call"), icon: "video", place: "header", run: () => start(room) }], 10);
  slots.messageBodies.add((message, tabIndex) => {
    const url = callOf(message);
    return url && callView(url, tabIndex);
  });
  slots.pages.add({
    name: "calls", title: t("Calls"), icon: "video", place: "team",
    load: async (draw) => new (await import("./page.js")).CallsPage(app, draw),
  }, 70);
}
