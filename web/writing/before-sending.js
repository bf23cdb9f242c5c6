// Asks before a text is posted that was probably meant otherwise, or that notifies many people.

import { CALL } from "../state/commands.js";
import { people } from "../state/people.js";
import { teamLists } from "../state/team-lists.js";
import { t, tn } from "../text/i18n.js";
import { parsed } from "../text/markdown.js";
import { markMentions } from "../text/mentions.js";

const MANY = 10; // people besides the writer
const WIDE_AT = "＠";
const WIDE_MAX = 20;

/** The groups and accounts that a text mentions. @param {string} text */
export const mentionedIn = (text) => (text.includes("@") ? markMentions(parsed(text), [...people.names, ...teamLists.groups.keys()]) : []);

/** Japanese keyboards type a wide @. It becomes an ordinary one where that makes a mention. @param {string} text */
export function withNarrowMentions(text) {
  const put = (/** @type {string} */ into, /** @type {number} */ at) => `${into.slice(0, at)}@${into.slice(at + 1)}`;
  const places = [...text.matchAll(/＠/g)].slice(0, WIDE_MAX).map(({ index }) => index);
  const silent = places.length ? text.replaceAll("@", WIDE_AT) : "";
  return places.filter((at) => mentionedIn(put(silent, at)).length).reduce(put, text);
}

/** @param {string} text */
const groupIn = (text) => people.size > MANY && mentionedIn(text).find((name) => name === "all" || name === "here");

/** False if `mayPost` would ask nothing. @param {string} text */
export const needsCheck = (text) => CALL.test(text) || Boolean(groupIn(text));

/**
 * Resolves to whether the text, which is no bot's command, is to be posted.
 * @param {import("../app.js").App} app @param {string} room @param {string} text
 * @param {boolean} isInRoom It does not stay in a thread, where a group reaches only the followers.
 */
export async function mayPost(app, room, text, isInRoom) {
  const command = CALL.exec(text)?.[1];
  if (command) {
    const explain = t("There is no such command here. Everybody in the room would see the whole text.");
    const question = t("Send “{command}” as a message?", { command: command.slice(0, 40) });
    if (!(await app.ask(question, { explain, yes: t("Send as a message"), danger: true }))) return false;
  }
  const group = isInRoom && !app.store.rooms.get(room)?.direct && groupIn(text);
  return !group || mayNotify(app, room, group);
}

/** @param {import("../app.js").App} app @param {string} room @param {string} group */
async function mayNotify({ ask, chat, store }, room, group) {
  const counted = store.state === "live" ? await chat.roomPeople(room, { limit: 1 }).catch(() => null) : null;
  if (counted && counted.Count - 1 < MANY) return true;
  const question = counted ? tn("Notify {count} person?", "Notify {count} people?", counted.Count - 1) : t("Notify everybody in this room?");
  // Translators: {mention} is @all or @here.
  const explain = t("{mention} reaches everyone who has joined the room, in their inbox and on their phone.", { mention: `@${group}` });
  return Boolean(await ask(question, { explain, yes: t("Send") }));
}
