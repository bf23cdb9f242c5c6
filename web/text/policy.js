// Retention limits as people read and write them: a number and a unit.

import { notableText } from "./notable-losses.js";
import { countText, messagesText, numberText, sizeText } from "./units.js";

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

// `empty` says what an empty field means.
const MAX_AGE = { name: "MaxAge", label: "Keep messages for", kind: AGE, empty: "Forever" };
const AMOUNTS = [
  { name: "MaxMessages", label: "Message limit", kind: COUNT, empty: "No limit" },
  { name: "MaxBytes", label: "Storage limit", kind: SIZE, empty: "No limit" },
  // Older nodes refuse this member, so it is sent only with a value.
  { name: "MaxFileBytes", label: "Space for files", kind: SIZE, empty: "No limit", optional: true },
];
export const ROOM_LIMITS = [{ ...MAX_AGE, empty: "Default" }, ...AMOUNTS];
export const CLUSTER_LIMITS = [
  MAX_AGE,
  ...AMOUNTS,
  { name: "MaxRooms", label: "Room limit", kind: COUNT, empty: "No limit" },
  { name: "EmptyRoomAge", label: "Keep empty rooms for", kind: AGE, empty: "Forever", allowsZero: true },
];

// The server's value (seconds, bytes or a count) as { text, unit, units }, in the largest unit that is exact.
export function toField({ kind }, value = null) {
  const amount = kind === AGE ? Math.min(Math.round(value * 1000), Number.MAX_SAFE_INTEGER) : value;
  const all = Object.keys(kind.units);
  const unit = amount ? all.find((each) => amount % kind.units[each] === 0) : kind.usual;
  const units = all.filter((each) => each === unit || !kind.rare.includes(each));
  return { text: value === null ? "" : String(amount / kind.units[unit]), unit, units };
}

// { value } for the server, or { error } for the person. Empty is null: a missing member would get a default.
export function fromField({ kind, allowsZero }, { text, unit }) {
  const digits = text.normalize("NFKC").trim();
  if (!digits) return { value: null };
  if (kind === COUNT && !/^\d+$/.test(digits)) return { error: "Enter a whole number, such as 1000." };
  // Three decimals are refused: "1,000" and "1.000" are a thousand to some people, and a wrong guess deletes messages.
  if (!/^\d+([.,]\d\d?)?$/.test(digits)) return { error: "Enter a number, such as 30 or 1.5." };
  const amount = Math.round(Number(digits.replace(",", ".")) * kind.units[unit]);
  if (!amount && !allowsZero) return { error: "Enter more than 0, or leave this empty." };
  if (!Number.isSafeInteger(amount)) return { error: "This number is too large." };
  return { value: kind === AGE ? `${amount}ms` : amount };
}

export const lossText = ({ Messages, Bytes }) => `${messagesText(Messages)} (${sizeText(Bytes)})`;

// The result of a dry run, in words.
export function previewText(preview) {
  const { Messages, Bytes, Rooms, Truncated, FileBytes } = preview;
  const files = FileBytes ? ` At least ${sizeText(FileBytes)} of the oldest files would be deleted.` : "";
  const removed = Rooms.filter((room) => room.Removed).length;
  if (!Messages && !removed) return `${files ? "No message" : "Nothing"} would be deleted now.${files}`;
  const losses = [Messages && lossText({ Messages, Bytes }), removed && countText(removed, "room")];
  return `${Truncated ? "More than " : ""}${losses.filter(Boolean).join(" and ")} would be deleted now.${notableText(preview)}${files}`;
}

export const roomPreviewText = (room) =>
  `${lossText(room)}${room.Removed ? " and the room itself" : ""}${room.Pinned ? `, ${numberText(room.Pinned)} pinned` : ""}`;

// The cluster's age limit, if that is the one in effect for a room with this policy.
export function defaultAgeText({ MaxAge, Effective }) {
  const age = Effective?.MaxAge ?? null;
  if (age === null || age === MaxAge) return "";
  const { text, unit } = toField(MAX_AGE, age);
  return `The default applies here: messages are kept for ${countText(Number(text), unit.slice(0, -1))}.`;
}
