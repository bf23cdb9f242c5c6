// Whether a message mentions the user. Follows the server's rule, so that a count is the same after a reload.

import { parsed } from "../text/markdown.js";
import { GROUPS, markMentions } from "../text/mentions.js";

// Whether a mention of `mentioned` is meant for the user `name`.
export const addresses = (mentioned, name) => ["here", "all", name.toLowerCase()].includes(mentioned.toLowerCase());

export const mentions = (text, name, quotesToo = false) =>
  Boolean(text?.includes("@")) && markMentions(parsed(text), [name], quotesToo).length > 0;

// The server lists the mentioned accounts. byText: there is no such list for this user, who is a guest.
// Groups reach only those who have joined the room.
export function isMentioned({ Mentions = [], Message, Hook }, name, byText = false, hasJoined = true) {
  const isMeant = (each) => addresses(each, name) && (hasJoined || !GROUPS.has(each));
  return Mentions.some(isMeant) || (byText && mentions(Message, name, Boolean(Hook)));
}
