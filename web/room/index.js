// The page of the open room: its messages, the composer, and the view beside them (`app.beside`).

import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { isPerson } from "../raftchat-addresses.js";
import { isExternal, isForeign } from "../ui/external.js";
import { acceptDrops } from "../files/drop.js";
import { mayBeHidden, titleOf } from "../frame/rooms.js";
import { mayInvite } from "../state/member-rights.js";
import { people } from "../state/people.js";
import { postRefusal } from "../state/room-settings.js";
import { teamName } from "../team/brand.js";
import { setupHint } from "../team/setup-hint.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { preloadOutsiders } from "../writing/lazy-outsiders.js";
import { mountAnnouncer } from "./aloud.js";
import { Composer } from "./composer.js";
import { addToHeader } from "./header.js";
import { mountLazyEmojiPicker } from "./lazy-emoji-picker.js";
import { followMoves } from "./moved.js";
import { mountNextUnread } from "./next-unread.js";
import { SideView } from "./side.js";
import { RoomView } from "./view.js";

export function mountRoom(app) {
  const { store, find } = app;
  const page = find("room-page");
  const composer = (app.composer = new Composer(page, app, store.timeline));
  const view = new RoomView(page, app, store.timeline, { composer, empty: () => welcome(app) });
  render(html`<div class="hidden" id="aloud" aria-live="polite" aria-relevant="additions"></div>`, page);
  mountAnnouncer(store, find, () => app.beside.shown);
  app.beside = new SideView(page, app, view);
  const composerAt = (target) => (target.closest?.(".beside") && app.beside.composer) || composer;
  acceptDrops(app, composerAt);
  mountLazyEmojiPicker(app);
  mountNextUnread(app);
  followMoves(app);
  preloadOutsiders(app);
  addToHeader(app);
}

function welcome(app) {
  const { room, rooms } = app.store;
  const { role, direct, isNotes } = rooms.get(room) ?? {};
  if (isNotes) {
    return html`
      <span class="emblem">${icon("edit")}</span>
      <h2>${t("Your notes")}</h2>
      <p>${t("Keep drafts, links and files here. Nobody else can join.")}</p>`;
  }
  if (direct) {
    return html`
      <span class="emblem">${icon("users")}</span>
      <h2>${t("Your conversation with {names}", { names: titleOf(app.store, room) })}</h2>
      <p>${t("Nobody else can join it. Write the first message below.")}</p>`;
  }
  if (isForeign(app.store, room)) {
    return html`
      <span class="emblem">${icon("lock")}</span>
      <h2>${rooms.size ? t("This is not one of your rooms") : t("You are not in any room yet")}</h2>
      <p>${t("You see only the rooms to which you were added. Ask whoever invited you.")}</p>`;
  }
  if (!rooms.has(room) && isPerson(room)) {
    return html`
      <span class="emblem">${icon("users")}</span>
      <h2><bdi>${room}</bdi></h2>
      <p>${errorText({ code: "room_is_person" })}</p>`;
  }
  // People begin here without having asked for it, so the page greets them, and claims nothing about the room.
  if (room === "general" && mayBeHidden(app.store, room)) {
    return html`
      <span class="emblem">${icon("hash")}</span>
      <h2>${t("Welcome to {team}", { team: teamName(app.store) })}</h2>
      ${setupHint(app.store)}
      <div class="offers">
        <button class="yes" type="button" @click=${() => app.browseRooms()}>${icon("search")}<span>${t("Browse rooms")}</span></button>
        <button type="button" @click=${() => app.createRoom()}>${icon("plus")}<span>${t("Create a room")}</span></button>
      </div>`;
  }
  if (mayBeHidden(app.store, room)) {
    const isMadeByPost = app.store.auth !== "required";
    return html`
      <span class="emblem">${icon("hash")}</span>
      <h2><bdi>${titleOf(app.store, room)}</bdi></h2>
      <p>${isMadeByPost ? t("This room has no messages yet, or it is private and you are not in it.") : errorText({ code: "room_not_found" })}</p>
      ${setupHint(app.store)}
      <div class="offers">
        <button type="button" @click=${() => app.createRoom(room)}>${icon("plus")}<span>${t("Create a room")}</span></button>
      </div>`;
  }
  const isFirst = !rooms.size || (rooms.size === 1 && room === "general" && rooms.has(room));
  const mayAdd = !isFirst && rooms.has(room) && app.store.account && people.size > 1;
  return html`
    <span class="emblem">${icon(role ? "lock" : "hash")}</span>
    <h2>${isFirst ? t("Welcome to {team}", { team: teamName(app.store) }) : t("Welcome to {room}", { room: `#${titleOf(app.store, room)}` })}</h2>
    <p>${postRefusal(app.store, room, false) ? t("No messages yet.") : t("No messages yet. Write the first one below.")}</p>
    ${setupHint(app.store)}
    <div class="offers" ?hidden=${isExternal(app.store.account) || rooms.get(room)?.archived}>
      <button class="yes" type="button" ?hidden=${!role && !mayAdd && !mayInvite(app.store)}
        @click=${() => (role ? app.showMembers() : mayAdd ? app.showJoined() : app.invite())}>
        ${icon("users")}<span>${role === "member" ? t("Show members") : role || mayAdd ? t("Add people") : t("Invite people")}</span>
      </button>
      <button type="button" @click=${() => app.createRoom()}>${icon("plus")}<span>${t("Create a room")}</span></button>
    </div>`;
}
