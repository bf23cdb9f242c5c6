// What every page needs about external people: who is one, their tag, and a room's.

import { t, tx } from "../text/i18n.js";
import { dateText, momentText } from "./element.js";
import { html } from "./render.js";

/** @typedef {{ Role?: string } | null | undefined} Somebody */

/** @param {Somebody} person */
export const isExternal = (person) => person?.Role === "external";

/**
 * Whether the user is external, and was not added to this room.
 * @param {{ account: Somebody, rooms: Map<string, unknown> }} store @param {string} name
 */
export const isForeign = ({ account, rooms }, name) => isExternal(account) && !rooms.has(name);

/** Formats the end of access. An end at midnight is shown as the last day. @param {string} until */
export function accessEndText(until) {
  const end = new Date(until);
  return end.getHours() || end.getMinutes() ? momentText(end) : dateText(new Date(end.getTime() - 1));
}

// Translators: When a status or a person's access ends. {time} is a date, a time, or both.
export const untilText = (/** @type {string} */ until) => t("until {time}", { time: accessEndText(until) });

/** @param {Somebody} person */
export const externalTag = (person) =>
  isExternal(person) && html`<span class="external-tag" title=${t("From outside the team")}>${/* Translators: A tag beside a name. */ t("external")}</span>`;

/** @param {{ external?: boolean }} room */
export const externalRoomTag = ({ external }) =>
  external && html`<span class="external-tag" id="room-external" title=${t("People from outside the team can read this room")}>
    ${/* Translators: A tag of a room. Phones leave out the part inside <wide>. */
      tx("external<wide> people here</wide>", { wide: (content) => html`<span class="wide-only">${content}</span>` })}</span>`;
