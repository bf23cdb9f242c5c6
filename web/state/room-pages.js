// Pages of a room without the replies that stay in their threads. The API's pages have those too, and a long discussion
// can fill many of them.

const SKIP = 500; // messages in each further request

/** @typedef {import("../protocol.js").Message} Message */
/** @typedef {{ messages: Message[], hasOlder: boolean, hasNewer: boolean, index: number }} Page */
/** @typedef {{ before?: number, after?: number, around?: number }} Cursor */
/** @typedef {(cursor: Cursor, limit: number) => Promise<Page>} Read */

/** @param {Message} message */
export const isInRoom = ({ ThreadOnly }) => !ThreadOnly;

/**
 * Has a message unless there is none in the cursor's direction, so that paging always advances.
 * `quiet` is the message at `around`, if that was left out.
 * @param {Read} read @param {Cursor} cursor @param {number} limit
 * @returns {Promise<Page & { quiet?: Message }>}
 */
export async function roomPage(read, cursor, limit) {
  const first = await read(cursor, limit);
  if (first.messages.every(isInRoom)) return first;
  const { after, around } = cursor;
  const quiet = first.messages.find((message) => message.ID === around && !isInRoom(message));
  const page = { ...first, quiet, messages: first.messages.filter(isInRoom) };
  const from = around ?? after ?? Infinity;
  let last = first;
  while (from < Infinity && page.hasNewer && !page.messages.some(({ ID }) => ID >= from)) {
    last = await read({ after: last.messages.at(-1)?.ID }, SKIP);
    const found = last.messages.filter(isInRoom);
    page.messages.push(...found.slice(0, limit));
    Object.assign(page, { hasNewer: last.hasNewer || found.length > limit, index: last.index });
  }
  last = first;
  while (after === undefined && page.hasOlder && !page.messages.length) {
    last = await read({ before: last.messages[0].ID }, SKIP);
    const found = last.messages.filter(isInRoom);
    Object.assign(page, { messages: found.slice(-limit), hasOlder: last.hasOlder || found.length > limit });
  }
  return page;
}
