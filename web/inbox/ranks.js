// The order of the unread inbox: which message stands for a conversation, and which conversation comes first.
// Does not know the document.

import { t } from "../text/i18n.js";

const REQUESTS_MAX = 5; // in a row, as in the server's summary of a room

/**
 * @typedef {import("./conversations.js").Item} Item
 * @typedef {{ icon: string, text: string, tone?: "urgent" | "personal", isWritten?: boolean }} Sign
 *   Says in a row why it is there. Without `isWritten`, only its icon is seen.
 * @typedef {{ holds: (item: Item, me: string) => unknown, sign?: Sign }} Rank
 */

/** Whether it is an open task of the user's, or the notice of one. @param {Item} item @param {string} me */
const isOwnTask = ({ Post, AboutOwnTask }, me) => AboutOwnTask || (Post.Task?.State === "open" && Post.Task.Assignee === me);

/** @type {Rank[]} The most urgent first. An item has the first rank that holds. */
const RANKS = [
  {
    holds: ({ Post, Personal }) => Personal && Post.Urgent,
    sign: { icon: "bell", tone: "urgent", isWritten: true, text: t("Urgent") },
  },
  {
    holds: ({ TaskReopened }) => TaskReopened,
    sign: { icon: "box", tone: "personal", isWritten: true, text: t("Task reopened") },
  },
  {
    holds: isOwnTask,
    sign: { icon: "task", tone: "personal", text: /* Translators: said of a conversation */ t("has a task for you") },
  },
  {
    holds: ({ Reason, Personal }) => Reason === "mention" && Personal,
    sign: { icon: "at", tone: "personal", text: /* Translators: said of a conversation */ t("mentions you") },
  },
  { holds: ({ Reason }) => Reason === "direct" },
  {
    holds: ({ Post }) => Post.Confirm,
    sign: { icon: "task", tone: "personal", text: /* Translators: said of a conversation */ t("asks you to confirm") },
  },
  {
    holds: ({ Reason, Post }, me) => Reason === "mention" && Post.Mentions?.includes(me),
    sign: { icon: "users", text: /* Translators: said of a conversation */ t("mentions your group") },
  },
  {
    holds: ({ Reason }) => Reason === "mention",
    sign: { icon: "users", text: /* Translators: said of a conversation */ t("mentions everybody") },
  },
  {
    holds: ({ Reason }) => Reason === "keyword",
    sign: { icon: "bell", text: /* Translators: said of a conversation */ t("has your keyword") },
  },
  { holds: () => true },
];

/** The place in `RANKS` of the most urgent item; -1 without items. @param {Item[]} items @param {string} me */
const placeOf = (items, me) => RANKS.findIndex(({ holds }) => items.some((item) => holds(item, me)));

/**
 * Sorts conversations by their most urgent unread item. Within a rank, the order stays.
 * @param {import("./conversations.js").Conversation[]} conversations @param {string} me @param {(item: Item) => boolean} isUnread
 */
export function byUrgency(conversations, me, isUnread) {
  const placed = conversations.map((conversation) => {
    // One that has just been answered keeps its rank.
    const unread = conversation.items.filter(isUnread);
    return { conversation, place: placeOf(unread.length ? unread : conversation.items, me) };
  });
  return placed.sort((a, b) => a.place - b.place).map(({ conversation }) => conversation);
}

/**
 * The item that stands for a closed conversation, which is the newest of the most urgent, and its rank's sign.
 * @param {Item[]} unread Ascending. @param {string} me
 */
export function leadOf(unread, me) {
  const rank = unread.length ? RANKS[placeOf(unread, me)] : null;
  return { lead: unread.findLast((item) => rank?.holds(item, me)), sign: rank?.sign };
}

/** The sign of one message. That of a direct room has a mention's, if it has any. @param {Item} item @param {string} me */
export function signOf(item, me) {
  const isNamed = item.Reason === "direct" && item.Post.Mentions?.includes(me);
  return RANKS.find(({ holds, sign }) => sign && holds(isNamed ? { ...item, Reason: "mention" } : item, me))?.sign;
}

/**
 * The oldest items that ask the user, which "Done" must not pass unseen, and how many more of them wait.
 * @param {Item[]} unread Ascending. @param {string} me
 */
export function requestsOf(unread, me) {
  const asks = (/** @type {Item} */ item) =>
    item.Post.Mentions?.includes(me) || item.Post.Confirm || (item.Personal && item.Post.Urgent) || isOwnTask(item, me);
  const all = unread.filter(asks);
  return { requests: all.slice(0, REQUESTS_MAX), waiting: Math.max(0, all.length - REQUESTS_MAX) };
}
