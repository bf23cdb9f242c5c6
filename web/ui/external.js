// What every page needs about external people: who is one, their tag, and a room's.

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

/** An end at midnight is shown as the last day. @param {string} until */
export function untilText(until) {
  const end = new Date(until);
  return `until ${end.getHours() || end.getMinutes() ? momentText(end) : dateText(new Date(end.getTime() - 1))}`;
}

/** @param {Somebody} person */
export const externalTag = (person) =>
  isExternal(person) && html`<span class="external-tag" title="From outside the team">external</span>`;

/** @param {{ external?: boolean }} room */
export const externalRoomTag = ({ external }) =>
  external && html`<span class="external-tag" id="room-external" title="People from outside the team can read this room">
    external<span class="wide-only"> people here</span></span>`;
