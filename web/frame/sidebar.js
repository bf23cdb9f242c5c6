// The sidebar: the rooms in their sections, and the row with the account. The rooms are one tab stop: Up, Down, Home
// and End move among them, and Right opens a room's menu. Alt+Up and Alt+Down change rooms, with Shift to unread ones.

import { pageNamed, slots } from "../slots.js";
import { isRightToLeft, t, tc, tn } from "../text/i18n.js";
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
import { showMainMenu } from "./main-menu.js";
import { OpenRow } from "./open-row.js";
import { OutOfView } from "./out-of-view.js";
import { goTo, roomIcon } from "./parts.js";
import {
  badgeCount, badgeText, describe, isBold, isMuted, partnerOf, roomIconName, roomOf, sections, titleOf, titleSorter,
} from "./rooms.js";

const STEP = 200; // rows drawn at first, and added whenever the end of the list comes near
const REVEALED_MAX = 1000; // scrolling to a later row would draw too many
const DIRECT_MAX = 8; // the latest conversations; years of them would push the rooms out of view

export function mountSidebar(app) {
  const { store, session, find } = app;
  const sorted = titleSorter(store);
  let listed = []; // the rooms of all sections below the direct messages
  let names = []; // of all sections, from top to bottom
  let limit = STEP;
  let drafts = roomsWithDraft(store.owner);
  let visited = ""; // the room whose row had the focus last
  let showsAllDirect = false;
  let openRow = null;
  const folded = new Set(read("rooms.folded", []));
  let showsOnlyUnread = read("rooms.unread", false);
  const outOfView = new OutOfView(app, () => drawSoon());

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
    app.showRoomMenu(tabStop().nextElementSibling, name);
  };
  const onKey = (event) => {
    const at = names.indexOf(nameAt(event.target));
    if (at < 0 || event.altKey || event.ctrlKey || event.metaKey) return;
    if (event.key === (isRightToLeft ? "ArrowLeft" : "ArrowRight")) return openMenu(event);
    const to = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: names.length - 1 }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    focus(names[to] ?? names[at]);
  };

  const scrollTo = (name) => {
    limit = Math.max(limit, listed.indexOf(name) + STEP);
    focus(name);
    tabStop()?.scrollIntoView({ block: "center" });
  };

  // A section that everybody has, in the shape of those of `slots.sidebarSections`.
  const builtIn = (id, title, buttons) => {
    const toggle = () => {
      if (!folded.delete(id)) folded.add(id);
      write("rooms.folded", [...folded]);
      draw();
    };
    return { id, title, buttons, toggle, isCollapsed: folded.has(id) };
  };
  // A heading that sticks to the top must not leave the view when its rows do.
  const toStart = ({ target }, toggle) => {
    const list = find("room-list");
    list.scrollTop = Math.min(list.scrollTop, target.closest("[data-section]").offsetTop);
    toggle();
  };
  const toggleUnread = () => {
    write("rooms.unread", (showsOnlyUnread = !showsOnlyUnread));
    draw();
    find("only-unread").focus();
  };
  const allDirectButton = (count, shown) => {
    const toggle = () => {
      showsAllDirect = !showsAllDirect;
      draw();
    };
    return count > (showsAllDirect ? DIRECT_MAX : shown) && !folded.has("direct") && !showsOnlyUnread && html`
      <button id="all-direct" type="button" @click=${toggle}>${showsAllDirect ? t("Show fewer") : /* Translators: conversations */ t("Show all {count}", { count })}</button>`;
  };

  function draw() {
    const focused = nameAt(document.activeElement);
    const own = slots.sidebarSections.all().flat();
    const groups = sections(store, sorted, read("rooms.order", "name") === "activity", own);
    const buttons = [
      iconButton({ id: "to-browse", sign: "search", label: t("Browse rooms"), opens: "dialog", run: app.browseRooms }),
      iconButton({ id: "to-create", sign: "plus", label: t("New room"), opens: "dialog", run: () => app.createRoom(), hidden: isExternal(store.account) }),
    ];
    const [direct, directCount] = [builtIn("direct", t("Direct messages"), directButton(app)), groups.direct.length];
    // Translators: heading of favourite rooms
    const others = [...(groups.starred.length ? [builtIn("starred", t("Starred"))] : []), ...own, builtIn("rooms", t("Rooms"), buttons)];
    // A collapsed section keeps its unread rooms, and the open one.
    for (const { id, isCollapsed } of [direct, ...others]) {
      const length = isCollapsed || showsOnlyUnread ? 0 : id === "direct" && !showsAllDirect ? DIRECT_MAX : Infinity;
      groups[id] = groups[id].filter((name, n) => n < length || name === store.room || isBold(store, name));
    }
    listed = others.flatMap(({ id }) => groups[id]);
    names = [...groups.direct, ...listed];
    const stop = [visited, store.room].find((name) => names.includes(name)) ?? names[0];
    const undrawn = new Set(listed.slice(limit).filter((name) => name !== stop && name !== store.room && !badgeCount(store, name)));
    const endsIn = others.find(({ id }) => groups[id].includes(listed[limit]))?.id ?? "rooms";
    const section = ({ id, title, buttons, isCollapsed, toggle }) => html`
      <div data-section=${id} ?hidden=${showsOnlyUnread && !groups[id].length && id !== "direct" && id !== "rooms"}><div class="section">
        <h2 id="section-${id}">
          <button type="button" aria-expanded=${!isCollapsed} @click=${(event) => toStart(event, toggle)}>${icon("down")}<bdi>${title}</bdi></button>
        </h2>
        ${buttons}
      </div>
      <ul aria-labelledby="section-${id}" ?hidden=${!groups[id].length}>
        ${keyed(groups[id].filter((name) => !undrawn.has(name)), (name) => name, (name) => row(store, name, name === stop, openMenu, drafts.has(name)))}
      </ul>
      ${id === "direct" && allDirectButton(directCount, groups.direct.length)}
      ${id === endsIn && html`<div id="rooms-end"></div>`}</div>`;
    const view = html`
      <nav class="rooms" id="rooms" aria-label=${t("Rooms")} ?hidden=${store.barred} @keydown=${onKey}
        @contextmenu=${openMenu}>
        <button class="icon-button" id="only-unread" type="button" aria-label=${t("Show only unread rooms")}
          title=${t("Show only unread rooms")} aria-pressed=${showsOnlyUnread} @click=${toggleUnread}>${icon("filter")}</button>
        <div id="entries">${store.account && slots.sidebarEntries.all()}</div>
        <div id="room-list">
          ${keyed(store.mayDirect ? [direct, ...others] : others, ({ id }) => id, section)}
          <button id="all-rooms" type="button" ?hidden=${!showsOnlyUnread} @click=${toggleUnread}>${t("Show read rooms too")}</button>
          ${newRoomsButton(app)}
        </div>
        ${outOfView.view(names, [...undrawn].find((name) => isBold(store, name)), scrollTo)}
      </nav>
      ${slots.sidebarOffers.first()}
      ${foot(app)}
    `;
    render(view, find("side"));
    // A room that moves to another section gets a new row.
    if (focused && document.activeElement === document.body) tabStop()?.focus();
    outOfView.watch();
    openRow ??= new OpenRow(find("room-list"), drawUpToOpenRow);
    const isRevealed = listed.indexOf(store.room) < Math.max(limit, REVEALED_MAX);
    openRow.watch(isRevealed ? find("room-list").querySelector("[aria-current]")?.parentElement : null, names.indexOf(store.room));
    // Observing anew reports an end that is still near.
    end.disconnect();
    if (limit < listed.length || (store.roomsAfter !== null && !folded.has("rooms") && !showsOnlyUnread)) end.observe(find("rooms-end"));
  }

  const drawSoon = soon(draw);
  const extend = (entries) => {
    if (!entries.at(-1).isIntersecting) return;
    if (limit >= listed.length) return session.moreRooms();
    limit += STEP;
    drawSoon();
  };
  // The end may lie in any section, so it also counts when it was scrolled past.
  const end = new IntersectionObserver(extend, { scrollMargin: "1000000px 0px 400px" });
  // A room beyond the drawn rows stands at their end.
  function drawUpToOpenRow() {
    if (listed.indexOf(store.room) < limit) return;
    limit = listed.indexOf(store.room) + STEP;
    draw();
  }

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
    openRow.follow();
    drawSoon();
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

function newRoomsButton({ store, browseRooms }) {
  const { length } = unseenRooms(store);
  return html`<button id="to-new-rooms" type="button" aria-haspopup="dialog" ?hidden=${!length} @click=${browseRooms}>
    ${icon("plus")}${t("Browse rooms")} <small>${/* Translators: a number of rooms */ tn("{rooms} new", "{rooms} new", Math.min(length, 99), { rooms: badgeText(length) })}</small></button>`;
}

const directButton = (app) =>
  iconButton({ id: "to-direct", sign: "plus", label: t("New direct message"), opens: "dialog", run: app.newDirect });

function row(store, name, isTabStop, openMenu, hasDraft) {
  const room = roomOf(store, name);
  const { unread, some, mentions, notify, role } = room;
  const title = titleOf(store, name);
  const isCurrent = name === store.room && store.shown === "room";
  const partner = partnerOf(store, room);
  const isOnline = store.online.has(partner);
  const inThreads = store.threadNews.get(name)?.length ?? 0;
  const count = badgeCount(store, name);
  const isDraft = hasDraft && !isCurrent;
  const sign = slots.sidebarSigns.first(name);
  const looks = [sign?.label, isDraft, inThreads, count, isBold(store, name), title, partner && people.revision, isOnline, room.archived];
  return memo([...looks, unread, some, mentions, notify, role, isCurrent, isTabStop], () => html`
    <li data-room=${name}>
      <a href=${permalink(name)} class=${isBold(store, name) ? "has-unread" : isMuted(room) ? "muted" : ""} title=${title}
        tabindex=${isTabStop ? 0 : -1} aria-current=${isCurrent ? "page" : null}
        aria-label=${[
          describe(title, room, isOnline),
          inThreads && /* Translators: unread mentions */ tn("{count} in threads", "{count} in threads", inThreads),
          isDraft && t("draft"),
          sign?.label,
        ].filter(Boolean).join(", ")}
        data-unread=${unread}>
        ${roomIconName(room) === "lock" ? LOCK : roomIcon(store, room)}
        <span class="name" dir="auto">${partner ? nameView(partner) : title}${statusView(people.get(partner))}</span>
        ${sign && html`<span class="room-sign">${icon(sign.icon)}</span>`}
        ${isDraft && icon("edit")}
        ${isMuted(room) && icon("bell-off")}
        <span class="unread" data-count=${count > 0 ? badgeText(count) : null}></span>
      </a>
      <button class="icon-button" type="button" tabindex="-1" aria-haspopup="menu" aria-label=${t("Options for {room}", { room: title })}
        @click=${openMenu}>${icon("more")}</button>
    </li>
  `);
}

const LOCK = html`<span class="lock" role="img" aria-label=${tc("room", "private")}>${icon("lock")}</span>`;

function foot(app) {
  const { account, shown } = app.store;
  const run = (event) => showMainMenu(app, event.currentTarget);
  const nobody = app.store.isUnidentified && !app.store.barred ? t("Connecting…") : t("Log in");
  const page = account && pageNamed("profile") ? "profile" : "account";
  return html`<div class="foot">
    <a class="me" id="to-account" href="#//${page}" aria-current=${shown === page ? "page" : null}>
      ${account ? avatar(account.User) : icon("user")}
      <span dir="auto">${account ? nameView(account.User) : nobody}${slots.accountNotes.all()}</span>
    </a>
    ${account && slots.accountButtons.all()}
    ${iconButton({ id: "main-menu", sign: "gear", label: t("Main menu"), opens: "menu", run })}
  </div>`;
}
