// Applies the stream's differences of reactions to a message.

/** @typedef {NonNullable<import("../protocol.js").Message["Reactions"]>[number]} Reaction */
/** @typedef {import("../protocol.js").ReactionChange} Difference */

/**
 * A copy of the message, because rows are drawn again only for a new object. Applying a difference twice is harmless.
 * @template {{ Reactions?: Reaction[] }} Message
 * @param {Message} message
 * @param {Difference} difference
 * @returns {Message}
 */
export function withReaction(message, { Emoji, Added, Removed }) {
  const reactions = [...(message.Reactions ?? [])];
  const place = reactions.findIndex((reaction) => reaction.Emoji === Emoji);
  const users = new Set([...(reactions[place]?.Users ?? []), ...Added]);
  for (const user of Removed) users.delete(user);
  reactions[place < 0 ? reactions.length : place] = { Emoji, Count: users.size, Users: [...users] };
  const changed = { ...message };
  changed.Reactions = reactions.filter(({ Count }) => Count > 0);
  if (!changed.Reactions.length) delete changed.Reactions;
  return changed;
}
