// Retention limits as people read and write them: a number and a unit.

import { sentences, t, tc, tn } from "./i18n.js";
import { notableText } from "./notable-losses.js";
import { durationText, messagesText, SIZE_UNITS, sizeText } from "./units.js";

// Largest first, in milliseconds or bytes. A rare unit is offered only when the stored value needs it.
const AGE = {
  usual: "days",
  units: { days: 86_400_000, hours: 3_600_000, minutes: 60_000, seconds: 1000, milliseconds: 1 },
  rare: ["milliseconds"],
};
const SIZE = {
  usual: "GiB",
  units: { TiB: 2 ** 40, TB: 1e12, GiB: 2 ** 30, GB: 1e9, MiB: 2 ** 20, MB: 1e6, KiB: 2 ** 10, kB: 1000, bytes: 1 },
  rare: ["TB", "GB", "MB", "kB", "bytes"],
};
const COUNT = { usual: "", units: { "": 1 }, rare: [] };

export const UNIT_NAMES = {
  days: tc("unit", "days"), hours: tc("unit", "hours"), minutes: tc("unit", "minutes"), seconds: tc("unit", "seconds"),
  milliseconds: tc("unit", "milliseconds"),
  ...SIZE_UNITS, TB: tc("unit", "TB"), GB: tc("unit", "GB"), MB: tc("unit", "MB"), kB: tc("unit", "kB"), bytes: tc("unit", "bytes"),
};

// `empty` says what an empty field means.
const MAX_AGE = { name: "MaxAge", label: /* Translators: A field for a number of days or hours follows. */ t("Keep messages for"), kind: AGE, empty: t("Forever") };
const AMOUNTS = [
  { name: "MaxMessages", label: t("Message limit"), kind: COUNT, empty: t("No limit") },
  { name: "MaxBytes", label: t("Storage limit"), kind: SIZE, empty: t("No limit") },
  { name: "MaxFileBytes", label: t("Space for files"), kind: SIZE, empty: t("No limit") },
];
export const ROOM_LIMITS = [{ ...MAX_AGE, empty: t("Default") }, ...AMOUNTS];
export const CLUSTER_LIMITS = [
  MAX_AGE,
  ...AMOUNTS,
  { name: "MaxRooms", label: t("Room limit"), kind: COUNT, empty: t("No limit") },
  { name: "EmptyRoomAge", label: t("Keep empty rooms for"), kind: AGE, empty: t("Forever"), allowsZero: true },
];

// The server's value (seconds, bytes or a count) as { text, unit, units }, in the largest unit that is exact.
export function toField({ kind }, value = null) {
  const amount = kind === AGE ? Math.min(Math.round(value * 1000), Number.MAX_SAFE_INTEGER) : value;
  const all = Object.keys(kind.units);
  const unit = amount ? all.find((each) => amount % kind.units[each] === 0) : kind.usual;
  const units = all.filter((each) => each === unit || !kind.rare.includes(each));
  return { text: value === null ? "" : String(amount / kind.units[unit]), unit, units };
}

// { value } for the server, or { error } for the person. Empty is null, which removes the limit.
export function fromField({ kind, allowsZero }, { text, unit }) {
  const digits = text.normalize("NFKC").trim().replace(/[٠-٩۰-۹]/g, (digit) => digit.charCodeAt(0) % 16).replace("٫", ".");
  if (!digits) return { value: null };
  if (kind === COUNT && !/^\d+$/.test(digits)) return { error: /* Translators: Keep the digits, without a separator. */ t("Enter a whole number, such as 1000.") };
  // Three decimals are refused: "1,000" and "1.000" are a thousand to some people, and a wrong guess deletes messages.
  if (!/^\d+([.,]\d\d?)?$/.test(digits)) return { error: t("Enter a number, such as 30 or 1.5.") };
  const amount = Math.round(Number(digits.replace(",", ".")) * kind.units[unit]);
  if (!amount && !allowsZero) return { error: t("Enter more than 0, or leave this empty.") };
  if (!Number.isSafeInteger(amount)) return { error: t("This number is too large.") };
  return { value: kind === AGE ? `${amount}ms` : amount };
}

const lossText = ({ Messages, Bytes }) => `${messagesText(Messages)} (${sizeText(Bytes)})`;

// The result of a dry run, in words.
export function previewText(preview) {
  const { Messages, Bytes, Rooms, Truncated, FileBytes } = preview;
  const files = FileBytes && t("At least {size} of the oldest files would be deleted.", { size: sizeText(FileBytes) });
  const removed = Rooms.filter((room) => room.Removed).length;
  if (!Messages && !removed) return files ? sentences(t("No message would be deleted now."), files) : t("Nothing would be deleted now.");
  const size = sizeText(Bytes);
  const messages = Truncated
    ? tn("More than {count} message ({size}) would be deleted now.", "More than {count} messages ({size}) would be deleted now.", Messages, { size })
    : tn("{count} message ({size}) would be deleted now.", "{count} messages ({size}) would be deleted now.", Messages, { size });
  const rooms = Truncated
    ? tn("At least {count} room would be deleted now.", "At least {count} rooms would be deleted now.", removed)
    : tn("{count} room would be deleted now.", "{count} rooms would be deleted now.", removed);
  return sentences(Messages && messages, notableText(preview), removed && rooms, files);
}

export const roomPreviewText = ({ Messages, Bytes, Removed, Pinned }) => [
  // Translators: What a new limit would delete in one room.
  Removed ? tn("{count} message ({size}) and the room itself", "{count} messages ({size}) and the room itself", Messages, { size: sizeText(Bytes) })
    : lossText({ Messages, Bytes }),
  Pinned && tn("{count} pinned message", "{count} pinned messages", Pinned),
].filter(Boolean).join(" · ");

// The cluster's age limit, if that is the one in effect for a room with this policy.
export function defaultAgeText({ MaxAge, Effective }) {
  const age = Effective?.MaxAge ?? null;
  if (age === null || age === MaxAge) return "";
  const { text, unit } = toField(MAX_AGE, age);
  // Translators: {duration} is in the nominative, such as "30 days".
  return t("The default retention period applies here: {duration}.", { duration: durationText(Number(text), unit.slice(0, -1)) });
}
