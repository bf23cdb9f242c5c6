// The buttons that start or join a built-in call, and the indicators that a room has one. The call itself is in ongoing.js.

import { slots } from "../slots.js";
import { people } from "../state/people.js";
import { t, tc } from "../text/i18n.js";
import { avatar } from "../ui/avatar.js";
import { element, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { loader, preload } from "../ui/on-demand.js";
import { html, render } from "../ui/render.js";
import { readAnsweredLines } from "./answered.js";
import { leaveForLastPage } from "./engine/reload.js";
import { mountIncoming } from "./incoming.js";
import { lineCard, namesText } from "./line.js";
import { singleClick } from "../ui/single-click.js";

/** @typedef {import("../protocol.js").Message} Message */

const HEADER_PX = 48;

/**
 * @param {import("../app.js").App} app @param {import("./lists.js").CallLists} lists
 * @param {(room: string) => boolean} mayJoin
 */
export function mountBuiltIn(app, lists, mayJoin) {
  const { store, chat, find } = app;
  const [own, strip] = [element("div"), element("div")];
  const area = element("div", { id: "call-area" }, own, strip);
  find("head").after(area);
  find("main").classList.add("with-calls");
  // Notices and banners float below the header, and must not cover the call's buttons.
  const reach = () => (store.shown === "call" || !area.offsetHeight ? 0 : area.offsetTop + area.offsetHeight - HEADER_PX);
  const observer = new ResizeObserver(() => document.body.style.setProperty("--call-area", `${reach()}px`));
  for (const each of [area, find("head")]) observer.observe(each);

  /** @type {import("./ongoing.js").Ongoing | undefined} */
  let ongoing;
  const load = loader(async () => (ongoing = new (await import("./ongoing.js")).Ongoing(app, lists, own, mayJoin)));
  preload(app, load);
  if (chat.nodes.length > 1) load();

  const isIn = (/** @type {string} */ room) => ongoing?.room === room;
  const usersIn = (/** @type {string} */ room) => [...new Set(lists.get(room)?.Participants.map(({ User }) => User))];
  /** Only a click may call this, because it turns the microphone on. @param {string} room */
  const enter = async (room) => {
    const { owner } = store;
    if (!ongoing && !(await load())) app.notice(notLoadedText());
    else if (owner === store.owner) ongoing?.enter(room);
  };
  const labelOf = (/** @type {string} */ room) => (isIn(room) ? t("Show the call") : lists.has(room) ? t("Join the call") : t("Start a call"));
  const joinButton = (/** @type {string} */ room, /** @type {number | null} */ tabIndex) => mayJoin(room) && !isIn(room) && html`
    <button class="yes" type="button" tabindex=${tabIndex} data-act="call" @click=${singleClick(() => enter(room))}>
      ${usersIn(room).includes(store.name) ? /* Translators: moves a call from another device or tab */ t("Continue here") : tc("a call", "Join")}
    </button>`;

  const drawStrip = () => {
    const { room } = store;
    const users = store.shown === "room" && !isIn(room) ? usersIn(room) : [];
    render(users.length > 0 && html`<section id="call-strip" aria-label=${t("Call in progress")}>
      ${icon("phone")}
      <span class="call-faces">${users.map(avatar)}</span>
      <p><strong>${t("Call in progress")}</strong>${" "}<span>${namesText(users)}</span></p>
      ${joinButton(room, null)}
    </section>`, strip);
  };

  // A row is drawn again only when its message is another object.
  /** @type {WeakMap<object, { looks: string, shown: Message }>} */
  const live = new WeakMap();
  /** @type {WeakMap<object, string>} */
  const roomOfLine = new WeakMap();
  slots.liveMessages.add((message, room) => {
    if (message.BuiltInCall?.State !== "open" || !lists.has(room)) return null;
    const looks = JSON.stringify([usersIn(room), isIn(room), mayJoin(room), people.revision]);
    const known = live.get(message);
    if (known?.looks === looks) return known.shown;
    const shown = { ...message };
    live.set(message, { looks, shown });
    roomOfLine.set(shown, room);
    return shown;
  });
  slots.sidebarSigns.add((room) => (lists.has(room) ? { icon: "phone", label: t("Call in progress") } : null));
  slots.roomActions.add((room) => [mayJoin(room) && { label: labelOf(room), icon: "phone", place: "top", run: () => enter(room) }], 9);

  leaveForLastPage(chat);
  readAnsweredLines(app, lists);
  mountIncoming(app, lists, { answer: enter, current: () => ongoing?.room ?? "" });
  const redraw = soon(() => {
    for (const topic of ["header", "sidebar", "rows"]) store.changed(topic);
    drawStrip();
  });
  store.on("calls", () => {
    if (lists.size) load();
    redraw();
  });
  for (const topic of ["room", "page"]) store.on(topic, drawStrip);
  for (const topic of ["rooms", "people"]) store.on(topic, soon(drawStrip));
  redraw();

  return {
    headerButton(/** @type {boolean} */ hidden) {
      const { room } = store;
      return html`<button class="icon-button built-in" id="to-call" type="button" aria-label=${labelOf(room)} title=${labelOf(room)}
        ?data-live=${lists.has(room)} ?hidden=${hidden || !mayJoin(room)} @click=${() => enter(room)}>${icon("phone")}</button>`;
    },
    /** Null unless the line's call is going on. @param {Partial<Message>} message @param {number} tabIndex */
    liveLine(message, tabIndex) {
      const room = roomOfLine.get(message);
      return room ? lineCard("live", [t("Call in progress"), namesText(usersIn(room))], joinButton(room, tabIndex)) : null;
    },
    stage: () => ongoing?.stage(),
  };
}
