// Words a record of the audit log as a sentence. Does not know the document.

/** @typedef {Pick<import("../protocol.js").Act, "By" | "What" | "Of" | "Values">} Act */

/** @type {Record<string, string>} */
const ROLES = { admin: "an administrator", member: "a member", external: "an external person", bot: "a bot" };

/**
 * By patterns for a record's `What`. A wording in lower case follows the name of whoever acted. After a bar comes the
 * wording for a record that lacks one of the names. `namesIn` has those, and {1} is the pattern's group.
 */
const WORDINGS = Object.entries({
  "register (admin|member|external|bot)": "created the account {of} as {role}",
  "register by invite (\\d+)": "{of} joined with invite {1} from {by}|{of} joined with invite {1}",
  "role (admin|member|external)": "made {of} {role}",
  "role external until (\\S+)": "made {of} an external person until {1}",
  "role (admin|member) by sign-on": "became {role} through single sign-on",
  password: "set a new password for {of}",
  disable: "disabled the account {of}",
  "disable at end of access": "The account {of} was disabled, because its access ended",
  enable: "enabled the account {of}",
  delete: "deleted the account {of}",
  "delete messages": "deleted all messages of {of}",
  session: "created an API token for {of}",
  revoke: "ended logins or tokens of {of}",
  "end token (.+)": "The API token {1} was ended",
  "change profile": "changed the profile of {of}",
  "remove avatar": "removed the picture of {of}",
  "create reset link": "created a reset link for {of}",
  "revoke reset link": "revoked the reset link of {of}",
  "log in by reset link": "{of} logged in with a reset link from {by}|{of} logged in with a reset link",
  "link sign-on": "connected single sign-on to the account {of}",
  "unlink sign-on": "disconnected single sign-on from the account {of}",
  "move sign-on from (.+)": "moved their single sign-on from the account {1} to {of}",
  "add TOTP": "set up an authenticator app",
  "remove TOTP": "removed their authenticator app",
  "add passkey": "added a passkey",
  "remove passkey": "removed a passkey",
  "replace recovery codes": "replaced their recovery codes",
  "use recovery code": "used a recovery code",
  "remove second factors": "removed the second factors of {of}",
  "guess codes": "Somebody entered many wrong codes for the account {of}",
  "require second factor of nobody": "made two-step login optional",
  "require second factor of (\\w+)": "required two-step login of {1}",

  "make private": "made the room {of} private",
  "open to all": "made the room {of} public",
  "room member": "made {user} a member of the room {room}|made somebody a member of a room: {of}",
  "room owner": "made {user} an owner of the room {room}|made somebody an owner of a room: {of}",
  "remove from room": "removed {user} from the room {room}|removed somebody from a room: {of}",
  "add external to room": "added the external person {user} to the room {room}|added an external person to a room: {of}",
  "set title": "changed the title of the room {of}",
  "archive room": "archived the room {of}",
  "unarchive room": "unarchived the room {of}",
  "announcements on": "limited the room {of} to announcements",
  "announcements off": "let everyone post in the room {of}",
  "move room to trash": "deleted the room {of}",
  "restore room": "restored the room {of}",
  "remove room": "deleted the room {of} permanently",
  "remove room at end of its time in trash": "The deleted room {of} was removed permanently, because nobody restored it",
  "remove room from trash by retention": "The deleted room {of} was removed permanently by a retention limit",
  "delete message": "deleted message {last} in the room {start}",
  "set retention": "set retention limits for the room {of}|set retention limits for all rooms",
  "remove retention": "removed the retention limits of the room {of}|reset the retention limits for all rooms",

  "create hook": "created a webhook in the room {of}",
  "remove hook": "removed webhook {last} from the room {start}",
  "retry hook": "retried webhook {last} of the room {start}",
  "take over hook": "took over webhook {last} of the room {start}",
  "turn outgoing hooks": "turned outgoing webhooks {of}",
  "allow hook receivers": "changed which addresses webhooks may call: {of}|set which addresses webhooks may call",
  "create bot": "created the bot {of}",
  "set commands": "changed the commands of the bot {of}",
  "set options": "changed the options of the bot {of}",
  "allow e-mail addresses": "let the bot {of} read e-mail addresses",
  "new tokens": "replaced the tokens of the bot {of}",

  "name(?: team)?": "named the team {of}",
  "close team": "closed the team to guests",
  "open team": "opened the team to guests",
  "create invite": "created invite {of}",
  "create external invite": "invited external people with invite {of}",
  "revoke invite": "revoked invite {of}",
  "set logo": "changed the team's logo",
  "remove logo": "removed the team's logo",
  "set emoji": "set the emoji {of}",
  "remove emoji": "removed the emoji {of}",
  "set group": "set the members of the group {of}",
  "remove group": "removed the group {of}",
  "set calls": "set the service for calls to {of}|turned calls off",
  "turn link previews": "turned link previews {of}",
  "allow link previews": "changed which private addresses get link previews",
  "turn pushes": "turned push notifications {of}",
  "allow push services": "changed the allowed push services: {of}|set the allowed push services",
  "set push contact": "changed the contact address for push services",

  "create join token": "created a join command for a new server",
  "admit member": "let server {start} join at {last}",
  "add member": "added server {start} at {last}",
  "remove member": "removed server {of}",
  "promote member": "let server {of} vote",
  "demote member": "stopped server {of} from voting",
  "transfer(?: member)?": "made server {of} the leader|made another server the leader",
  "order certificates": "ordered new certificates",
}).map(([what, wordings]) => ({ pattern: new RegExp(`^${what}$`), wordings: wordings.split("|") }));
const FALLBACK = ["took the action “{what}” on {of}", "took the action “{what}”"];

/** @param {Act} act @returns {Record<string, unknown>} */
function namesIn({ By, Of, Values }) {
  const words = Of.split(" ");
  // Older records have no values, and names may have spaces.
  const [room, user] = words.length === 2 ? words : [Values?.RoomName, Values?.User];
  return { by: By, of: Of, room, user, start: words.slice(0, -1).join(" "), last: words.at(-1) };
}

/** @param {string} what One action. @param {Act} act */
function clauseOf(what, act) {
  const { pattern, wordings = [] } = WORDINGS.find((each) => each.pattern.test(what)) ?? {};
  const group = pattern?.exec(what)?.[1] ?? "";
  /** @type {Record<string, unknown>} */
  const names = { ...namesIn(act), what: what || "unknown", 1: group };
  const clauses = [...wordings, ...FALLBACK].map((wording) =>
    wording.replace("{role}", () => ROLES[group]).split(/[{}]/).map((part, at) => (at % 2 ? { name: String(names[part] ?? "") } : part)));
  return clauses.find((parts) => parts.every((part) => typeof part === "string" || part.name)) ?? [];
}

/** The sentence in parts. Names are kept apart, so that none can pose as its words. @param {Act} act */
export function sentenceOf(act) {
  // One record can have several actions. Those that contain a name may contain an "and" too.
  const actions = act.What.split(/^(?:move sign-on|end token) /.test(act.What) ? / and (?=role \w+ by sign-on$)/ : / and |, /);
  const parts = actions.flatMap((what, at) => [...(at ? [" and "] : []), ...clauseOf(what, act)]);
  const actor = /^[a-z]/.test(String(parts[0])) ? [act.By ? { name: act.By } : "Somebody on the server", " "] : [];
  return [...actor, ...parts, "."];
}
