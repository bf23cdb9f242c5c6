// What the parts of the frame share.

import { closeOnClickBeside } from "../dialogs/closing.js";
import { cleanName } from "../text/names.js";
import { presentAddress } from "../text/room-addresses.js";
import { avatar } from "../ui/avatar.js";
import { element, permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { partnerOf, roomIconName } from "./rooms.js";

const SEARCH_AFTER_MS = 150;

// An avatar with a dot while the person is online.
export const presenceAvatar = (store, name) =>
  html`<span class="face ${store.online.has(name) ? "online" : ""}">${avatar(name)}</span>`;

export const roomIcon = (store, room) =>
  partnerOf(store, room) ? presenceAvatar(store, partnerOf(store, room)) : icon(roomIconName(room));

// Adds an empty dialog to the document. A click beside it closes it, and so does losing the right to read.
export function addDialog(store, id, label) {
  const dialog = document.body.appendChild(element("dialog", { id, className: "frame-dialog", "aria-label": label }));
  closeOnClickBeside(dialog, () => dialog.close());
  // The names of private rooms must not stay in the document after a logout. Emptying it whenever it closes would
  // make Chromium lose the caret of the field that gets the focus back.
  store.on("account", () => {
    if (store.barred) dialog.close();
    if (!dialog.open && !store.account) render(null, dialog);
  });
  return dialog;
}

// Opens a room at once. The browser's own "hashchange" can come after the next key, which would go to the old room.
export function goTo(store, name, id = 0) {
  const isThere = [name, presentAddress(store.rooms, name)].some((each) => location.hash === permalink(each, id));
  if (!isThere) history.pushState(null, "", permalink(name, id));
  if (!isThere || id) dispatchEvent(new HashChangeEvent("hashchange"));
  store.changed("chosen");
}

export function showPage(store, name) {
  location.hash = `#//${name}`;
  store.changed("chosen");
}

export function goToThread({ store, beside }, name, root) {
  if (store.shown !== "room" || store.room !== name) goTo(store, name);
  beside.open(root);
}

// Returns a function that asks the server for rooms that are not loaded yet, once the typing pauses.
export function roomSearch(session) {
  let timer = 0;
  return (text) => {
    clearTimeout(timer);
    timer = setTimeout(() => session.findRooms(cleanName(text)), SEARCH_AFTER_MS);
  };
}
