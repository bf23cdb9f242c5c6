// The server's error codes, roles and labels in words for people.

import { sentences, t } from "./i18n.js";
import { otherErrorText } from "./other-errors.js";

export const FIRST_ADMIN = t(
  "To create the first administrator, open the setup link in the server's log. " +
  "Or run this on a server (inside its container, if it has one): {command}",
  { command: /* untranslated */ "raft-chat user add NAME --admin" },
);

const ERRORS = {
  no_leader: t("The servers are reconnecting, or too few of them are up."),
  not_committed: t("Another server took over before this was saved."),
  outcome_unknown: t("The servers have not confirmed this yet."),
  overloaded: t("The servers are busy."),
  not_ready: t("This server is not ready yet."),
  not_applied: t("This server is still catching up."),
  shutting_down: t("This server is shutting down."),
  disk_full: t("The servers have no space left for messages."),
  upgrade_pending: t("This will work once all servers are upgraded."),
  loopback_only: sentences(t("This chat is not set up yet."), FIRST_ADMIN),
  login_required: t("You need to log in to do this."),
  api_token: t("The server where you logged in is unavailable. To do this here, log out and log in again."),
  token_invalid: t("Your login has ended."),
  login_failed: t("The name or the password is wrong."),
  login_failed_own: t("This is not your current password."), // the page's own code, where the name is certain
  code_required: t("Enter the code from your authenticator app, or a recovery code."),
  factor_required: t("Your team requires two-step login."),
  own_factor_first: t("Set up two-step login for your own account first."),
  team_not_closed: t("External people need a closed team. Close it first, under Team settings › Team."),
  access_ended: t("Their access has ended. Choose a later last day first, under “Rooms and last day”."),
  too_many_logins: t("Too many wrong passwords. Try again later."),
  too_many_registrations: t("Too many accounts were created from your network. Try again later."),
  password_too_long: t("This password is too long."),
  user_too_long: t("This name is too long."),
  name_registered: t("This name, or one that looks like it, belongs to an account. Log in, or choose another name."),
  user_not_yours: t("This was written under a different name than your account's."),
  registration_closed: t("Need an account? Ask an administrator."),
  sign_on_unavailable: t("Your login provider is not responding properly. Try again later, or tell an administrator."),
  admin_only: t("Only administrators can do this."),
  account_disabled: t("This account is disabled. An administrator can enable it."),
  recipient_disabled: t("This person’s account is deactivated, so they get no direct messages."),
  account_not_found: t("There is no account with this name."),
  last_admin: t("There has to be an administrator. Make someone else an administrator first."),
  origin_forbidden:
    t("The server does not accept this address. Its proxy must keep the Host header, or {flag} must name it.", { flag: "--allow-origins" }),
  not_author: t("You can only change messages that you posted with your account."),
  auth_open: t("This is unavailable, because anyone can use any name in this chat."),
  last_owner: t("A room has to have an owner. Make someone else an owner first."),
  owner_only: t("Only owners of this room can do this."),
  room_in_use: t("This public room is in use, so only an administrator can make it private."),
  room_not_empty: t("Private messages stay private: only an empty room can be made public."),
  room_not_found: t("This room does not exist, or you do not have access to it."),
  room_is_person: t("This name means a person. Write a direct message, or choose another name for the room."),
  room_private: t("This is a private room, and you are not in it."),
  room_in_trash: t("This room was deleted. An administrator can restore it, or free its name, under Team settings › Rooms."),
  file_not_found: t("This file was removed."),
  file_gone: t("This file is lost: no server has it."),
  file_unknown: t("The upload has expired. Try again to repeat it."),
  file_not_stored: t("Too few servers could store the file."),
  too_many_rooms: t("This chat has reached its limit of rooms. An administrator can delete some."),
  room_foreign: t("You can write only in the rooms to which you were added."), // the page's own code
  room_archived: t("This room is archived. You can read and search it, but not write in it."),
  announcements_only: t("This room is for announcements. You can reply to them, but not post new messages."),
  topic_too_long: t("This topic is too long."),
  message_not_found: t("This message no longer exists."),
  message_too_long: t("The message is longer than 32,768 bytes."),
  emoji_invalid: t("This emoji was removed, or cannot be a reaction."),
  too_many_reactions: t("This message has reached its limit of reactions."),
  too_many_pins: t("This room has reached its limit of pinned messages. Unpin one first."),
  conversation_full: t("This chat has reached its limit of reactions and replies, until older messages expire."),
  last_voter: t("This is the only voting server. The chat cannot work without it."),
  would_lose_quorum: t("Too few voting servers would be up after this change."),
  change_in_progress: t("Another change to the servers is still in progress."),
};

export const errorText = (problem) => ERRORS[problem.code] ?? otherErrorText(problem);

// Why an entry of the outbox has failed. The message that is not found is not the entry, but the one that it answers.
export const notSentText = (problem) =>
  problem?.code === "message_not_found" ? t("Not sent: this thread no longer exists.") : sentences(t("Not sent."), problem && errorText(problem));

// Why a login is over. `node` is the current node's host, if the page came from another.
export function endedText(problem, node) {
  if (problem.code === "login_required" && node) return t("You are now connected to {server}, and need to log in there.", { server: node });
  return t("Your login has ended: it expired, or was ended elsewhere.");
}

export const roleText = (role) => ({ admin: t("Administrator"), external: /* Translators: The role of a person from outside the team. */ t("External") })[role] ?? t("Member");

// The order matters: each browser and system also claims to be some of the later ones.
const BROWSERS = { Edge: /Edg/, Opera: /OPR/, Firefox: /Firefox|FxiOS/, Chrome: /Chrome|CriOS/, Safari: /Safari/ };
const SYSTEMS = { Android: /Android/, iOS: /iPhone|iPad/, Windows: /Windows/, macOS: /Macintosh/, Linux: /Linux/ };

// "Firefox on Linux" for a browser's User-Agent. Any other text stays as it is.
export function deviceText(agent) {
  const found = [BROWSERS, SYSTEMS].map((table) => Object.keys(table).find((name) => table[name].test(agent)));
  // Translators: "Firefox on Linux"
  return found.every(Boolean) ? t("{browser} on {system}", { browser: found[0], system: found[1] }) : agent;
}
