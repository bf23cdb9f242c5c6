// The feature "calls". A link call posts the address of another service's meeting. A built-in call takes place in this
// page, and all but its line in the room is loaded only once the team has turned it on.

import { partnerOf, roomOf, titleOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { postRefusal } from "../state/room-settings.js";
import { sentences, t, tc } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { iconButton } from "../ui/controls.js";
import { loader } from "../ui/on-demand.js";
import { html } from "../ui/render.js";
import { callOf, callView } from "./card.js";
import { builtInChoice } from "./choice.js";
import { lineText, lineView } from "./line.js";
import { CallLists } from "./lists.js";

/** @param {import("../app.js").App} app */
export function mountCalls(app) {
  const { store, chat } = app;
  let [hasService, isBuiltIn, isStarting] = [false, false, false];
  const lists = new CallLists(store, chat);
  /** @type {ReturnType<typeof import("./built-in.js").mountBuiltIn> | undefined} */
  let builtIn;

  const mayCall = (/** @type {string} */ room) =>
    Boolean(store.account) && !postRefusal(store, room, false) && !people.get(partnerOf(store, roomOf(store, room)))?.Bot;
  const mayJoin = (/** @type {string} */ room) => isBuiltIn && mayCall(room) && store.rooms.has(room) && !store.rooms.get(room).isNotes;
  const loadBuiltIn = loader(async () => (builtIn = (await import("./built-in.js")).mountBuiltIn(app, lists, mayJoin)));
  const loadRinging = loader(async () => (await import("./ringing.js")).mountRinging(app));
  chat.onFrame("calls", "Calls", ({ Calls }) => {
    if (Calls.On) loadRinging();
    if (hasService !== Calls.On || isBuiltIn !== Boolean(Calls.BuiltIn)) {
      [hasService, isBuiltIn] = [Calls.On, Boolean(Calls.BuiltIn)];
      for (const topic of ["header", "calls"]) store.changed(topic);
    }
  });
  // If loading fails, the next connection or call tries again.
  store.on("calls", () => isBuiltIn && loadBuiltIn());
  store.on("arrived", async (/** @type {any} */ arrival) => callOf(arrival.message) && (await loadRinging())?.(arrival));

  const start = async (/** @type {string} */ room) => {
    const explain = t("A link is posted to “{room}”, and the meeting opens in a new tab.", { room: titleOf(store, room) });
    if (isStarting || !(await app.ask(isBuiltIn ? t("Post a meeting link?") : t("Start a call?"), { explain, yes: t("Start call") }))) return;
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
  const mayStart = (/** @type {string} */ room) => hasService && mayCall(room);

  const button = { id: "to-call", sign: "video", label: t("Start a call"), run: () => start(store.room) };
  slots.headerButtons.add(({ hidden }) =>
    (isBuiltIn ? builtIn?.headerButton(hidden) : iconButton({ ...button, hidden: hidden || !mayStart(store.room) })), 10);
  slots.roomActions.add((room) => [
    mayStart(room) && { label: isBuiltIn ? t("Post a meeting link") : t("Start a call"), icon: "video", place: isBuiltIn ? "top" : "header", run: () => start(room) },
  ], 10);
  slots.messageBodies.add((message, tabIndex) => {
    const url = callOf(message);
    if (url) return callView(url, tabIndex);
    return message.BuiltInCall && (builtIn?.liveLine(message, tabIndex) ?? lineView(message, store.name));
  });
  slots.messageTexts.add((message) => message.BuiltInCall && lineText(message, store.name));
  slots.setupQuestions.add({
    view: () => builtInChoice("setup-calls", false),
    save: ({ calls }) => calls && chat.setCalls({ builtIn: true })
      .catch((problem) => app.notice(sentences(t("Calls are still off."), errorText(problem)))),
  });
  // The large view is a page, so the messages that it hides do not count as read.
  slots.pages.add({
    name: "call", title: tc("noun", "Call"),
    create(draw) {
      store.on("call-stage", draw);
      return { enter: draw, leave: draw, view: () => builtIn?.stage() ?? html`<p class="help">${t("You are not in a call.")}</p>` };
    },
  });
  slots.pages.add({
    name: "calls", title: t("Calls"), place: "team", group: "features",
    load: async (draw) => new (await import("./page.js")).CallsPage(app, draw),
  }, 40);
}
