// A room's retention limits in plain words, for its readers.

import { sentences, t, tn } from "./i18n.js";
import { durationText, sizeText } from "./units.js";

/** @typedef {import("../protocol.js").RoomLimits} Limits */

const SECONDS = { day: 86_400, hour: 3600, minute: 60 };
/** @type {Record<string, string>} */
const SHARED = {
  messages: t("The oldest messages are removed when the team's space is full."),
  files: t("The oldest files are removed when the team's space for files is full."),
  rooms: t("The least active rooms are removed when the team has too many."),
};

/** An age in words, in the largest unit that is exact. @param {number} seconds */
export function ageText(seconds) {
  const [unit, size] = Object.entries(SECONDS).find(([, each]) => seconds % each === 0) ?? ["second", 1];
  return durationText(seconds / size, unit);
}

/** Sentences that tell a room's limits. Empty if it has none. @param {Limits | null | undefined} limits A room's `Retention`. */
export function retentionText(limits) {
  const { MaxAge, MaxMessages, MaxBytes, MaxFileBytes, Shared = [] } = limits ?? {};
  return sentences(
    // Translators: {duration} is in the nominative, such as "30 days". If that does not fit, put it after a colon.
    MaxAge && t("Messages are removed after {duration}.", { duration: ageText(MaxAge) }),
    MaxMessages && tn("This room keeps only its newest {count} message.", "This room keeps only its newest {count} messages.", MaxMessages),
    MaxBytes && t("The oldest messages are removed when this room exceeds {size}.", { size: sizeText(MaxBytes) }),
    MaxFileBytes && t("The oldest files are removed when this room's files exceed {size}.", { size: sizeText(MaxFileBytes) }),
    ...Shared.map((name) => SHARED[name]),
    (MaxAge || MaxMessages || MaxBytes || Shared.includes("messages")) && t("Pinning or saving a message does not keep it."),
  );
}
