// Dragging the sidebar's rows and headings. `slots.sidebarDrags` says what a drop does.
//
// A mouse drags at once. A finger first holds the row until it lifts: moving then drags it, and letting go opens its menu.
// The browser's own dragging is not used, because it differs between phones and cannot share the long press with a menu.

import { slots } from "../slots.js";
import { element } from "../ui/element.js";

const HOLD_MS = 400;
const MOUSE_SLACK_PX = 6;
const FINGER_SLACK_PX = 10;
const EDGE_PX = 48;
const SCROLL_PX_PER_MS = 3;
const GRIPS = "li > a, h2 > button";

/** @typedef {{ clientX: number, clientY: number }} Point */

const distance = (/** @type {Point} */ a, /** @type {Point} */ b) => Math.hypot(a.clientX - b.clientX, a.clientY - b.clientY);

/**
 * How fast a list scrolls under a dragged row, in px/ms. It rises slowly at first, so that one can aim near an edge.
 * @param {number} y @param {{ top: number, bottom: number }} list
 */
export function scrollSpeed(y, { top, bottom }) {
  const depth = (/** @type {number} */ px) => Math.max(0, Math.min(1, px / EDGE_PX / 1.5)) ** 3;
  return SCROLL_PX_PER_MS * (depth(y - bottom + EDGE_PX) - depth(top + EDGE_PX - y));
}

/**
 * Shows a drag until `end` is called. Returns null if the element cannot be dragged.
 * @param {HTMLElement} list @param {HTMLElement} grip @param {Point} point
 */
function beginDrag(list, grip, point) {
  const dropOn = slots.sidebarDrags.first(grip);
  if (!dropOn) return null;
  const label = element("div", { className: "dragged", dir: "auto", "aria-hidden": "true", text: grip.title || grip.textContent });
  /** @type {import("../slot-items.js").SidebarDrop | null} */
  let drop = null;
  let [frame, before] = [0, performance.now()];
  const aim = (/** @type {typeof drop} */ next) => {
    if (drop?.section === next?.section && drop?.where === next?.where) return;
    drop?.section.removeAttribute("data-drop");
    next?.section.setAttribute("data-drop", next.where);
    drop = next;
  };
  const follow = () => {
    const [view, now, { clientX: x, clientY: y }] = [list.getBoundingClientRect(), performance.now(), point];
    const isBeside = x < view.left || x > view.right;
    if (!isBeside) list.scrollTop += Math.round(scrollSpeed(y, view) * Math.min(now - before, 100));
    before = now;
    const section = [...list.querySelectorAll("[data-section]")].find((each) => y < each.getBoundingClientRect().bottom);
    aim(section && !isBeside && y >= view.top && y <= view.bottom ? dropOn(/** @type {HTMLElement} */ (section)) : null);
    label.style.translate = `calc(${x}px - 50%) calc(${y}px - 150%)`;
  };
  const tick = () => {
    follow();
    frame = requestAnimationFrame(tick);
  };
  // The sidebar would scroll to wherever it puts the focus that a moved row loses.
  grip.blur();
  document.body.append(label);
  list.classList.add("dragging");
  tick();
  return {
    move: (/** @type {Point} */ to) => (point = to),
    end(/** @type {boolean} */ isDropped) {
      if (isDropped) follow();
      const chosen = isDropped && drop;
      cancelAnimationFrame(frame);
      aim(null);
      label.remove();
      list.classList.remove("dragging");
      if (chosen) chosen.run();
    },
  };
}

/** @param {HTMLElement} list @param {HTMLElement} grip @param {MouseEvent} start */
function followMouse(list, grip, start) {
  const press = new AbortController();
  const options = { signal: press.signal, capture: true };
  /** @type {ReturnType<typeof beginDrag> | undefined} Undefined: the mouse has not moved yet. */
  let drag;
  let wasDragged = false;
  const end = (/** @type {boolean} */ isDropped) => {
    drag?.end(isDropped);
    drag = null;
  };
  const cancel = () => {
    end(false);
    press.abort();
  };
  addEventListener("mousemove", (event) => {
    if (!event.buttons) return cancel();
    if (drag === undefined && distance(event, start) > MOUSE_SLACK_PX) wasDragged = Boolean((drag = beginDrag(list, grip, event)));
    drag?.move(event);
  }, options);
  addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || !drag) return;
    event.stopPropagation();
    end(false);
  }, options);
  addEventListener("mouseup", (event) => {
    // A hand that slips during a click still means the click.
    if (drag && event.target instanceof Node && grip.contains(event.target) && distance(event, start) < grip.offsetHeight) wasDragged = false;
    end(true);
    setTimeout(cancel); // after the click
  }, options);
  addEventListener("click", (event) => {
    if (!wasDragged) return;
    event.preventDefault();
    event.stopPropagation();
  }, options);
  addEventListener("blur", cancel, { signal: press.signal });
}

/** @param {HTMLElement} list @param {HTMLElement} grip @param {Point} start */
function followFinger(list, grip, start) {
  const press = new AbortController();
  const options = { signal: press.signal, capture: true, passive: false };
  /** @type {ReturnType<typeof beginDrag> | undefined} Undefined: the finger has not moved yet. */
  let drag;
  let isHeld = false;
  const hold = () => {
    isHeld = true;
    grip.setAttribute("data-held", "");
  };
  const timer = setTimeout(hold, HOLD_MS);
  const end = (isDropped = false) => {
    clearTimeout(timer);
    press.abort();
    grip.removeAttribute("data-held");
    drag?.end(isDropped);
  };
  // A touch stays with its element, also if a redraw takes that out of the document.
  grip.addEventListener("touchmove", (event) => {
    const [point] = event.touches;
    const hasMoved = distance(point, start) > FINGER_SLACK_PX;
    if (!isHeld) return hasMoved && end();
    if (!event.cancelable) return end(); // The list scrolls already.
    event.preventDefault();
    if (drag === undefined && hasMoved) drag = beginDrag(list, grip, point);
    return drag?.move(point);
  }, options);
  grip.addEventListener("touchend", (event) => {
    end(true);
    if (!isHeld) return;
    if (event.cancelable) event.preventDefault();
    if (drag) return;
    if (grip.matches("a")) grip.dispatchEvent(new Event("contextmenu", { bubbles: true, cancelable: true }));
    else /** @type {HTMLElement | null | undefined} */ (grip.closest(".section")?.querySelector("[aria-haspopup=menu]"))?.click();
  }, options);
  grip.addEventListener("touchcancel", () => end(), options);
  addEventListener("touchstart", () => end(), { ...options, passive: true });
  // Android tells of the long press itself, while the finger is still down.
  addEventListener("contextmenu", (event) => {
    event.preventDefault();
    event.stopPropagation();
    hold();
  }, options);
}

/** @param {import("../app.js").App} app */
export function mountDragging({ find }) {
  const list = find("room-list");
  const gripAt = (/** @type {Event} */ { target }) => /** @type {HTMLElement | null} */ (/** @type {Element} */ (target).closest(GRIPS));
  list.addEventListener("dragstart", (event) => event.preventDefault());
  list.addEventListener("mousedown", (event) => {
    const grip = gripAt(event);
    if (grip && !event.button) followMouse(list, grip, event);
  });
  list.addEventListener("touchstart", (event) => {
    const grip = gripAt(event);
    if (grip && event.touches.length === 1) followFinger(list, grip, event.touches[0]);
  }, { passive: true });
  // Only a listener that is there before the touch begins can keep the list from scrolling.
  list.addEventListener("touchmove", () => {}, { passive: false });
}
