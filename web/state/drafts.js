// Unsent text and unfinished edits, by room, in the browser's storage. `owner` is an account's ID, or 0 for a guest.

import { read, write } from "./storage.js";

// A room's name has no slash.
const draftKey = (owner, room) => (owner ? `draft.${owner}/${room}` : `draft.${room}`);
const editKey = (owner, room) => `edit.${owner}/${room}`;
const replyKey = (owner, room) => `reply.${owner}/${room}`;
const optionsKey = (owner, room) => `options.${owner}/${room}`;

// Includes what was written as a guest before logging in.
export function readDraft(owner, room) {
  const [own, ofGuest] = [owner, 0].map((id) => read(draftKey(id, room), ""));
  return `\n${own}\n`.includes(`\n${ofGuest}\n`) ? own : [own, ofGuest].filter(Boolean).join("\n");
}

export function writeDraft(owner, room, text) {
  write(draftKey(0, room), null);
  write(draftKey(owner, room), text || null);
}

// An edit is { id, text, original, hasFiles }, or null.
export function readEdit(owner, room) {
  const edit = read(editKey(owner, room), null);
  return Number.isInteger(edit?.id) && typeof edit.text === "string" ? edit : null;
}

export function writeEdit(owner, room, edit) {
  write(editKey(owner, room), edit);
}

// What the draft replies to: { replyTo, thread }, or null. Only IDs are stored, because the message may be deleted.
export function readReply(owner, room) {
  const reply = read(replyKey(owner, room), null) ?? read(replyKey(0, room), null);
  return Number.isInteger(reply?.replyTo) ? reply : null;
}

export function writeReply(owner, room, reply) {
  write(replyKey(0, room), null);
  write(replyKey(owner, room), reply);
}

// The names of the options that are chosen for the draft. Only accounts have any.
export function readOptions(owner, room) {
  const names = read(optionsKey(owner, room), null);
  return Array.isArray(names) ? names : [];
}

export function writeOptions(owner, room, names) {
  write(optionsKey(owner, room), names.length ? names : null);
}
