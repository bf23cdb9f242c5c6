// Which rooms and threads have unsent text or files, also from another tab.

import { readDraft } from "./drafts.js";
import { names, read } from "./storage.js";

/** The start of the storage keys under which the files of drafts are listed. */
export const DRAFT_FILES = "attached.";

/** @typedef {{ place: string, room: string, thread: number, text: string, files: any[] }} Draft */

/** @param {number} owner An account's ID, or 0 for a guest. @returns {Draft[]} */
export function allDrafts(owner) {
  const places = (/** @type {string} */ prefix) =>
    names(prefix).filter((name) => String(read(name, "")).trim()).map((name) => name.slice(prefix.length));
  // A guest's key has no owner. A thread's has two slashes after the room, an account's one after the owner.
  const ofGuest = places("draft.").filter((place) => !/^\d+\/[^/]/.test(place));
  const ofFiles = [...new Set([owner, 0])].map((id) => `${DRAFT_FILES}${id}.`);
  return [...new Set([...ofGuest, ...places(`draft.${owner}/`), ...ofFiles.flatMap(places)])].sort().map((place) => ({
    place,
    room: place.split("/")[0],
    thread: Number(/\/\/\D*(\d+)$/.exec(place)?.[1] ?? 0),
    text: readDraft(owner, place),
    files: ofFiles.flatMap((prefix) => read(prefix + place, [])),
  }));
}

/** @param {number} owner */
export const roomsWithDraft = (owner) => new Set(allDrafts(owner).map(({ room }) => room));
