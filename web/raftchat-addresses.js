// Finds the room that "@bob" or "#general" means. Python twin: src/raftchat/client/addresses.py, which says why.

import { Problem } from "./raftchat-request.js";

/** @typedef {import("./client.js").Chat} Chat */

const UNSEEN = ["room_not_found", "room_forbidden"];
const HIDDEN = ["room_private", "room_in_trash"];

// The hand-written calls that write or read messages. `post` and `send` resolve their room at each attempt.
const ADDRESSED = "messages messageAt edit react pin pins claimNotification setMyRoom schedule postPoll myThreads setThread roomFiles roomTasks";
const OPTIONALLY_ADDRESSED = "remind";
// Those that create or configure a room, and so take its name literally.
const LITERAL = "createRoom setPrivate topic setRoomSettings addMember";

// What a node takes for a person: src/raftchat/server/core/services/room_addresses.py.
const PERSON = /^[\s#]*[@\uff20]/;

export const isPerson = (/** @type {string} */ room) => PERSON.test(room);
export const isAddress = (/** @type {string} */ room) => /^#./s.test(room) || isPerson(room);

/** Throws a TypeError for a forgotten room, which a path would turn into the room "undefined". @param {unknown} room */
export function requireRoom(room) {
  if ((typeof room !== "string" || !room) && !Number.isFinite(room)) {
    throw new TypeError(`The call needs the name of a room, but got ${JSON.stringify(room)}.`);
  }
}

/** @param {Chat} chat @param {string} room */
const sees = (chat, room) =>
  chat.topic(room).then(() => true, (problem) => (UNSEEN.includes(problem.code) ? false : Promise.reject(problem)));

/** Whether a private or trashed room has this name. Only a post tells, and one without a text is refused. @param {Chat} chat @param {string} room */
const isHidden = (chat, room) =>
  chat.request(`rooms/${encodeURIComponent(room)}`, {}, { method: "POST", body: "{}" })
    .then(() => false, (problem) => (problem.passing ? Promise.reject(problem) : HIDDEN.includes(problem.code)));

/** @param {Chat} chat @param {string} address @returns {Promise<string>} */
export async function resolveRoom(chat, address) {
  if (!isAddress(address) || (await sees(chat, address))) return address;
  if (address[0] === "#") {
    const room = await resolveRoom(chat, address.slice(1));
    // What was meant for a private room that the account has lost must not begin a public one.
    return (await sees(chat, room)) || !(await isHidden(chat, address)) ? room : address;
  }
  try {
    return (await chat.direct([address.replace(PERSON, "").trim()])).Name;
  } catch (problem) {
    if (problem instanceof Problem && !problem.passing) problem.message = `Cannot open the direct room with ${address}. ${problem.message}`;
    throw problem;
  }
}

/**
 * Makes the hand-written calls check their room, which is their first argument or its `room`, and resolve it if it is an address.
 * @param {any} calls The prototype of RaftChat.
 */
export function acceptAddresses(calls) {
  for (const names of [ADDRESSED, OPTIONALLY_ADDRESSED, LITERAL]) {
    for (const name of names.split(" ")) {
      const call = calls[name];
      /** @this {Chat} @param {any} first @param {unknown[]} rest */
      const value = async function (first, ...rest) {
        const room = first?.room ?? first;
        if (names !== OPTIONALLY_ADDRESSED) requireRoom(room);
        if (names === LITERAL || !isAddress(room)) return call.call(this, first, ...rest);
        const found = await this.resolveRoom(room);
        return call.call(this, room === first ? found : Object.create(first, { room: { value: found } }), ...rest);
      };
      Object.defineProperty(calls, name, { value, writable: true, configurable: true });
    }
  }
}
