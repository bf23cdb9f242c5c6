// The account's choices of notifications, and their part in the server's rule (chat/attention/rule.py).
// The store's topic "preferences" tells that they have changed.

import { keywordTest } from "../text/keywords.js";
import { isDirect } from "./room-settings.js";

/**
 * @typedef {import("./store.js").Store} Store
 * @typedef {import("./threads.js").Message} Message
 * @typedef {import("../protocol.js").NotificationChoices} Choices
 */

/** @type {WeakMap<Store, Choices & { account: number, json: string, test: ReturnType<typeof keywordTest> }>} */
const told = new WeakMap();

/** Returns the account's choices, or null until the stream has told them. @param {Store} store */
export function preferencesOf(store) {
  const own = told.get(store);
  return own && own.account === store.account?.ID ? own : null;
}

/** Keeps the choices current from the stream. @param {Store} store @param {import("../app.js").Chat} chat */
export function followPreferences(store, chat) {
  chat.onFrame("notifications", "Notifications", ({ Notifications: choices }) => {
    const [before, json] = [preferencesOf(store), JSON.stringify(choices)];
    told.set(store, { ...choices, account: store.account?.ID, json, test: keywordTest(choices.Keywords) });
    if (before && before.json !== json) store.changed("preferences");
    if (choices.Keywords.length || before?.Keywords.length) store.changed("rows");
  });
}

/** Whether a message has a keyword of the user, in a room where that counts. @param {Store} store @param {string} name @param {Message} message */
export function hasKeyword(store, name, message) {
  const room = store.rooms.get(name);
  const counts = room?.joined && !room.isInvited && room.notify !== "nothing" && !isDirect(name, room);
  return Boolean(counts && preferencesOf(store)?.test(message));
}

/**
 * Whether a message is kept from the user because its room is muted.
 * @param {Store} store @param {string} name @param {Message} message
 * @param {boolean} [assumed] Stands for `NameInMuted` while no stream has told the choices.
 */
export const isSilenced = (store, name, message, assumed = false) =>
  store.rooms.get(name)?.notify === "nothing" && !((preferencesOf(store)?.NameInMuted ?? assumed) && message.Mentions?.includes(store.name));
