// The server's error codes, roles and labels in words for people.

export const FIRST_ADMIN =
  "To create the first administrator, open the setup link in the server's log. " +
  "Or run this on a server (inside its container, if it has one): " +
  "raft-chat user add NAME --admin";

const ERRORS = {
  no_leader: "The servers are reconnecting, or too few of them are up.",
  not_committed: "Another server took over before this was saved.",
  outcome_unknown: "The servers have not confirmed this yet.",
  overloaded: "The servers are busy.",
  not_ready: "This server is not ready yet.",
  not_applied: "This server is still catching up.",
  shutting_down: "This server is shutting down.",
  disk_full: "The servers have no space left for messages.",
  upgrade_pending: "This will work once all servers are upgraded.",
  loopback_only: `Until there is an administrator, this works only on the server's own machine. ${FIRST_ADMIN}`,
  login_required: "This needs a login.",
  api_token: "The server where you logged in is unavailable. To do this here, log out and log in again.",
  token_invalid: "Your login has ended.",
  login_failed: "The name or the password is wrong.",
  login_failed_own: "This is not your current password.", // the page's own code, where the name is certain
  code_required: "Enter the code from your authenticator app, or a recovery code.",
  factor_required: "Your team requires two-step login.",
  own_factor_first: "Set up two-step login for your own account first.",
  team_not_closed: "External people need a closed team. Close it first, under Team settings › Team.",
  access_ended: "Their access has ended. Choose a later last day first, under “Rooms and last day”.",
  too_many_logins: "Too many wrong passwords. Try again later.",
  too_many_registrations: "Too many accounts were created from your network. Try again later.",
  password_too_long: "This password is too long.",
  user_too_long: "This name is too long.",
  name_registered: "This name, or one that looks like it, belongs to an account. Log in, or choose another name.",
  user_not_yours: "This was written under a different name than your account's.",
  registration_closed: "Need an account? Ask an administrator.",
  sign_on_unavailable: "Your login provider does not answer properly. Try again later, or tell an administrator.",
  admin_only: "Only administrators can do this.",
  account_disabled: "This account is disabled. An administrator can enable it.",
  recipient_disabled: "This person’s account is deactivated, so they get no direct messages.",
  account_not_found: "There is no account with this name.",
  last_admin: "There has to be an administrator. Make someone else an administrator first.",
  origin_forbidden:
    "The server does not accept this address. Its proxy must keep the Host header, or --allow-origins must name it.",
  not_author: "You can only change messages that you posted with your account.",
  auth_open: "This is unavailable, because anyone can use any name in this chat.",
  last_owner: "A room has to have an owner. Make someone else an owner first.",
  owner_only: "Only owners of this room can do this.",
  room_in_use: "This public room is in use, so only an administrator can make it private.",
  room_not_empty: "Private messages stay private: only an empty room can be made public.",
  room_not_found: "This room does not exist, or you do not have access to it.",
  room_private: "This is a private room, and you are not in it.",
  room_in_trash: "This room was deleted. An administrator can restore it, or free its name, under Team settings › Deleted rooms.",
  file_not_found: "This file was removed.",
  file_gone: "This file is lost: no server has it.",
  file_unknown: "The upload has expired. Trying again repeats it.",
  file_not_stored: "Too few servers could store the file.",
  too_many_rooms: "This chat has reached its limit of rooms. An administrator can delete some.",
  room_foreign: "You can write only in the rooms to which you were added.", // the page's own code
  room_archived: "This room is archived. You can read and search it, but not write in it.",
  announcements_only: "This room is for announcements. You can reply to them, but not begin a message.",
  topic_too_long: "This topic is too long.",
  message_not_found: "This message no longer exists.",
  too_many_changes: "This chat has reached its limit of edited and deleted messages, until older ones expire.",
  too_many_edits: "This message has reached its limit of edits. You can still delete it.",
  too_many_own_changes: "You have reached your limit of edited and deleted messages, until older ones expire.",
  message_too_long: "The message is longer than 32,768 bytes.",
  emoji_invalid: "This emoji was removed, or cannot be a reaction.",
  too_many_reactions: "This message has reached its limit of reactions.",
  too_many_pins: "This room has reached its limit of pinned messages. Unpin one first.",
  conversation_full: "This chat has reached its limit of reactions and replies, until older messages expire.",
  last_voter: "This is the only voting server. The chat cannot work without it.",
  would_lose_quorum: "Too few voting servers would be up after this change.",
  change_in_progress: "Another change to the servers is still in progress.",
};

export const errorText = (problem) => ERRORS[problem.code] ?? problem.detail ?? problem.message;

// Why a login is over. `node` is the current node's host, if the page came from another.
export function endedText(problem, node) {
  if (problem.code === "login_required" && node) return `You are now connected to ${node}, and need to log in there.`;
  return "Your login has ended: it expired, or was ended elsewhere.";
}

export const roleText = (role) => ({ admin: "Administrator", external: "External" })[role] ?? "Member";

// The order matters: each browser and system also claims to be some of the later ones.
const BROWSERS = { Edge: /Edg/, Opera: /OPR/, Firefox: /Firefox|FxiOS/, Chrome: /Chrome|CriOS/, Safari: /Safari/ };
const SYSTEMS = { Android: /Android/, iOS: /iPhone|iPad/, Windows: /Windows/, macOS: /Macintosh/, Linux: /Linux/ };

// "Firefox on Linux" for a browser's User-Agent. Any other text stays as it is.
export function deviceText(agent) {
  const found = [BROWSERS, SYSTEMS].map((table) => Object.keys(table).find((name) => table[name].test(agent)));
  return found.every(Boolean) ? found.join(" on ") : agent;
}
