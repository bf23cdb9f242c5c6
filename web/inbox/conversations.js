// Groups the inbox's messages into conversations, and chooses what each shows. Does not know the document.
//
// A conversation has one read mark, a thread's or a room's. It holds every item that this mark covers, so a reply that
// was also sent to the room can be in two.

const SHOWN_WHEN_READ = 3; // items

/**
 * @typedef {import("../protocol.js").Message} Message
 * @typedef {import("../protocol.js").InboxItem} Item
 * @typedef {{ key: string, room: string, thread: number, items: Item[] }} Conversation Its items are ascending.
 */

/** The one with the newest message first. @param {Iterable<Item>} items @returns {Conversation[]} */
export function conversationsOf(items) {
  const ascending = [...items].sort((a, b) => a.Post.ID - b.Post.ID);
  const threads = new Set(ascending.filter(({ Post }) => Post.ThreadOnly).map(({ Post }) => Post.Thread));
  /** @type {Map<string, Conversation>} */
  const found = new Map();
  for (const item of ascending) {
    const { RoomName: room, Post: { Thread = 0, ThreadOnly } } = item;
    for (const thread of [...(ThreadOnly ? [] : [0]), ...(threads.has(Thread) ? [Thread] : [])]) {
      const key = `${thread} ${room}`;
      const conversation = found.get(key) ?? { key, room, thread, items: [] };
      conversation.items.push(item);
      found.delete(key);
      found.set(key, conversation);
    }
  }
  return [...found.values()].reverse();
}

/** The ID at which a conversation begins on the page. @param {Item[]} items @param {Item[]} unread */
export const startOf = (items, unread) => (unread[0] ?? items.at(-SHOWN_WHEN_READ) ?? items[0]).Post.ID;

/**
 * The messages from `start` on, ascending.
 * @param {Item[]} items
 * @param {Message[]} loaded The room's or thread's own, ascending. They are newer versions.
 * @param {number} start
 * @param {(message: Message) => boolean} belongs Whether one of them is shown although it is no item.
 */
export function messagesOf(items, loaded, start, belongs) {
  const byID = new Map(items.filter(({ Post }) => Post.ID >= start).map(({ Post }) => [Post.ID, Post]));
  // The one before is often what they answer.
  const first = Math.max(0, loaded.findLastIndex(({ ID }) => ID < start));
  for (const message of loaded.slice(first)) if (byID.has(message.ID) || belongs(message)) byID.set(message.ID, message);
  return [...byID.values()].sort((a, b) => a.ID - b.ID);
}

/** Whether several people wait for the user in these messages. @param {Item[]} unread */
export const hasSeveralAskers = (unread) => new Set(unread.filter(({ Reason }) => Reason !== "reply").map(({ Post }) => Post.User)).size > 1;

/**
 * The ID up to which a room's items are answered, or 0. An answer to a message covers its author's earlier ones too.
 * A room has one mark, so an item stays for as long as an older one waits.
 * @param {Item[]} unread Ascending. @param {Message[]} answered
 */
export function answeredUpTo(unread, answered) {
  const waiting = unread.findIndex(({ Post }) => !answered.some(({ ID, User }) => User === Post.User && ID >= Post.ID));
  return (waiting < 0 ? unread : unread.slice(0, waiting)).at(-1)?.Post.ID ?? 0;
}
