// Erases what an account has left in this browser, when it logs out or somebody else logs in.

import { allDrafts } from "./draft-marks.js";
import { names, read, write, writerOf } from "./storage.js";

// Everything else is erased, so a new value needs no line here. These are the browser's settings, a guest's name and
// marks in public rooms, and the offers that an account has answered.
const STAYS = new RegExp(/* untranslated */ `^(${[
  "borrowed|login|owner|recent|root|moved|team|nodes|socket\\..*|offered",
  "theme|notify|toolbar|emoji\\.tone|rooms\\.(order|unread|folded)|push\\..*|slack-marks\\.\\d+",
  "user|seen|inherited|changes\\.0",
  "(lines\\.seen|mail\\.offered|welcome\\.answered|zone\\.declined|started)\\.\\d+",
].join("|")})$`);
const UNSENT = /^(draft|edit|reply|attached|outbox)\./;

/** Erases all that people have written or looked at here. */
export function eraseAll() {
  for (const name of names("")) if (!STAYS.test(name)) write(name, null);
}

/**
 * Erases the values of all accounts but one. A guest's unsent work stays: it may be newer than a logout in another tab.
 * @param {number} owner An account's ID, or 0.
 * @param {boolean} hadAccount Values that name no account, such as the last room, are then the former account's.
 */
export function eraseOthers(owner, hadAccount) {
  for (const name of names("")) {
    const writer = writerOf(name, read(name, null));
    if (!STAYS.test(name) && (writer ? writer !== owner : hadAccount && !UNSENT.test(name))) write(name, null);
  }
}

/** Returns the rooms with a draft, an unsaved edit or an unsent message, of any tab. @param {number} owner @returns {string[]} */
export function roomsWithUnsent(owner) {
  const edited = names(`edit.${owner}/`).filter((name) => read(name, {}).text !== read(name, {}).original);
  const posts = names("outbox.").map((name) => read(name, {})).filter((entry) => [0, owner].includes(entry.owner ?? 0));
  const rooms = [...allDrafts(owner), ...posts].map(({ room }) => room);
  return [...new Set([...rooms, ...edited.map((name) => name.split("/")[1])])];
}
