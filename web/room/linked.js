// The quotes below a message that links to other messages.

import { roomOf, titleOf } from "../frame/rooms.js";
import { people } from "../state/people.js";
import { excerpt } from "../text/excerpt.js";
import { t } from "../text/i18n.js";
import { hrefsIn } from "../text/links.js";
import { blocks } from "../text/markdown.js";
import { authorAvatar } from "../ui/avatar.js";
import { assistantTag, botTag } from "../ui/bot-tag.js";
import { briefText, permalink } from "../ui/element.js";
import { roomCalled } from "../text/room-addresses.js";
import { guestTag } from "../ui/guest-tag.js";
import { authorView } from "../ui/person-name.js";
import { html, memo } from "../ui/render.js";
import { followAgain, ownPlace } from "./links.js";

const QUOTES_MAX = 3; // in one message
const TEXT_MAX = 300; // characters

/** @typedef {import("../text/links.js").Place} Place */
/** @typedef {Place & { href: string }} Link */
/** @typedef {Link & { message: any, where: string }} Quote */

/** @type {WeakMap<object, Link[]>} */
const links = new WeakMap();

/** The messages that this one links to. Cheap enough for every row of every frame. @param {any} message */
export function linksOf(message) {
  let found = links.get(message);
  if (!found) {
    const { RoomName: room, ID: id } = message.Reminder ?? {};
    found = id ? [{ room, id, href: permalink(room, id) }] : [];
    for (const href of message.Message.includes("#/") ? hrefsIn(blocks(message.Message)) : []) {
      const place = ownPlace(href);
      if (place?.id && place.id !== message.ID && !found.some(({ id }) => id === place.id)) found.push({ ...place, href });
      if (found.length === QUOTES_MAX) break;
    }
    links.set(message, found);
  }
  return found;
}

/** Those of them that can be shown now. @param {any} message @param {import("../app.js").App} app @returns {Quote[]} */
export function quotesOf(message, { store, linked }) {
  return linksOf(message).flatMap((typed) => {
    const link = { ...typed, room: roomCalled(store.rooms, typed.room) ?? typed.room };
    const quoted = linked.get(link);
    if (!quoted) return [];
    const { room } = linked.placeOf(link);
    const where = (roomOf(store, room).direct ? "" : "#") + titleOf(store, room);
    return { ...link, message: quoted, where };
  });
}

/**
 * For a notice whose message cannot be shown, why. It does not tell a deleted message from a hidden one.
 * @param {any} message @param {import("../app.js").App} app
 */
export const lossOf = (message, { linked }) =>
  message.Reminder && linked.isGone(linksOf(message)[0]) && t("The message was deleted, or you can no longer read it.");

/** The inputs of a `memo` that draws these quotes. @param {Quote[]} quotes */
export const quoteInputs = (quotes) => quotes.flatMap(({ message, where }) => [message, where, people.revision]);

/** @param {Quote} quote @param {number} tabIndex */
export function linkedView({ room, id, message, where }, tabIndex) {
  const { Hook } = message;
  const { PostedAt } = message.Moved ?? message;
  return html`
    <a class="linked" href=${permalink(room, id)} tabindex=${tabIndex} data-act="linked" @click=${followAgain}>
      <span class="linked-by">
        ${!Hook && authorAvatar(message)}
        <b>${authorView(message)}</b>${botTag(message)}${assistantTag(message)}${guestTag(message)}
        <small>${/* Translators: after an author's name */ t("in {room}", { room: where })} · ${briefText(new Date(PostedAt))}</small>
      </span>
      <span class="linked-text" dir="auto">${memo([message], () => excerpt(message, TEXT_MAX))}</span>
    </a>`;
}
