// Translates the errors that an English page shows as the server, the client or the browser words them. Only pages in
// other languages load this. tests/unit/web/test_error_texts.py checks that no code is missing.

import { valuesText } from "./error-details.js";
import { isolated, sentences, t } from "./i18n.js";

/** Gives several codes one text. @param {string[]} codes @param {string} text */
const shared = (codes, text) => Object.fromEntries(codes.map((code) => [code, text]));

/** @type {Record<string, string>} Texts that replace the server's detail. */
const COMPLETE = {
  ...shared(["request_timeout", "incomplete_request"],
    t("The request did not reach the server in full. Check your connection, and try again.")),
  ...shared(["lists_busy", "search_busy", "uploads_busy", "passwords_busy", "too_many_sockets", "note_busy"],
    t("The server is busy. Try again in a moment.")),
  too_many_connections: t("There are too many connections from your network. Try again later."),
  raft_process_silent: t("The server did not answer in time."),
  ...shared(["internal_error", "unreadable"],
    t("Something went wrong on the server. An administrator can find the reason in its log.")),
  head_too_large: t("The request is too large. Clearing this site’s cookies may help."),
  key_reused: t("An earlier attempt already got through with different content. Nothing new was posted."),

  note_conflict: t("Somebody has just changed this line. Check it, and try again."),

  code_used: t("This code was already used. Wait for the next one."),
  too_many_codes: t("Too many wrong codes. Wait, or use a recovery code or a passkey."),
  password_changed: t("The password has changed in the meantime. Log in with the new one."),
  proof_required: t("To add a way to log in, enter your password or log in again."),
  own_factors: t("Change your own two-step login under Settings › Two-step login."),
  no_password: t("This account has no password. Its login provider handles two-step login."),
  no_factor: t("This account does not use two-step login."),
  last_factor: t("Your team requires two-step login. Add another method before you remove this one."),
  totp_not_begun: t("The setup of this authenticator app has expired. Start again."),
  passkeys_unavailable: t("Passkeys need HTTPS and a host name. An IP address does not work."),
  passkey_suspended: t("Your password was reset. Log in with the new password first, and then use this passkey."),
  passkey_exists: t("This passkey is already registered."),
  passkey_not_found: t("This passkey no longer exists."),
  session_not_found: t("This login or token has already ended."),
  sign_on_off: t("Single sign-on is not set up on this server."),
  sign_on_expired: t("This login took too long, is already finished, or was started in another browser."),
  ...shared(["sign_on_refused", "sign_on_invalid"],
    t("Single sign-on failed. An administrator can find the reason in the server’s log.")),
  sign_on_not_admitted: t("Your group or email domain has no access to this chat."),
  sign_on_other_person: t("You are logged in to your login provider as someone else."),
  sign_on_invite_required: t("This chat is only for invited people. Ask an administrator for an invite link, and sign on from there."),
  sign_on_suspended: t("Single sign-on is suspended for your account, because your password was reset. Log in with the new password and confirm the sign-on when you are asked. If you have no password, ask an administrator for a reset link."),
  sign_on_has_account: t("You seem to have an account in this chat already."),
  sign_on_external: t("External people cannot get a member’s account through single sign-on."),

  setup_invalid: t("This is not this chat’s setup link. Each server writes the link to its log when it starts."),
  setup_done: t("This setup link is no longer valid, because the chat has an administrator."),
  invite_invalid: t("This invite link is incomplete, or was revoked. Ask for a new one."),
  invite_expired: t("This invite link has expired. Ask for a new one."),
  invite_used_up: t("This invite link is used up. Ask for a new one."),
  invite_has_account: t("The invited address has an account already. If you cannot log in, ask an administrator."),
  invite_not_found: t("This invite no longer exists."),
  too_many_invites: t("The team has reached its limit of invites. Revoke one first."),
  reset_link_invalid: t("This link is incomplete, was already used, or was revoked. Ask for a new one."),
  reset_link_expired: t("This link has expired. Ask an administrator for a new one."),
  grant_not_found: t("This access has already ended."),
  not_for_externals: t("External people cannot create rooms or webhooks, or add people to public rooms."),
  not_external: t("Only external people can be removed from a public room. Others leave by themselves."),
  auth_required: t("The servers run with {flag}, so only invited people get in either way.", { flag: /* untranslated */ "--auth required" }),
  externals_exist: t("Before you open the team, deactivate its external people and revoke their invites."),
  email_invalid: t("This e-mail address is not valid."),
  mail_off: t("This chat sends no mail. An administrator can set that up, or turn it on."),
  mail_link_invalid: t("This link is incomplete, was already used or replaced, or belongs to another account."),
  mail_link_expired: t("This link has expired. Ask for a new one in your settings."),
  mail_queue_full: t("Too many mails are waiting. Try again when they are sent."),
  mail_secret_missing: t("This server does not have the mail server’s password yet. Try again in a moment."),
  too_many_mails: t("The daily limit of mails to this address, or from you or the team, is reached. Try again tomorrow."),
  too_many_resets: t("Too many reset links were requested from your network. Wait a minute."),
  password_missing: t("Enter the password."),
  address_missing: t("Other people cannot open this address. Enter the one that they use."),
  time_zone_unknown: t("The server does not know this time zone."),
  language_invalid: t("The server does not know this language."),
  device_not_found: t("This device no longer gets push notifications."),
  too_many_downloads: t("Too many downloads at the moment. Try again later."),
  transcript_empty: t("There are no messages in this period."),
  transcript_too_large: t("This period has too many messages for one download. Choose a shorter one."),
  too_many_tests: t("Wait a few seconds before the next test."),

  room_direct: t("Nobody can join or leave a direct conversation, and it stays private."),
  not_a_member: t("This person is not in the room."),
  name_is_title: t("This is a present or former title of a room. Choose another name."),
  title_taken: t("Another room has this name or title, or had it. Its owners can free a former title in that room’s settings."),
  title_in_use: t("This is the room’s present title. Give the room another one first."),
  account_busy: t("This account's messages are still being renamed or deleted. Try later."),
  too_many_names: t("This account was renamed too often. It can return to a former name."),
  too_many_titles: t("This room has too many former titles. Free one in its settings first."),
  merge_into_itself: t("A room cannot be merged into itself."),
  merge_from_outside: t("Only a member can merge a private room into another. Add yourself to it first."),
  merge_shows_more: t("More people would now read something private. Check the numbers, and confirm again."),
  room_lookalike: t("Another room has nearly this name or title. Check the spelling, or create the new room first."),
  ...shared(["room_slash", "user_slash"],
    t("A name cannot contain a slash.")),
  ...shared(["room_dot", "user_dot"],
    t("A name cannot be “.” or “..”.")),
  user_space: sentences(t("This name has a space where none is allowed."), t("Spaces can stand only between words, and one at a time.")),
  user_mixed_scripts: t("This name mixes letters from different alphabets."),
  emoji_name_invalid: sentences(t("This name is not allowed."), t("Use lowercase letters of one alphabet, digits, _, + and -.")),
  message_empty: t("The message is empty."),
  move_forbidden: t("Only its author, an owner of its room, or an administrator may move a message."),
  move_direct: t("Messages cannot be moved into or out of a direct conversation."),
  move_pointless: t("The message is already there."),
  move_unfinished: t("A running call, or an answer that is still being written, cannot be moved yet."),
  move_running: t("Messages are still being moved into or out of this thread. Try again in a moment."),
  move_takes_replies: t("Others have replied, so you can move this only to a room that they all can read and that you do not own. Ask an owner of this room, or an administrator."),
  move_shows_more: t("People who cannot read these messages now could read them afterwards."),
  move_waits: t("The move was accepted, and will continue as soon as possible."),
  thread_moved: t("This thread was moved to a room in which you may not write."),
  task_on_reply: t("A reply cannot be a task. Use the first message of its thread."),
  task_taken: t("Somebody else has taken this task."),
  assignee_unfit: t("This person is deactivated, or cannot read this room."),
  poll_closed: t("This poll is closed. Its votes cannot change."),
  confirm_not_editable: t("A message that asks for confirmation cannot be edited. Delete it, and post a new one."),
  not_asker: t("Only a message's writer, its room's owners and administrators see who is missing."),
  reminded_recently: t("They were reminded less than an hour ago."),
  reminded_too_often: t("You have reminded people too often in the last 24 hours. Try again later."),
  poll_not_editable: t("A poll cannot be edited. Delete it, and post a new one."),
  section_not_found: t("This section no longer exists. It may have been removed on another device."),
  section_exists: t("You already have a section with this name."),
  scheduled_not_found: t("This is no longer scheduled. It may have been sent or deleted."),
  scheduled_due: t("This is already being sent."),
  time_in_past: t("This time has passed. Choose a later one."),
  emoji_not_yours: t("Someone else added this emoji. Only administrators can change it."),
  file_unavailable: t("No server that has this file can be reached. Try again later."),
  picture_invalid: t("The picture must be a PNG, JPEG, GIF or WebP file."),
  link_previews_off: t("Link previews are off. An administrator can turn them on."),
  too_many_link_previews: t("Too many link previews were requested. Try again in a moment."),
  calls_off: t("An administrator has turned calls off."),
  call_full: t("This call is full: at most eight people can take part. You can join when somebody leaves."),
  moved: t("You have left this call, because you joined one in another tab or on another device."),
  call_not_editable: t("The line of a call cannot be edited."),
  call_secret_missing: t("A TURN server needs its secret."),
  call_login_invalid: t("Enter both the user name and the password, each of up to 256 ASCII characters."),
  call_secret_invalid: t("The secret must have 16 to 256 ASCII characters, without spaces."),

  hook_not_found: t("This webhook no longer exists."),
  bot_not_found: t("There is no bot with this name."),
  group_owner_only: t("Only owners of this group can do this."),
  owner_external: t("An external person cannot own a public room or a group."),
  successor_unfit: t("The successor must be another enabled person who is not external."),
  not_for_bots: t("A bot cannot have a password, a role, additional tokens or devices."),
  command_not_found: t("No bot in this room has this command."),
  command_taken: t("Another bot already has one of these slash commands."),
  bot_silent: t("The bot did not answer. It may or may not have done what you asked."),
  offer_ended: t("This has expired. Ask the bot again."),
  not_offered: t("The bot no longer offers this. Its message or form may have changed."),
  oauth_off: t("An administrator has to allow assistants to log in first."),

  member_not_found: t("This server is not in the cluster."),
  member_exists: t("This server is already in the cluster."),
  url_in_use: t("Another server in the cluster has this URL."),
  not_a_voter: t("Only a voting server can be the leader."),
  already_voter: t("This is already a voting server."),
  already_learner: t("This is already a non-voting server."),

  urgent_forbidden: t("You cannot send urgent messages."),
  urgent_for_nobody: t("Mention the people or the group that it should ring."),
  urgent_not_scheduled: t("An urgent message cannot be sent later."),
  urgent_not_yours: t("Only its writer sees who has seen an urgent message."),
  urgent_group_unknown: t("The team has no group of this name."),
  urgent_group_outside: t("Nobody in this group can read the room."),
};

/** @type {Record<string, string>} Texts that a sentence for the error's values follows, which names the cause or the limit. */
const SUMMARIES = {
  not_found: t("The server could not find this."),
  ...shared(["body_too_large", "offer_too_large"],
    t("This is too large to send.")),
  note_too_long: t("This note is too long."),
  note_control_character: t("The note contains a character that is not allowed."),
  invalid_search: t("This search is not valid."),
  code_wrong: t("This code was not accepted."),
  passwords_off: t("You cannot use a password here. Use single sign-on."),
  password_too_short: t("This password is too short."),
  sign_on_return_invalid: t("Single sign-on does not work at this address."),
  name_taken: t("This name, or one that looks like it, is already taken."),
  email_taken: t("This person has an account already."),
  section_invalid: t("This name is not allowed."),
  retention_out_of_range: t("This limit is too high or too low."),
  file_too_large: t("This file is too large."),
  push_not_allowed: t("Push notifications are off, or are not allowed for this browser."),
  address_not_allowed: t("An administrator has to allow this address first."),
  hook_off: t("This webhook is off, because the chat was restored from a backup."),
  bot_offline: t("The bot is not available here, and did not get this."),

  ...shared(["too_many_posts", "too_many_signals"],
    t("You are doing this too often. Try again in a moment.")),
  call_servers_invalid: t("This list of servers is not valid."),
  call_relay_missing: t("“Relay only” needs a TURN server and its secret."),
  ...shared(["too_many_accounts", "too_many_bots", "too_many_default_rooms", "too_many_emoji", "too_many_groups"],
    t("The team has reached its limit, so no more can be added.")),
  ...shared(["too_many_hooks", "too_many_private_rooms", "too_many_keywords", "rooms_too_many", "files_too_many"],
    t("The limit has been reached, so no more can be added.")),
  too_many_tokens: t("This account has too many tokens or logins. Revoke one first."),
  too_many_uploads: t("Too many uploaded files have not been posted yet."),
  too_many_own_invites: t("You have reached your limit of invites. Revoke one first."),
  ...shared(["too_many_sections", "too_many_passkeys", "too_many_own_emoji", "too_many_scheduled"],
    t("You have reached your limit. Remove one before you add another.")),
  urgent_for_too_many: t("This would ring too many people."),
  urgent_too_often: t("You have sent too many urgent messages in the last hour."),
  urgent_too_wide: t("Too many different people have been rung lately, by you or in this room."),
  too_many_reminders: t("This room has reached its limit of reminders. Stop one first."),
  join_by_certificate: t("These servers use their own certificates, so a join command cannot add one."),
};

/** @type {Record<string, string>} Summaries that the English detail follows if there are no values: it may quote another program. */
const BEFORE_DETAILS = {
  ...shared(["bad_request", "invalid_json", "invalid_path", "invalid_query", "invalid_key", "body_unknown_member", "method_not_allowed", "range_not_satisfiable"],
    t("The server could not understand the request.")),
  layout_too_large: t("This is too large to send."),
  passkey_invalid: t("This passkey was not accepted."),
  file_name_invalid: t("This name is not allowed."),
  ...shared(["time_invalid", "until_invalid", "paused_until_invalid"],
    t("This date or time is not valid, or is too far ahead.")),
  repeat_invalid: t("This cannot repeat in this way."),
  ...shared(["url_invalid", "call_url_invalid", "address_invalid", "target_invalid"],
    t("This URL is not valid.")),
  mail_not_sent: t("The mail server did not take the test mail."),
  no_link_preview: t("The server could not get a preview of this link."),
  bot_failed: t("The bot failed. It may or may not have done what you asked."),
  oauth_request_invalid: t("The assistant’s request for access is not valid."),

  member_not_replaceable: t("This server cannot be replaced."),
  files_not_copied: t("The other voting servers do not have all files yet."),
  not_caught_up: t("This server cannot vote yet."),
  change_refused: t("The cluster refused this change."),
  transfer_failed: t("The other server did not take over as the leader."),
};

/** @type {[RegExp, string][]} The summaries for other refused fields, whose codes are a field's name and its fault. */
const FAULTS = [
  [/_(missing|empty)$/, t("A required field is empty.")],
  [/_too_long$/, t("This text is too long.")],
  [/_(character|nul|invalid_utf8)$/, t("This text contains a character that is not allowed.")],
];
const INVALID_FIELD = /_(invalid|wrong_type|unknown_member)$/;

/** @type {Record<string, string>} The problems of raftchat.js that have no code, by their causes. */
const CLIENT = {
  waited_too_long: t("This message has waited too long to be sent automatically."),
  login_or_cluster_changed: t("Your login or the cluster changed before your reading position was saved."),
};

/**
 * Returns an error's text, or undefined if the error is unknown.
 * @param {string} code @param {Record<string, string | number>} values @param {string} detail In English.
 */
export function translatedError(code, values, detail) {
  if (!code) return CLIENT[values.cause];
  if (code in COMPLETE) return COMPLETE[code];
  const summary = SUMMARIES[code] ?? FAULTS.find(([ending]) => ending.test(code))?.[1];
  if (summary) return sentences(summary, valuesText(values));
  const beforeDetail = BEFORE_DETAILS[code] ?? (INVALID_FIELD.test(code) ? t("This value is not valid.") : undefined);
  return beforeDetail && sentences(beforeDetail, valuesText(values) ?? isolated(detail));
}
