// The messages in a retention preview whose loss would surprise.

import { sentences, tn } from "./i18n.js";

/**
 * Sentences that follow those about all messages.
 * @param {import("../protocol.js").DryRun} preview
 */
export function notableText({ Pinned, OpenTasks, WithFiles, SavedByYou, ThreadStarts }) {
  // Translators: These sentences follow "120 messages would be deleted now."
  return sentences(
    Pinned && tn("That includes {count} pinned message.", "That includes {count} pinned messages.", Pinned),
    OpenTasks && tn("{count} open task would be lost.", "{count} open tasks would be lost.", OpenTasks),
    WithFiles && tn("{count} of the messages has files.", "{count} of the messages have files.", WithFiles),
    SavedByYou && tn("{count} is among your saved messages.", "{count} are among your saved messages.", SavedByYou),
    ThreadStarts && tn("{count} thread would lose its first message.", "{count} threads would lose their first message.", ThreadStarts),
  );
}
