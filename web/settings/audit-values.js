// Words the values that a record of the audit log lists below its sentence.

import { listText, t, tc } from "../text/i18n.js";
import { ageText } from "../text/retention.js";
import { ROOM_SWITCHES, TEAM_SWITCHES } from "../text/switches.js";
import { sizeText } from "../text/units.js";
import { roleText } from "../text/words.js";
import { momentText } from "../ui/element.js";
import { accessEndText } from "../ui/external.js";

/** @type {Record<string, string>} */
const LABELS = {
  ...Object.fromEntries([...TEAM_SWITCHES, ...ROOM_SWITCHES].map(({ name, label }) => [name, label])),
  Added: tc("label in the audit log", "Added"),
  Address: t("Address of this chat"),
  Allowed: tc("label in the audit log", "Allowed"),
  Archived: tc("label in the audit log", "Archived"),
  Assistant: tc("label in the audit log", "Assistant"),
  Closed: tc("label in the audit log", "Invited people only"),
  Code: tc("label in the audit log", "Warning code"),
  Commands: t("Commands"),
  CompleteUntil: tc("label in the audit log", "Complete until"),
  Contact: tc("label in the audit log", "Contact"),
  CreatedAt: tc("label of a time", "Created"),
  CreatedBy: tc("label in the audit log", "Created by"),
  Emoji: t("Emoji"),
  EmptyRoomAge: tc("label in the audit log", "Keep empty rooms for"),
  Enabled: tc("label in the audit log", "Enabled"),
  ExpiresAt: tc("label in the audit log", "Expires"),
  Fields: tc("label in the audit log", "Fields"),
  From: t("Sender's address"),
  Groups: t("Groups"),
  Hash: tc("label in the audit log", "File hash"),
  Home: tc("label in the audit log", "Home tab"),
  Hooks: t("Webhooks"),
  InvitedOnly: tc("label in the audit log", "Only in rooms it is invited to"),
  Invites: tc("label in the audit log", "Invites"),
  KeptIndex: tc("label in the audit log", "Last log entry kept"),
  MaxAge: tc("label in the audit log", "Maximum age"),
  MaxBytes: tc("label in the audit log", "Maximum size of messages"),
  MaxDays: t("Days to keep records"),
  MaxFileBytes: tc("label in the audit log", "Maximum size of files"),
  MaxMessages: tc("label in the audit log", "Maximum number of messages"),
  MaxRooms: tc("label in the audit log", "Maximum number of rooms"),
  Messages: t("Messages"),
  Name: tc("of a room, group or other thing", "Name"),
  On: tc("label in the audit log", "Enabled"),
  Origins: tc("label in the audit log", "Request addresses"),
  Outgoing: tc("label in the audit log", "Outgoing"),
  Owners: t("Owners"),
  PerMinute: t("Mails per minute, at most"),
  ReadOnly: tc("label in the audit log", "Read only"),
  ReadsEmails: tc("label in the audit log", "Reads e-mail addresses"),
  Receiver: t("Send to"),
  Reminders: t("Reminders"),
  Removed: tc("label in the audit log", "Removed"),
  Replaces: tc("label in the audit log", "Replaces server"),
  Required: tc("label in the audit log", "Required for"),
  Role: t("Role"),
  RoomName: t("Room"),
  Into: t("Merge into"),
  Rooms: t("Rooms"),
  Sessions: t("Logins and tokens"),
  Shortcuts: tc("label in the audit log", "Shortcuts"),
  Subscriptions: t("Events"),
  Successor: t("Successor"),
  Tasks: t("Tasks"),
  Texts: tc("label in the audit log", "Texts of messages in mails"),
  Title: tc("label in the audit log", "Title"),
  Until: tc("label in the audit log", "Until"),
  User: t("User"),
  Users: t("Users"),
  Uses: t("Number of people"),
  Version: t("Version"),
};

/** @type {Record<string, string>} The roles of accounts, of a room's members and of servers. */
const ROLES = {
  admin: roleText("admin"), member: roleText("member"), external: roleText("external"), bot: t("Bot"), owner: t("Owner"),
  voter: tc("role of a server", "Voter"), learner: tc("role of a server", "Learner"),
};

/** @type {Record<string, string>} Who must use two-step login. */
const REQUIRED = { nobody: t("Nobody"), administrators: t("Administrators"), everybody: t("Everyone") };

const timeText = (/** @type {string} */ time) => momentText(new Date(time));

/** @type {Record<string, (value: any) => string | undefined>} By the names of the values that have a unit or are keywords. */
const FORMATS = {
  MaxAge: ageText, EmptyRoomAge: ageText, MaxBytes: sizeText, MaxFileBytes: sizeText,
  Until: accessEndText, CreatedAt: timeText, ExpiresAt: timeText, CompleteUntil: timeText,
  Role: (role) => ROLES[role], Required: (who) => REQUIRED[who],
};

/** @type {Record<string, string>} A room without an age of its own has the cluster's. */
const WITHOUT_VALUE = { Rooms: tc("rooms", "all"), Until: t("no end"), MaxAge: t("not set") };

/** @param {string} name @param {NonNullable<import("../protocol.js").Act["Values"]>[string]} value */
export function valueText(name, value) {
  if (value === null) return WITHOUT_VALUE[name] ?? t("no limit");
  if (typeof value === "boolean") return value ? t("yes") : t("no");
  const text = Array.isArray(value) ? listText(value, { type: "unit", style: "short" }) : FORMATS[name]?.(value) ?? String(value);
  return text || tc("empty value", "none");
}

/** The label of a value. One without a label, such as `URL`, keeps the API's name. @param {string} name */
export const nameText = (name) => LABELS[name] ?? name;
