// Keyboard focus in a list of messages: ↑ and ↓ move from row to row.

const SLACK_PX = 1; // rows lie on fractions of pixels

// The row to start at: going up, the last that ends in view; going down, the first that begins in view.
export function firstStop(rows, { top, bottom }, up) {
  const seen = rows
    .map((row) => ({ row, box: row.getBoundingClientRect() }))
    .filter(({ box }) => box.bottom > top + SLACK_PX && box.top < bottom - SLACK_PX);
  const whole = up
    ? seen.findLast(({ box }) => box.bottom <= bottom + SLACK_PX)
    : seen.find(({ box }) => box.top >= top - SLACK_PX);
  return (whole ?? seen.at(up ? -1 : 0))?.row;
}

// Focuses the row above or below `from`, or one in view if that is null. Returns whether there was one.
export function moveFocus(scroll, from, up) {
  const rows = [...scroll.querySelectorAll(".message")];
  const at = rows.indexOf(from);
  const next = at < 0 ? firstStop(rows, scroll.getBoundingClientRect(), up) : rows[at + (up ? -1 : 1)];
  next?.focus({ preventScroll: true });
  next?.scrollIntoView({ block: "nearest" });
  return Boolean(next);
}

// Calls `draw`. If that removes the focused control, its row takes the focus; if the row is gone too, `scroll` does.
export function keepingFocus(scroll, draw) {
  const focused = document.activeElement;
  const row = scroll.contains(focused) && focused.closest(".message");
  draw();
  if (row && !focused.isConnected) (row.isConnected ? row : scroll).focus({ preventScroll: true });
}
