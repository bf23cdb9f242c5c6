// The rows of a search. Ordered by time, a row is one message. Ordered by relevance, it is a conversation.

/** @typedef {import("../protocol.js").Found} Found */
/** @typedef {Pick<Found, "Post" | "Marks" | "InFiles">} Passage One of the messages that a row shows. */

const TERM = /(?:["“”„][^"“”„]*["“”„]?|[^\s"“”„])+/g;
const NO_WORD = /^(?:[-－](?![-－])|(?:from|in|mentions|has|is|assignee|thread|before|after|on)[:：])/i;

/** Whether a search has something to rank by, beside its filters and its excluded words. @param {string} text */
export const hasWords = (text) => (text.match(TERM) ?? []).some((term) => !NO_WORD.test(term));

/** Returns what identifies a row, also after another of its messages has become the best. @param {Found} row */
export const rowKey = ({ Conversation, Post }) => Conversation?.ID ?? Post.ID;

/** Returns the messages that a row shows, oldest first. @param {Found} row @returns {Passage[]} */
export function passagesOf(row) {
  const others = row.Conversation?.Posts.filter(({ Post }) => Post.ID !== row.Post.ID) ?? [];
  return [...others, row].sort((a, b) => a.Post.ID - b.Post.ID);
}

/** @param {Found} row */
export const repliesOf = ({ Conversation, Post }) => Conversation?.Replies ?? Post.Replies ?? 0;

/** Returns the typed words that a row's conversation does not have. @param {Found} row */
export const lackedWords = ({ Lacks = [] }) => Lacks.map((word) => word.replace(/\*$/, ""));

/** Whether a typed word is in none of the rows, as a typo would be. @param {Found[]} rows @param {string} word */
export const allLack = (rows, word) => rows.every((row) => lackedWords(row).includes(word));

/** @param {Found[]} rows */
export const allLackOneWord = (rows) => !rows.length || lackedWords(rows[0]).some((word) => allLack(rows, word));

/** Adds a further page. Ranks can shift between two requests, so it may repeat a row. @param {Found[]} rows @param {Found[]} page */
export const extended = (rows, page) =>
  [...rows, ...page.filter(({ Conversation }) => !Conversation || !rows.some((row) => rowKey(row) === Conversation.ID))];

/**
 * Returns the row without the messages that are gone, or null if none is left. An unchanged row is the same object.
 * @param {Found} row @param {(id: number) => boolean} isGone
 * @returns {Found | null}
 */
export function withoutMessages(row, isGone) {
  const passages = passagesOf(row);
  const left = passages.filter(({ Post }) => !isGone(Post.ID));
  if (row.IsNote || left.length === passages.length) return row;
  if (!row.Conversation || !left.length) return null;
  const { Post, Marks, InFiles } = left.includes(row) ? row : left[0];
  return { ...row, Post, Marks, InFiles, Conversation: { ...row.Conversation, Posts: left } };
}

/** Returns the row with the count of replies that its first message now has. @param {Found} row @param {Found["Post"]} first */
export function withReplies(row, { ID, Replies = 0 }) {
  if (rowKey(row) !== ID || repliesOf(row) === Replies) return row;
  return row.Conversation ? { ...row, Conversation: { ...row.Conversation, Replies } } : { ...row, Post: { ...row.Post, Replies } };
}
