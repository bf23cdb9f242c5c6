// Words a record of the audit log as sentences. Does not know the document.

import { t, tx } from "../text/i18n.js";
import { ROOM_SWITCHES, TEAM_SWITCHES } from "../text/switches.js";
import { accessEndText } from "../ui/external.js";

/** @typedef {Pick<import("../protocol.js").Act, "By" | "What" | "Of" | "Values"> & { From?: string }} Act */
/** @typedef {string | { name: string }} Part */

/** Returns the first sentence for which the record has every name, or none. @param {...unknown[]} choices */
const firstComplete = (...choices) =>
  /** @type {Part[][]} */ (choices).find((parts) => parts.length && parts.every((part) => typeof part === "string" || part.name)) ?? [];

/**
 * The wording of each action, keyed by a pattern for the record's `What`.
 *
 * A route records its action beforehand (`Manager.audit`), and the action can still be refused. Such a wording says
 * "asked to". Only the records that the state writes together with their change are worded as done.
 *
 * @type {Record<string, (names: ReturnType<typeof namesIn>) => unknown[]>}
 */
const WORDINGS = {
  // Translators: In all sentences of the audit log, {actor} is an account's name, "Somebody on the server" or "The system user …". Keep it the subject. Its gender is unknown.
  "register admin": ({ actor, of }) => tx("{actor} created the account {user} as an administrator.", { actor, user: of }),
  "register member": ({ actor, of }) => tx("{actor} created the account {user} as a member.", { actor, user: of }),
  "register external": ({ actor, of }) => tx("{actor} created the account {user} as an external person.", { actor, user: of }),
  "register bot": ({ actor, of }) => tx("{actor} created the account {user} as a bot.", { actor, user: of }),
  "register by invite (\\d+)": ({ of, matched, by }) => firstComplete(
    tx("{user} joined with invite {number} from {creator}.", { user: of, number: matched, creator: by }),
    tx("{user} joined with invite {number}.", { user: of, number: matched }),
  ),
  "role admin": ({ actor, of }) => tx("{actor} made {user} an administrator.", { actor, user: of }),
  "role member": ({ actor, of }) => tx("{actor} made {user} a member.", { actor, user: of }),
  "role external": ({ actor, of }) => tx("{actor} made {user} an external person.", { actor, user: of }),
  "role external until (\\S+)": ({ actor, of, time }) => tx("{actor} made {user} an external person until {time}.", { actor, user: of, time }),
  "role admin by sign-on": ({ actor }) => tx("{actor} became an administrator through single sign-on.", { actor }),
  "role member by sign-on": ({ actor }) => tx("{actor} became a member through single sign-on.", { actor }),
  password: ({ actor, of }) => tx("{actor} set a new password for {user}.", { actor, user: of }),
  "rename account": ({ actor, of }) => tx("{actor} renamed the account {user}.", { actor, user: of }),
  disable: ({ actor, of }) => tx("{actor} disabled the account {user}.", { actor, user: of }),
  "disable at end of access": ({ of }) => tx("The account {user} was disabled, because its access ended.", { user: of }),
  "disable by sign-on": ({ of }) => tx("The account {user} was disabled, because single sign-on no longer admits this person.", { user: of }),
  "enable by sign-on": ({ of }) => tx("The account {user} was enabled again through single sign-on.", { user: of }),
  enable: ({ actor, of }) => tx("{actor} enabled the account {user}.", { actor, user: of }),
  delete: ({ actor, of }) => tx("{actor} deleted the account {user}.", { actor, user: of }),
  // Translators: In the audit log, "asked to" means that the actor sent the server a request, which may have been refused.
  "delete messages": ({ actor, of }) => tx("{actor} asked to delete all messages of {user}.", { actor, user: of }),
  session: ({ actor, of }) => tx("{actor} created an API token for {user}.", { actor, user: of }),
  revoke: ({ actor, of }) => tx("{actor} ended logins or tokens of {user}.", { actor, user: of }),
  "end token (.+)": ({ matched }) => tx("These API tokens were ended: {tokens}.", { tokens: matched }),
  "confirm grant (\\S+)": ({ actor, matched }) => tx("{actor} confirmed {grant}, which was suspended.", { actor, grant: matched }),
  "change profile": ({ actor, of }) => tx("{actor} asked to change the profile of {user}.", { actor, user: of }),
  "remove avatar": ({ actor, of }) => tx("{actor} asked to remove the picture of {user}.", { actor, user: of }),
  "create reset link": ({ actor, of }) => tx("{actor} created a reset link for {user}.", { actor, user: of }),
  "revoke reset link": ({ actor, of }) => tx("{actor} revoked the reset link of {user}.", { actor, user: of }),
  "mail reset link": ({ actor, of }) => tx("{actor} had a reset link mailed to {user}.", { actor, user: of }),
  // The record names the account, but anybody can type that name into the form.
  "get reset link by mail": ({ of }) => tx("Somebody asked for a reset link by mail for the account {user}.", { user: of }),
  "log in by reset link": ({ of, by }) => firstComplete(
    by.name === of.name ? [] : tx("{user} logged in with a reset link from {creator}.", { user: of, creator: by }),
    tx("{user} logged in with a reset link.", { user: of }),
  ),
  "confirm mail address": ({ actor }) => tx("{actor} confirmed an e-mail address.", { actor }),
  "remove mail address": ({ actor, of }) => tx("{actor} removed the e-mail address of {user}.", { actor, user: of }),
  "link sign-on": ({ actor, of }) => tx("{actor} connected single sign-on to the account {user}.", { actor, user: of }),
  "unlink sign-on": ({ actor, of }) => tx("{actor} disconnected single sign-on from the account {user}.", { actor, user: of }),
  "move sign-on from (.+)": ({ actor, matched, of }) => tx("{actor} moved their single sign-on from the account {oldUser} to {user}.", { actor, oldUser: matched, user: of }),
  "add TOTP": ({ actor }) => tx("{actor} set up an authenticator app.", { actor }),
  "remove TOTP": ({ actor }) => tx("{actor} removed their authenticator app.", { actor }),
  "add passkey": ({ actor }) => tx("{actor} added a passkey.", { actor }),
  "remove passkey": ({ actor }) => tx("{actor} removed a passkey.", { actor }),
  "replace recovery codes": ({ actor }) => tx("{actor} replaced their recovery codes.", { actor }),
  "use recovery code": ({ actor }) => tx("{actor} used a recovery code.", { actor }),
  "remove second factors": ({ actor, of }) => tx("{actor} removed the second factors of {user}.", { actor, user: of }),
  "download own data": ({ actor }) => tx("{actor} asked to download their own data.", { actor }),
  "guess codes": ({ of }) => tx("Somebody entered many wrong codes for the account {user}.", { user: of }),
  "require second factor of nobody": ({ actor }) => tx("{actor} made two-step login optional.", { actor }),
  "require second factor of administrators": ({ actor }) => tx("{actor} required two-step login for administrators.", { actor }),
  "require second factor of everybody": ({ actor }) => tx("{actor} required two-step login for everyone.", { actor }),

  "make private": ({ actor, of }) => tx("{actor} made the room {room} private.", { actor, room: of }),
  "open to all": ({ actor, of }) => tx("{actor} made the room {room} public.", { actor, room: of }),
  "room member": ({ actor, user, room, of }) => firstComplete(
    tx("{actor} made {user} a member of the room {room}.", { actor, user, room }),
    tx("{actor} made somebody a member of a room: {roomAndUser}.", { actor, roomAndUser: of }),
  ),
  "room owner": ({ actor, user, room, of }) => firstComplete(
    tx("{actor} made {user} an owner of the room {room}.", { actor, user, room }),
    tx("{actor} made somebody an owner of a room: {roomAndUser}.", { actor, roomAndUser: of }),
  ),
  "remove from room": ({ actor, user, room, of }) => firstComplete(
    tx("{actor} removed {user} from the room {room}.", { actor, user, room }),
    tx("{actor} removed somebody from a room: {roomAndUser}.", { actor, roomAndUser: of }),
  ),
  "add external to room": ({ actor, user, room, of }) => firstComplete(
    tx("{actor} added the external person {user} to the room {room}.", { actor, user, room }),
    tx("{actor} added an external person to a room: {roomAndUser}.", { actor, roomAndUser: of }),
  ),
  "add people to room": ({ actor, of }) => tx("{actor} added people to the room {room}.", { actor, room: of }),
  "set title": ({ actor, of }) => tx("{actor} asked to change the title of the room {room}.", { actor, room: of }),
  "free title": ({ actor, of }) => tx("{actor} asked to free a former title of the room {room}.", { actor, room: of }),
  "merge room": ({ actor, of }) => tx("{actor} merged the room {room} into another.", { actor, room: of }),
  "archive room": ({ actor, of }) => tx("{actor} asked to archive the room {room}.", { actor, room: of }),
  "unarchive room": ({ actor, of }) => tx("{actor} asked to unarchive the room {room}.", { actor, room: of }),
  "move room to trash": ({ actor, of }) => tx("{actor} asked to delete the room {room}.", { actor, room: of }),
  "restore room": ({ actor, of }) => tx("{actor} asked to restore the room {room}.", { actor, room: of }),
  "remove room": ({ actor, of }) => tx("{actor} asked to delete the room {room} permanently.", { actor, room: of }),
  "remove room at end of its time in trash": ({ of }) => tx("The deleted room {room} was removed permanently, because nobody restored it.", { room: of }),
  "remove room from trash by retention": ({ of }) => tx("The deleted room {room} was removed permanently by a retention limit.", { room: of }),
  "edit note": ({ actor, of }) => tx("{actor} asked to change the note of the room {room}.", { actor, room: of }),
  "set topic": ({ actor, of }) => tx("{actor} asked to change the topic of the room {room}.", { actor, room: of }),
  "pin message": ({ actor, last, start }) => tx("{actor} asked to pin message {number} in the room {room}.", { actor, number: last, room: start }),
  "unpin message": ({ actor, last, start }) => tx("{actor} asked to unpin message {number} in the room {room}.", { actor, number: last, room: start }),
  "close poll": ({ actor, last, start }) => tx("{actor} asked to close poll {number} in the room {room}.", { actor, number: last, room: start }),
  "reopen poll": ({ actor, last, start }) => tx("{actor} asked to reopen poll {number} in the room {room}.", { actor, number: last, room: start }),
  "delete message": ({ actor, last, start }) => tx("{actor} asked to delete message {number} in the room {room}.", { actor, number: last, room: start }),
  "move message": ({ actor, last, start }) => tx("{actor} asked to move message {number} of the room {room}.", { actor, number: last, room: start }),
  "set retention": ({ actor, of }) => firstComplete(
    tx("{actor} asked to set retention limits for the room {room}.", { actor, room: of }),
    tx("{actor} asked to set retention limits for all rooms.", { actor }),
  ),
  "remove retention": ({ actor, of }) => firstComplete(
    tx("{actor} asked to remove the retention limits of the room {room}.", { actor, room: of }),
    tx("{actor} asked to reset the retention limits for all rooms.", { actor }),
  ),

  "set audit limit": ({ actor }) => tx("{actor} limited how long the audit log keeps records.", { actor }),
  "remove audit limit": ({ actor }) => tx("{actor} removed the audit log's limit.", { actor }),

  "create hook": ({ actor, of }) => tx("{actor} asked to create a webhook in the room {room}.", { actor, room: of }),
  "remove hook": ({ actor, last, start }) => tx("{actor} asked to remove webhook {number} from the room {room}.", { actor, number: last, room: start }),
  "change hook": ({ actor, last, start }) => tx("{actor} asked to change whom webhook {number} of the room {room} rings.", { actor, number: last, room: start }),
  "retry hook": ({ actor, last, start }) => tx("{actor} asked to retry webhook {number} of the room {room}.", { actor, number: last, room: start }),
  "take over hook": ({ actor, last, start }) => tx("{actor} asked to take over webhook {number} of the room {room}.", { actor, number: last, room: start }),
  "turn outgoing hooks on": ({ actor }) => tx("{actor} asked to turn outgoing webhooks on.", { actor }),
  "turn outgoing hooks off": ({ actor }) => tx("{actor} asked to turn outgoing webhooks off.", { actor }),
  "allow hook receivers": ({ actor, of }) => firstComplete(
    tx("{actor} asked to change which addresses webhooks may call: {changes}.", { actor, changes: of }),
    tx("{actor} asked to set which addresses webhooks may call.", { actor }),
  ),
  "create bot": ({ actor, of }) => tx("{actor} created the bot {bot}.", { actor, bot: of }),
  "set commands": ({ actor, of }) => tx("{actor} changed the commands of the bot {bot}.", { actor, bot: of }),
  "set options": ({ actor, of }) => tx("{actor} changed the options of the bot {bot}.", { actor, bot: of }),
  "set request URLs": ({ actor, of }) => tx("{actor} changed the request URLs of the bot {bot}.", { actor, bot: of }),
  "allow e-mail addresses": ({ actor, of }) => tx("{actor} let the bot {bot} read e-mail addresses.", { actor, bot: of }),
  "new tokens": ({ actor, of }) => tx("{actor} replaced the tokens of the bot {bot}.", { actor, bot: of }),

  "name(?: team)?": ({ actor, of }) => tx("{actor} named the team {team}.", { actor, team: of }),
  // Translators: From then on, only people with an account get in.
  "close team": ({ actor }) => tx("{actor} closed the team to guests.", { actor }),
  "open team": ({ actor }) => tx("{actor} opened the team to guests.", { actor }),
  "create invite": ({ actor, of }) => tx("{actor} created invite {number}.", { actor, number: of }),
  "create external invite": ({ actor, of }) => tx("{actor} invited external people with invite {number}.", { actor, number: of }),
  "revoke invite": ({ actor, of }) => tx("{actor} revoked invite {number}.", { actor, number: of }),
  "member rooms on": ({ actor }) => tx("{actor} let members retitle and archive their public rooms.", { actor }),
  "member rooms off": ({ actor }) => tx("{actor} stopped members from retitling and archiving their public rooms.", { actor }),
  "member invites on": ({ actor }) => tx("{actor} let members invite people.", { actor }),
  "member invites off": ({ actor }) => tx("{actor} stopped members from inviting people.", { actor }),
  "member emoji on": ({ actor }) => tx("{actor} let members add emoji.", { actor }),
  "member emoji off": ({ actor }) => tx("{actor} stopped members from adding emoji.", { actor }),
  "set title as creator": ({ actor, of }) => tx("{actor} changed the title of their room {room}.", { actor, room: of }),
  "archive room as creator": ({ actor, of }) => tx("{actor} archived their room {room}.", { actor, room: of }),
  "unarchive room as creator": ({ actor, of }) => tx("{actor} unarchived their room {room}.", { actor, room: of }),
  "set own emoji": ({ actor, of }) => tx("{actor} set the emoji {emoji}.", { actor, emoji: of }),
  "remove own emoji": ({ actor, of }) => tx("{actor} removed their emoji {emoji}.", { actor, emoji: of }),
  "set logo": ({ actor }) => tx("{actor} asked to change the team's logo.", { actor }),
  "remove logo": ({ actor }) => tx("{actor} asked to remove the team's logo.", { actor }),
  "set emoji": ({ actor, of }) => tx("{actor} asked to set the emoji {emoji}.", { actor, emoji: of }),
  "remove emoji": ({ actor, of }) => tx("{actor} asked to remove the emoji {emoji}.", { actor, emoji: of }),
  "hand over": ({ actor, of }) => tx("{actor} handed over what {user} looked after.", { actor, user: of }),
  "set group": ({ actor, of }) => tx("{actor} asked to set the members of the group {group}.", { actor, group: of }),
  "remove group": ({ actor, of }) => tx("{actor} asked to remove the group {group}.", { actor, group: of }),
  dismiss: ({ actor, of }) => tx("{actor} asked to dismiss the warning {code} in the cluster’s health.", { actor, code: of }),
  "set calls": ({ actor, of }) => firstComplete(
    tx("{actor} asked to set the service for calls to {url}.", { actor, url: of }),
    tx("{actor} asked to use no meeting service for calls.", { actor }),
  ),
  "set built-in calls": ({ actor }) => tx("{actor} asked to change the settings of calls in the chat.", { actor }),
  "claim bucket": ({ actor }) => tx("{actor} asked to let this cluster write to the bucket for files.", { actor }),
  "move out of bucket": ({ actor }) => tx("{actor} asked to move all files from the bucket back to the servers.", { actor }),
  "set default rooms": ({ actor }) => tx("{actor} chose the rooms in which new people start.", { actor }),
  "remove default rooms": ({ actor }) => tx("{actor} let new people start in all public rooms.", { actor }),
  "turn oauth on": ({ actor }) => tx("{actor} asked to turn OAuth for assistants on.", { actor }),
  "turn oauth off": ({ actor }) => tx("{actor} asked to turn OAuth for assistants off.", { actor }),
  "turn link previews on": ({ actor }) => tx("{actor} asked to turn link previews on.", { actor }),
  "turn link previews off": ({ actor }) => tx("{actor} asked to turn link previews off.", { actor }),
  "allow link previews": ({ actor }) => tx("{actor} asked to change which private addresses get link previews.", { actor }),
  "turn pushes on": ({ actor }) => tx("{actor} asked to turn push notifications on.", { actor }),
  "turn pushes off": ({ actor }) => tx("{actor} asked to turn push notifications off.", { actor }),
  "allow push services": ({ actor, of }) => firstComplete(
    tx("{actor} asked to change the allowed push services: {changes}.", { actor, changes: of }),
    tx("{actor} asked to set the allowed push services.", { actor }),
  ),
  "set mail": ({ actor, of }) => tx("{actor} changed the settings of mail, with the server {url}.", { actor, url: of }),
  "remove mail server": ({ actor }) => tx("{actor} removed the mail server.", { actor }),
  "set push contact": ({ actor }) => tx("{actor} asked to change the contact address for push services.", { actor }),

  "drop domain": ({ actor, of }) => tx("{actor} asked to drop the former domain {domain}.", { actor, domain: of }),
  "create join token": ({ actor }) => tx("{actor} asked to create a join command for a new server.", { actor }),
  "admit member": ({ actor, start, last }) => tx("{actor} let server {number} join at {url}.", { actor, number: start, url: last }),
  "recover cluster": ({ of }) => tx("The chat was recovered on server {number}, without its other servers.", { number: of }),
  "confirm clocks": ({ actor }) => tx("{actor} asked to set the chat’s time back.", { actor }),
  "set time back": () => tx("The chat’s time was set back, because a clock had been ahead.", {}),
  "add member": ({ actor, start, last }) => tx("{actor} asked to add server {number} at {url}.", { actor, number: start, url: last }),
  "remove member": ({ actor, of }) => tx("{actor} asked to remove server {number}.", { actor, number: of }),
  "restart member": ({ actor, of }) => tx("{actor} asked to restart server {number}.", { actor, number: of }),
  "retry upgrade": ({ actor }) => tx("{actor} asked to retry the versions that failed to start.", { actor }),
  // Translators: Servers vote to elect their leader.
  "promote member": ({ actor, of }) => tx("{actor} asked to let server {number} vote.", { actor, number: of }),
  "demote member": ({ actor, of }) => tx("{actor} asked to stop server {number} from voting.", { actor, number: of }),
  "transfer(?: member)?": ({ actor, of }) => firstComplete(
    tx("{actor} asked to make server {number} the leader.", { actor, number: of }),
    tx("{actor} asked to make another server the leader.", { actor }),
  ),
  "order certificates": ({ actor }) => tx("{actor} asked to order new certificates.", { actor }),
  "replace certificates": ({ actor }) => tx("{actor} asked to replace all certificates.", { actor }),
  "revoke certificates": ({ actor }) => tx("{actor} asked to replace all certificates, and to revoke the old ones.", { actor }),
};

/** @typedef {import("../text/switches.js").Sentence} Sentence */

/** The patterns of a switch's actions, as chat/settings/setting.py names them, with their wordings. @param {import("../text/switches.js").Switch} entry @param {boolean} isOfRoom */
function switchWordings({ name, label, audit }, isOfRoom) {
  const [words, setting] = [name.replace(/(?<=[a-z])(?=[A-Z])/g, " ").toLowerCase(), { name: label }];
  /** @type {Sentence} */
  const general = ({ actor, of }) => (isOfRoom
    ? tx("{actor} asked to change the setting “{setting}” of the room {room}.", { actor, setting, room: of })
    : tx("{actor} changed the team’s setting “{setting}”.", { actor, setting }));
  /* untranslated */
  return /** @type {[string, Sentence][]} */ ([
    [`${words} on`, audit?.on ?? general], [`${words} off`, audit?.off ?? general], [`(?:set ${words}|${words} (?:on|off) as creator)`, general],
  ]);
}

const PATTERNS = [
  ...Object.entries(WORDINGS),
  ...ROOM_SWITCHES.flatMap((entry) => switchWordings(entry, true)),
  ...TEAM_SWITCHES.flatMap((entry) => switchWordings(entry, false)),
].map(([what, wording]) => ({ pattern: new RegExp(`^${what}$`), wording }));

/** The `From` of a command that ran on a server without a token, such as "root on server 2". */
const OPERATOR = /^(.*) on server (\d+)$/;

/** Says where a request came from. @param {string} address */
export function originText(address) {
  const [, user, number] = OPERATOR.exec(address) ?? [];
  return number
    ? /* Translators: Where a request came from. The user is one of the operating system. */ t("from {user} on server {number}", { user, number })
    : /* Translators: The IP address that a request came from. */ t("from {address}", { address });
}

/** Who acted. Only an account is drawn as a name, since one could be called "root on server 2". @param {Act} act */
function actorOf({ By, From = "" }) {
  if (By) return { name: By };
  const [, user, number] = OPERATOR.exec(From) ?? [];
  return number
    ? /* Translators: The {actor} of a sentence in the audit log. */ t("The system user {user} on server {number}", { user, number })
    : /* Translators: The {actor} of a sentence in the audit log. */ t("Somebody on the server");
}

/** The values of a wording's placeholders. @param {Act} act @param {string} matched The group of the wording's pattern. */
function namesIn(act, matched) {
  const { By, Of, Values } = act;
  const words = Of.split(" ");
  // Older records have no values, and names may have spaces.
  const [room, user] = words.length === 2 ? words : [Values?.RoomName, Values?.User];
  const named = (/** @type {unknown} */ name) => ({ name: String(name ?? "") });
  return {
    actor: actorOf(act), by: named(By), of: named(Of), room: named(room), user: named(user), matched: named(matched),
    start: named(words.slice(0, -1).join(" ")), last: named(words.at(-1)),
    time: named(Date.parse(matched) ? accessEndText(matched) : matched),
  };
}

/** Words one of the record's actions. @param {string} what @param {Act} act */
function actionSentence(what, act) {
  const key = what.startsWith("turn ") ? `${what} ${act.Of}` : what; // `Of` is "on" or "off".
  const { pattern, wording } = PATTERNS.find((each) => each.pattern.test(key)) ?? {};
  const names = namesIn(act, pattern?.exec(key)?.[1] ?? "");
  const [{ actor, of }, action] = [names, { name: what }];
  return firstComplete(
    wording?.(names) ?? [],
    tx("{actor} asked for the action “{action}” on {target}.", { actor, action, target: of }),
    tx("{actor} asked for the action “{action}”.", { actor, action }),
    tx("{actor} asked for an unknown action on {target}.", { actor, target: of }),
    tx("{actor} asked for an unknown action.", { actor }),
  );
}

/** Splits a record's `What` into its actions. Two kinds contain names, in which "and" or a comma separates nothing. @param {string} all */
function actionsIn(all) {
  const split = (/** @type {string} */ what) => what.split(/^(?:move sign-on|end token) /.test(what) ? / and (?=role \w+ by sign-on$)/ : / and |, /);
  return all.split(/ and (?=end token )/).flatMap(split);
}

/** Returns a sentence for each action, as one list of texts and names. Names stay separate, so that none can pose as part of the wording. @param {Act} act */
export const sentenceOf = (act) => actionsIn(act.What).flatMap((what, at) => [at ? " " : "", ...actionSentence(what, act)]).filter(Boolean);
