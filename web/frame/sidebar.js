// The sidebar: the rooms in their sections, and the row with the account. The rooms are one tab stop: Up, Down, Home
// and End move among them, and Right opens a room's menu. Alt+Up and Alt+Down change rooms, with Shift to unread ones.

import { pageNamed, slots } from "../slots.js";
import { isExternal } from "../ui/external.js";
import { roomsWithDraft } from "../state/draft-marks.js";
import { people } from "../state/people.js";
import { unseenRooms } from "../state/room-settings.js";
import { read, write } from "../state/storage.js";
import { avatar } from "../ui/avatar.js";
import { iconButton } from "../ui/controls.js";
import { permalink, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { nameView, statusView } from "../ui/person-name.js";
import { html, keyed, memo, render } from "../ui/render.js";
import { showMainMenu, showRoomMenu } from "./menus.js";
import { goTo, roomIcon } from "./parts.js";
import {
  badgeText, describe, hasUnread, isMuted, partnerOf, roomIconName, roomOf, sections, titleOf, titleSorter,
} from "./rooms.js";
import { UnreadBelow } from "./unread-below.js";

const STEP = 200; // rows drawn at first, and added whenever the end of the list comes near
const DIRECT_MAX = 8; // the latest conversations; years of them would push the rooms out of view

export function mountSidebar(app) {
  const { store, session, find } = app;
  const sorted = titleSorter(store);
  let groups = null;
  let names = []; // of all sections, from top to bottom
  let limit = STEP;
  let drafts = roomsWithDraft(store.owner);
  let visited = ""; // the room whose row had the focus last
  let showsAllDirect = false;
  const folded = new Set(read("rooms.folded", []));
  const below = new UnreadBelow(() => drawSoon());

  const nameAt = (target) => target?.closest("#rooms li")?.dataset.room;
  const tabStop = () => find("rooms").querySelector('a[tabindex="0"]');
  const focus = (name) => {
    visited = name;
    draw();
    tabStop()?.focus();
  };
  const openMenu = (event) => {
    const name = nameAt(event.target);
    if (!name) return;
    event.preventDefault();
    focus(name);
    showRoomMenu(app, tabStop().nextElementSibling, name);
  };
  const onKey = (event) => {
    const at = names.indexOf(nameAt(event.target));
    if (at < 0 || event.altKey || event.ctrlKey || event.metaKey) return;
    if (event.key === "ArrowRight") return openMenu(event);
    const to = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: names.length - 1 }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    focus(names[to] ?? names[at]);
  };

  const heading = (id, title, buttons) => {
    const fold = () => {
      if (!folded.delete(id)) folded.add(id);
      write("rooms.folded", [...folded]);
      draw();
    };
    return html`<div class="section">
      <h2 id="section-${id}">
        <button type="button" aria-expanded=${!folded.has(id)} @click=${fold}>${icon("down")}${title}</button>
      </h2>
      ${buttons}
    </div>`;
  };
  const allDirectButton = (count) => {
    const toggle = () => {
      showsAllDirect = !showsAllDirect;
      draw();
    };
    return count > DIRECT_MAX && !folded.has("direct") && html`
      <button id="all-direct" type="button" @click=${toggle}>${showsAllDirect ? "Show fewer" : `Show all ${count}`}</button>`;
  };
  // A folded section keeps its unread rooms, and the open one.
  const shorten = (id, length) => {
    const stays = (name, n) => (n < length && !folded.has(id)) || name === store.room || isBold(store, name);
    groups[id] = groups[id].filter(stays);
  };

  function draw() {
    const focused = nameAt(document.activeElement);
    groups = sections(store, sorted, read("rooms.order", "name") === "activity");
    const [directCount, hasStarred] = [groups.direct.length, groups.starred.length > 0];
    for (const id in groups) shorten(id, id === "direct" && !showsAllDirect ? DIRECT_MAX : Infinity);
    names = [...groups.direct, ...groups.starred, ...groups.rooms];
    const stop = [visited, store.room].find((name) => names.includes(name)) ?? names[0];
    const isDrawn = (name, n) => n < limit || name === stop || name === store.room || roomOf(store, name).mentions;
    const list = (id, members) => html`<ul aria-labelledby="section-${id}" ?hidden=${!members.length}>
      ${keyed(members, (name) => name, (name) => row(store, name, name === stop, openMenu, drafts.has(name)))}
    </ul>`;
    const section = (id, title, button) => [heading(id, title, button), list(id, groups[id])];
    const buttons = [
      iconButton({ id: "to-browse", sign: "search", label: "Browse rooms", opens: "dialog", run: app.browseRooms }),
      iconButton({ id: "to-create", sign: "plus", label: "New room", opens: "dialog", run: () => app.createRoom(), hidden: isExternal(store.account) }),
    ];
    const view = html`
      <nav class="rooms" id="rooms" aria-label="Rooms" ?hidden=${store.barred} @keydown=${onKey}
        @contextmenu=${openMenu}>
        ${store.account && slots.sidebarEntries.all()}
        ${store.mayDirect && [section("direct", "Direct messages", directButton(app)), allDirectButton(directCount)]}
        ${hasStarred && section("starred", "Starred")}
        ${heading("rooms", "Rooms", buttons)}
        ${list("rooms", groups.rooms.filter(isDrawn))}
        <div id="rooms-end"></div>
        ${newRoomsButton(app)}
      </nav>
      ${below.view(focus)}
      ${slots.sidebarOffers.first()}
      ${foot(app)}
    `;
    render(view, find("side"));
    // A room that moves to another section gets a new row.
    if (focused && document.activeElement === document.body) tabStop()?.focus();
    below.watch(find("rooms"));
    // Observing anew reports an end that is still near.
    end.disconnect();
    if (limit < groups.rooms.length || (store.roomsAfter !== null && !folded.has("rooms"))) end.observe(find("rooms-end"));
  }

  const drawSoon = soon(draw);
  const extend = (entries) => {
    if (!entries.at(-1).isIntersecting) return;
    if (limit >= groups.rooms.length) return session.moreRooms();
    limit += STEP;
    drawSoon();
  };
  const end = new IntersectionObserver(extend, { scrollMargin: "400px" });
  // A room beyond the drawn rows stands at their end. Scrolling there would draw the whole list.
  const reveal = soon(() => {
    if (groups.rooms.indexOf(store.room) < limit) tabStop()?.scrollIntoView({ block: "nearest" });
  });

  const markDrafts = () => {
    const before = drafts;
    drafts = roomsWithDraft(store.owner);
    if (before.size !== drafts.size || [...before].some((name) => !drafts.has(name))) drawSoon();
  };
  for (const topic of ["drafts", "uploads", "owner"]) store.on(topic, soon(markDrafts));
  addEventListener("storage", soon(markDrafts));
  store.on("rooms", drawSoon);
  store.on("inbox", drawSoon);
  store.on("presence", drawSoon);
  store.on("sidebar", drawSoon);
  store.on("page", drawSoon);
  store.on("identified", drawSoon);
  store.on("account", draw);
  store.on("room", () => {
    visited = "";
    drawSoon();
    reveal();
  });
  addEventListener("keydown", (event) => {
    if (!event.altKey || !/^Arrow(Up|Down)$/.test(event.key) || document.querySelector("dialog[open]")) return;
    // On a Mac these keys move the caret.
    if (event.target.value && /^Mac/.test(navigator.platform)) return;
    event.preventDefault();
    event.stopPropagation();
    const at = names.indexOf(store.room);
    const others = [...names.slice(at + 1), ...names.slice(0, Math.max(at, 0))];
    if (event.key === "ArrowUp") others.reverse();
    const next = others.find((name) => !event.shiftKey || isBold(store, name));
    if (next) goTo(store, next);
  }, true);
  draw();
}

const isBold = (store, name) => store.threadNews.has(name) || (hasUnread(roomOf(store, name)) && !isMuted(roomOf(store, name)));

function newRoomsButton({ store, browseRooms }) {
  const { length } = unseenRooms(store);
  return html`<button id="to-new-rooms" type="button" aria-haspopup="dialog" ?hidden=${!length} @click=${browseRooms}>
    ${icon("plus")}Browse rooms <small>${badgeText(length)} new</small></button>`;
}

const directButton = (app) =>
  iconButton({ id: "to-direct", sign: "plus", label: "New direct message", opens: "dialog", run: app.newDirect });

function row(store, name, isTabStop, openMenu, hasDraft) {
  const room = roomOf(store, name);
  const { unread, some, mentions, notify, role } = room;
  const title = titleOf(store, name);
  const isCurrent = name === store.room && store.shown === "room";
  const partner = partnerOf(store, room);
  const isOnline = store.online.has(partner);
  const inThreads = store.threadNews.get(name)?.length ?? 0;
  const count = inThreads + (room.direct && !isMuted(room) ? unread : mentions);
  const isDraft = hasDraft && !isCurrent;
  const looks = [isDraft, inThreads, title, partner && people.revision, isOnline, room.archived];
  return memo([...looks, unread, some, mentions, notify, role, isCurrent, isTabStop], () => html`
    <li data-room=${name}>
      <a href=${permalink(name)} class=${isBold(store, name) ? "has-unread" : isMuted(room) ? "muted" : ""} title=${title}
        tabindex=${isTabStop ? 0 : -1} aria-current=${isCurrent ? "page" : null}
        aria-label=${describe(title, room, isOnline) + (inThreads ? `, ${inThreads} in threads` : "") + (isDraft ? ", draft" : "")}
        data-unread=${unread}>
        ${roomIconName(room) === "lock" ? LOCK : roomIcon(store, room)}
        <span class="name" dir="auto">${partner ? nameView(partner) : title}${statusView(people.get(partner))}</span>
        ${isDraft && icon("edit")}
        ${isMuted(room) && icon("bell-off")}
        <span class="unread">${count > 0 && badgeText(count)}</span>
      </a>
      <button class="icon-button" type="button" tabindex="-1" aria-haspopup="menu" aria-label="Options for ${title}"
        @click=${openMenu}>${icon("more")}</button>
    </li>
  `);
}

const LOCK = html`<span class="lock" role="img" aria-label="private">${icon("lock")}</span>`;

function foot(app) {
  const { account, shown } = app.store;
  const run = (event) => showMainMenu(app, event.currentTarget);
  const nobody = app.store.isUnidentified && !app.store.barred ? "Connecting…" : "Log in";
  const page = account && pageNamed("profile") ? "profile" : "account";
  return html`<div class="foot">
    <a class="me" id="to-account" href="#//${page}" aria-current=${shown === page ? "page" : null}>
      ${account ? avatar(account.User) : icon("user")}
      <span dir="auto">${account ? nameView(account.User) : nobody}${slots.accountNotes.all()}</span>
    </a>
    ${account && slots.accountButtons.all()}
    ${iconButton({ id: "main-menu", sign: "gear", label: "Main menu", opens: "menu", run })}
  </div>`;
}
