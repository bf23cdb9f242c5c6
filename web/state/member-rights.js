// What the team's switches let a member do. The store's topic "member-rights" tells of a change.

import { slots } from "../slots.js";

/** @typedef {import("./store.js").Store} Store */

/** Whether the user has this right as a member. Administrators need none. @param {Store} store @param {import("../slot-items.js").MemberRight} right */
export const memberMay = ({ account }, right) => account?.Role === "member" && Boolean(slots.memberRights.first(right));

/** @param {Store} store */
export const mayCreateInvite = (store) => store.account?.Role === "admin" || memberMay(store, "Invites");

/** Whether "Invite people" leads anywhere: to a link, or to an address that is enough to get in. @param {Store} store */
export const mayInvite = (store) => store.auth !== "required" || mayCreateInvite(store);
