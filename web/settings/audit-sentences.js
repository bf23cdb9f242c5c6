// Words a record of the audit log as a sentence. Does not know the document.

/** @typedef {Pick<import("../protocol.js").Act, "By" | "What" | "Of" | "Values"> & { From?: string }} Act */

/** @type {Record<string, string>} */
const ROLES = { admin: "an administrator", member: "a member", external: "an external person", bot: "a bot" };

/**
 * The wording of each action, keyed by a pattern for the record's `What`.
 *
 * A route records its action beforehand (`Manager.audit`), and the action can still be refused. Such a wording begins
 * with "asked to". Only the records that the state writes together with their change are worded as done.
 *
 * A wording in lower case follows the name of whoever acted. The placeholders come from `namesIn`, and {1} is the
 * pattern's group. After a bar comes the wording for a record that lacks a placeholder's value.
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
  "delete messages": "asked to delete all messages of {of}",
  session: "created an API token for {of}",
  revoke: "ended logins or tokens of {of}",
  "end token (.+)": "These API tokens were ended: {1}",
  "change profile": "asked to change the profile of {of}",
  "remove avatar": "asked to remove the picture of {of}",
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
  "set title": "asked to change the title of the room {of}",
  "archive room": "asked to archive the room {of}",
  "unarchive room": "asked to unarchive the room {of}",
  "announcements on": "asked to limit the room {of} to announcements",
  "announcements off": "asked to let everyone post in the room {of}",
  "move room to trash": "asked to delete the room {of}",
  "restore room": "asked to restore the room {of}",
  "remove room": "asked to delete the room {of} permanently",
  "remove room at end of its time in trash": "The deleted room {of} was removed permanently, because nobody restored it",
  "remove room from trash by retention": "The deleted room {of} was removed permanently by a retention limit",
  "delete message": "asked to delete message {last} in the room {start}",
  "set retention": "asked to set retention limits for the room {of}|asked to set retention limits for all rooms",
  "remove retention": "asked to remove the retention limits of the room {of}|asked to reset the retention limits for all rooms",

  "create hook": "asked to create a webhook in the room {of}",
  "remove hook": "asked to remove webhook {last} from the room {start}",
  "retry hook": "asked to retry webhook {last} of the room {start}",
  "take over hook": "asked to take over webhook {last} of the room {start}",
  "turn outgoing hooks": "asked to turn outgoing webhooks {of}",
  "allow hook receivers": "asked to change which addresses webhooks may call: {of}|asked to set which addresses webhooks may call",
  "create bot": "created the bot {of}",
  "set commands": "changed the commands of the bot {of}",
  "set options": "changed the options of the bot {of}",
  "set request URLs": "changed the request URLs of the bot {of}",
  "allow e-mail addresses": "let the bot {of} read e-mail addresses",
  "new tokens": "replaced the tokens of the bot {of}",

  "name(?: team)?": "named the team {of}",
  "close team": "closed the team to guests",
  "open team": "opened the team to guests",
  "create invite": "created invite {of}",
  "create external invite": "invited external people with invite {of}",
  "revoke invite": "revoked invite {of}",
  "member rooms on": "let members retitle and archive their public rooms",
  "member rooms off": "stopped members from retitling and archiving their public rooms",
  "member invites on": "let members invite people",
  "member invites off": "stopped members from inviting people",
  "member emoji on": "let members add emoji",
  "member emoji off": "stopped members from adding emoji",
  "set title as creator": "changed the title of their room {of}",
  "archive room as creator": "archived their room {of}",
  "unarchive room as creator": "unarchived their room {of}",
  "set own emoji": "set the emoji {of}",
  "remove own emoji": "removed their emoji {of}",
  "set logo": "asked to change the team's logo",
  "remove logo": "asked to remove the team's logo",
  "set emoji": "asked to set the emoji {of}",
  "remove emoji": "asked to remove the emoji {of}",
  "set group": "asked to set the members of the group {of}",
  "remove group": "asked to remove the group {of}",
  dismiss: "asked to dismiss {of} in the cluster’s health",
  "set calls": "asked to set the service for calls to {of}|asked to turn calls off",
  "turn oauth": "asked to turn OAuth for assistants {of}",
  "turn link previews": "asked to turn link previews {of}",
  "allow link previews": "asked to change which private addresses get link previews",
  "turn pushes": "asked to turn push notifications {of}",
  "allow push services": "asked to change the allowed push services: {of}|asked to set the allowed push services",
  "set push contact": "asked to change the contact address for push services",

  "drop domain": "asked to drop the former domain {of}",
  "create join token": "asked to create a join command for a new server",
  "admit member": "let server {start} join at {last}",
  "recover cluster": "The chat was recovered on server {of}, without its other servers",
  "add member": "asked to add server {start} at {last}",
  "remove member": "asked to remove server {of}",
  "restart member": "asked to restart server {of}",
  "retry upgrade": "asked to allow the versions again that did not start",
  "promote member": "asked to let server {of} vote",
  "demote member": "asked to stop server {of} from voting",
  "transfer(?: member)?": "asked to make server {of} the leader|asked to make another server the leader",
  "order certificates": "asked to order new certificates",
  "replace certificates": "asked to replace all certificates",
  "revoke certificates": "asked to replace all certificates, and to revoke the old ones",
}).map(([what, wordings]) => ({ pattern: new RegExp(`^${what}$`), wordings: wordings.split("|") }));
const FALLBACK = ["asked for the action “{what}” on {of}", "asked for the action “{what}”"];

/** The values of a wording's placeholders. @param {Act} act @returns {Record<string, unknown>} */
function namesIn({ By, Of, Values }) {
  const words = Of.split(" ");
  // Older records have no values, and names may have spaces.
  const [room, user] = words.length === 2 ? words : [Values?.RoomName, Values?.User];
  return { by: By, of: Of, room, user, start: words.slice(0, -1).join(" "), last: words.at(-1) };
}

/** Words one of the record's actions. @param {string} what @param {Act} act */
function clauseOf(what, act) {
  const { pattern, wordings = [] } = WORDINGS.find((each) => each.pattern.test(what)) ?? {};
  const group = pattern?.exec(what)?.[1] ?? "";
  /** @type {Record<string, unknown>} */
  const names = { ...namesIn(act), what: what || "unknown", 1: group };
  const clauses = [...wordings, ...FALLBACK].map((wording) =>
    wording.replace("{role}", () => ROLES[group]).split(/[{}]/).map((part, at) => (at % 2 ? { name: String(names[part] ?? "") } : part)));
  return clauses.find((parts) => parts.every((part) => typeof part === "string" || part.name)) ?? [];
}

/** Splits a record's `What` into its actions. Two kinds contain names, in which "and" or a comma separates nothing. @param {string} all */
function actionsIn(all) {
  const split = (/** @type {string} */ what) => what.split(/^(?:move sign-on|end token) /.test(what) ? / and (?=role \w+ by sign-on$)/ : / and |, /);
  return all.split(/ and (?=end token )/).flatMap(split);
}

const beginsWithVerb = (/** @type {unknown[]} */ clause) => /^[a-z]/.test(String(clause[0]));

/** Whether a command on a server did this without a token. `From` is then like "root on server 2". @param {Pick<Act, "By" | "From">} act */
const isByOperator = ({ By, From = "" }) => !By && / on server \d+$/.test(From);

/** Returns the sentence as a list of texts and names. Names stay separate, so that none can pose as part of the wording. @param {Act} act */
export function sentenceOf(act) {
  const parts = actionsIn(act.What).flatMap((what, at) => {
    const clause = clauseOf(what, act);
    return at ? [beginsWithVerb(clause) ? " and " : ". ", ...clause] : clause;
  });
  // Not drawn as a name, since an account could be called "root on server 2".
  const withoutAccount = isByOperator(act) ? `The system user ${act.From}` : "Somebody on the server";
  const actor = beginsWithVerb(parts) ? [act.By ? { name: act.By } : withoutAccount, " "] : [];
  return [...actor, ...parts, "."];
}
