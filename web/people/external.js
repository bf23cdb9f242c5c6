// What every page needs about external people: their tag, a room's, and one's own role.

import { dateText, momentText, permalink } from "../ui/element.js";
import { html } from "../ui/render.js";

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

/** @param {import("../app.js").App} app */
export function followOwnRole({ store }) {
  let before = store.account;
  store.on("account", () => {
    const [was, now] = [before, (before = store.account ?? before)];
    // The page holds rooms, people and messages that an external person must not keep, or lacks those of a member.
    if (was && isExternal(was) !== isExternal(now) && (was.ID === now?.ID || isExternal(now))) location.reload();
  });
  // The room that everybody else begins in may not be theirs.
  const leaveDefaultRoom = () => {
    const [first] = [...store.rooms].filter(([, { direct }]) => !direct).map(([name]) => name);
    const isLost = store.page === "room" && store.room === "general" && !store.rooms.has("general");
    if (isExternal(store.account) && isLost && first) location.replace(permalink(first));
  };
  for (const topic of ["rooms", "room"]) store.on(topic, leaveDefaultRoom);
}
