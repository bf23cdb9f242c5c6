// Lookups that take more than one call of the client, or that the page shows in another order than a node's.

import { byUser } from "../text/names.js";

/** @typedef {import("../app.js").Chat} Chat */

const PAGE_MAX = 1000;

/** [{ User }] by part of a name, alphabetically. @param {Chat} chat @param {string} contains */
export const findPeople = async (chat, contains, limit = 50) => (await chat.people(contains, limit)).sort(byUser);

/** [{ User, Role, Since }] of a private room, alphabetically. @param {Chat} chat @param {string} room */
export const roomMembers = async (chat, room) => (await chat.members(room)).sort(byUser);

/**
 * The first `limit` accounts whose name contains `text`, alphabetically. It asks for whole pages, because the node's
 * order is another. Beyond PAGE_MAX matches, a higher limit may add names in between.
 * @param {Chat} chat @param {string} text @param {number} limit @param {AbortSignal} [signal]
 */
export async function findUsers(chat, text, limit, signal) {
  const query = { limit: PAGE_MAX, contains: text || undefined };
  let page = await chat.users(query);
  const users = [...page.users];
  while (page.more && users.length < limit && !signal?.aborted) {
    page = await chat.users({ ...query, after: page.users.at(-1)?.User });
    users.push(...page.users);
  }
  // Only the server knows which account a name in look-alike letters collides with.
  if (text && !users.length && !signal?.aborted) await chat.user(text).then((user) => users.push(user), () => {});
  return { users: users.sort(byUser).slice(0, limit), more: page.more || users.length > limit };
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
