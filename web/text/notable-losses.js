// The messages in a retention preview whose loss would surprise.

import { countText } from "./units.js";

const list = new Intl.ListFormat("en");

/**
 * Sentences that follow those about all messages, each with a space before it.
 * @param {import("../protocol.js").DryRun} preview
 */
export function notableText({ Pinned, WithFiles, SavedByYou, ThreadStarts }) {
  const kinds = [
    Pinned ? countText(Pinned, "pinned message") : "",
    WithFiles ? `${countText(WithFiles, "message")} with files` : "",
    SavedByYou ? `${countText(SavedByYou, "message")} that you saved` : "",
  ].filter(Boolean);
  const included = kinds.length ? ` That includes ${list.format(kinds)}.` : "";
  return ThreadStarts ? `${included} ${countText(ThreadStarts, "thread")} would go on without the first message.` : included;
}
