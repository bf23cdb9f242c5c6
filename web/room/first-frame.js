// Chooses the messages for a room's first frame: as few as fill the view. Does not know the document.

const ROW_PX = 56; // a first guess

/**
 * @typedef {{ messages: { ID: number }[], hasOlder: boolean, hasNewer: boolean }} Part
 * @typedef {{ above: number, below: number }} Heights Of the drawn rows above and below a point, in pixels.
 */

/**
 * Draws ever more messages around one, until they fill the view. Returns false if that takes all of them.
 * @param {Part} window
 * @param {number} id The point is the top of the first message from this ID on, or else the bottom of the last one.
 * @param {number} abovePx @param {number} belowPx How far the view reaches from that point.
 * @param {(part: Part) => Heights} draw
 */
export function firstFrame({ messages, hasOlder, hasNewer }, id, abovePx, belowPx, draw) {
  const at = messages.findLastIndex(({ ID }) => ID < id) + 1;
  const count = (/** @type {number} */ px, rowPx = ROW_PX) => Math.ceil(Math.max(0, px) / rowPx);
  // The first row gets a byline that it may not have in the whole page, so it must lie above the view.
  let [from, to] = [at - count(abovePx + ROW_PX), at + count(belowPx)];
  for (;;) {
    [from, to] = [Math.max(0, from), Math.min(messages.length, to)];
    if (from === 0 && to === messages.length) return false;
    const { above, below } = draw({ messages: messages.slice(from, to), hasOlder: hasOlder || from > 0, hasNewer: hasNewer || to < messages.length });
    const rowPx = Math.max(1, (above + below) / (to - from));
    // A view cannot scroll past the first or the last row, and then shows more on the other side.
    const lackingBelow = belowPx - below + (from === 0 ? Math.max(0, abovePx - above) : 0);
    const lackingAbove = abovePx + ROW_PX - above + (to === messages.length ? Math.max(0, belowPx - below) : 0);
    const [older, newer] = [from && count(lackingAbove, rowPx), to < messages.length ? count(lackingBelow, rowPx) : 0];
    if (!older && !newer) return true;
    [from, to] = [from - older, to + newer];
  }
}
