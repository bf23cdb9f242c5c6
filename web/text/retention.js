// A room's retention limits in plain words, for its readers.

import { countText, messagesText, sizeText } from "./units.js";

/** @typedef {import("../protocol.js").RoomLimits} Limits */

const SECONDS = { day: 86_400, hour: 3600, minute: 60 };
/** @type {Record<string, string>} */
const SHARED = {
  messages: "The oldest messages are removed when the team's space is full.",
  files: "The oldest files are removed when the team's space for files is full.",
  rooms: "The least active rooms are removed when the team has too many.",
};

/** An age in words, in the largest unit that is exact. @param {number} seconds */
export function ageText(seconds) {
  const [unit, size] = Object.entries(SECONDS).find(([, each]) => seconds % each === 0) ?? ["second", 1];
  return countText(seconds / size, unit);
}

/** Sentences that tell a room's limits. Empty if it has none. @param {Limits | null | undefined} limits A room's `Retention`. */
export function retentionText(limits) {
  const { MaxAge, MaxMessages, MaxBytes, MaxFileBytes, Shared = [] } = limits ?? {};
  return [
    MaxAge && `Messages are removed after ${ageText(MaxAge)}.`,
    MaxMessages && `This room keeps only its newest ${messagesText(MaxMessages)}.`,
    MaxBytes && `The oldest messages are removed when this room exceeds ${sizeText(MaxBytes)}.`,
    MaxFileBytes && `The oldest files are removed when this room's files exceed ${sizeText(MaxFileBytes)}.`,
    ...Shared.map((name) => SHARED[name]),
    (MaxAge || MaxMessages || MaxBytes || Shared.includes("messages")) && "Pinning or saving a message does not keep it.",
  ].filter(Boolean).join(" ");
}
