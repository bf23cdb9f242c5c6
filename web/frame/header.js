// The header above a room or page, and the title of the tab.

import { socket } from "../offline/blocked-socket.js";
import { pageNamed, slots } from "../slots.js";
import { isolated, t } from "../text/i18n.js";
import { externalRoomTag } from "../ui/external.js";
import { coalesced } from "../state/coalesce.js";
import { people } from "../state/people.js";
import { teamName } from "../team/brand.js";
import { iconButton } from "../ui/controls.js";
import { soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { nameView, statusView } from "../ui/person-name.js";
import { html, render } from "../ui/render.js";
import { connectionReporter } from "./connection.js";
import { roomIcon } from "./parts.js";
import { badgeText, isOutOfReach, partnerOf, roomOf, titleOf, unreadText } from "./rooms.js";
import { headOf } from "./settings-navigation.js";
import { tabDrawer, urgentCount } from "./tab.js";

const TICK_MS = 500;
const CLOCK_MS = 20_000; // a direct room shows the other person's time

export function mountHeader(app) {
  const { store, chat, find } = app;
  // Translators: keys
  const shortcut = /^(Mac|iP)/.test(navigator.platform) ? "⌘ K" : t("Ctrl K");
  const report = connectionReporter(store);
  const memberCount = memberCounter(app, draw);
  const drawTab = tabDrawer(store);
  let timer = 0;

  const connection = () => {
    const { text, countdown, quiet } = report();
    const { state, other } = store;
    clearTimeout(timer);
    if (state === "closed" || (quiet && state === "connecting")) timer = setTimeout(draw, TICK_MS);
    return html`<div class=${quiet ? "hidden" : "state"} id="state" data-state=${state} data-other=${other}>
      <span>
        <span id="state-text" role="status">${text}</span><span id="state-in" aria-hidden="true">${countdown}</span>
      </span>
      ${socket.needsReload && !quiet
        ? html`<button type="button" @click=${() => location.reload()}>${t("Reload")}</button>`
        : html`<button id="state-now" type="button" ?hidden=${state !== "closed"} @click=${() => chat.wake()}>${t("Try now")}</button>`}
    </div>`;
  };
  const openMenu = (event) => app.showRoomMenu(event.currentTarget, store.room);

  function draw() {
    const hidden = store.shown !== "room" || isOutOfReach(store, store.room);
    const room = roomOf(store, store.room);
    const isLogin = store.shown === "account" && !store.account;
    const page = pageNamed(store.shown);
    const title = isLogin ? t("Log in") : page ? (store.barred ? page : headOf(page)).title : titleOf(store, store.room);
    const partner = hidden ? "" : partnerOf(store, room);
    const members = memberCount();
    const view = html`
      <div class="place">
        ${!hidden && roomIcon(store, room)}
        <h1 class="title" id="title" dir="auto">${partner ? nameView(partner) : title}</h1>
        ${statusView(people.get(partner))}
        ${!hidden && !partner && externalRoomTag(room)}
        <button id="to-members" type="button" aria-haspopup="dialog" aria-label="${t("Members")} ${members}" title=${t("Members")}
          ?hidden=${hidden || !room.role || room.direct}
          @click=${() => app.showMembers()}>${icon("users")}${members}</button>
        <button id="to-joined" type="button" aria-haspopup="dialog" aria-label=${t("People in this room")} title=${t("People")}
          ?hidden=${hidden || room.role || !store.account || !store.rooms.has(store.room)}
          @click=${() => app.showJoined()}>${icon("users")}</button>
        ${!hidden && slots.headerTags.all(room)}
      </div>
      ${!hidden && slots.headerNotes.first(room)}
      ${connection()}
      <button class="switch" id="switch" type="button" aria-label=${t("Search")} aria-haspopup="dialog"
        aria-keyshortcuts="Control+K Meta+K" ?hidden=${store.barred} @click=${() => app.showSwitcher()}>
        ${icon("search")}<span>${t("Search")}</span><kbd data-keys=${shortcut}></kbd>
      </button>
      ${slots.headerButtons.all({ hidden, partner })}
      ${iconButton({ id: "to-settings", sign: "more", label: t("Room options"), opens: "menu", run: openMenu, hidden })}
    `;
    render(view, find("head"));
    if (title) drawTab(`${isolated(title)} · ${isolated(teamName(store))}`);
    markMenu(find("menu"), store);
  }

  for (const topic of ["room", "page", "connection", "team", "header"]) store.on(topic, draw);
  for (const topic of ["rooms", "inbox", "presence", "people"]) store.on(topic, soon(draw));
  setInterval(draw, CLOCK_MS);
  draw();
}

function markMenu(button, store) {
  const count = urgentCount(store);
  button.classList.toggle("has-news", store.unread > 0);
  button.setAttribute("aria-label", count ? `${t("Show rooms")}, ${unreadText(count)}` : t("Show rooms"));
  if (count) button.dataset.count = badgeText(count);
  else delete button.dataset.count;
}

// Returns a function that gives the number of members of the open private room, or "" while that is not known.
function memberCounter({ store, chat }, changed) {
  let room = "";
  let count = "";
  const load = coalesced(async () => {
    const asked = room;
    const members = asked && (await chat.members(asked).catch(() => null));
    if (!members || asked !== room) return;
    count = members.length;
    changed();
  });
  document.addEventListener("close", ({ target }) => target.id === "members-dialog" && load(), true);
  return () => {
    const { role, direct } = roomOf(store, store.room);
    const open = role && !direct ? store.room : "";
    if (open !== room) {
      [room, count] = [open, ""];
      load();
    }
    return count;
  };
}
