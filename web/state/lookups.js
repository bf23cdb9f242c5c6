// Lookups that take more than one call of the client, or that the page shows in another order than a node's.

import { byUser } from "../text/names.js";

/** @typedef {import("../app.js").Chat} Chat */

const PAGE_MAX = 1000;

/** [{ User }] by part of a name, alphabetically. @param {Chat} chat @param {string} contains */
export const findPeople = async (chat, contains, limit = 50) => (await chat.people(contains, limit)).sort(byUser);

/** [{ User, Role, Since }] of a private room, alphabetically. @param {Chat} chat @param {string} room */
export const roomMembers = async (chat, room) => (await chat.members(room)).sort(byUser);

/** All accounts, for administrators. @param {Chat} chat @param {AbortSignal} [signal] */
export async function allUsers(chat, signal) {
  let page = await chat.users({ limit: PAGE_MAX });
  const users = [...page.users];
  while (page.more && !signal?.aborted) {
    page = await chat.users({ limit: PAGE_MAX, after: users.at(-1)?.User });
    users.push(...page.users);
  }
  return users;
}

/**
 * The room's row of `GET /rooms`, or null. `all`: also if it is a private room of others, for administrators.
 * @param {Chat} chat @param {string} room
 */
export async function roomFacts(chat, room, { all = false } = {}) {
  // A name sorts first among the names that start with it.
  const { rooms } = await chat.rooms({ prefix: room, limit: 1, ...(all && { all }) });
  return rooms[0]?.Name === room ? rooms[0] : null;
}

/**
 * Sends a change with the other limits as they are now, because a node of 0.6.0 removes those that are left out.
 * @param {Chat} chat @param {object} change @param {{ room?: string, dryRun?: boolean }} options
 */
const changeRetention = async (chat, change, options) => chat.setRetention({ ...(await chat.retention(options)), ...change }, options);

/** What a `PolicyForm` calls. @param {Chat} chat @param {() => string | undefined} room undefined: the cluster's. */
export const retentionCalls = (chat, room = () => undefined) => ({
  policy: () => chat.retention({ room: room() }),
  tryPolicy: (/** @type {object} */ policy) => changeRetention(chat, policy, { room: room(), dryRun: true }),
  setPolicy: (/** @type {object} */ policy) => changeRetention(chat, policy, { room: room() }),
  tryRemoval: () => chat.deleteRetention({ room: room(), dryRun: true }),
  removePolicy: () => chat.deleteRetention({ room: room() }),
});
