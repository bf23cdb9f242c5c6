// A phone's drawer follows a sideways swipe. It may begin anywhere, because the screen's edge means Back.

import { isRightToLeft } from "../text/i18n.js";
import { isNarrow } from "../ui/element.js";

const DECIDE_PX = 12;
const FLICK_PX_PER_MS = 0.4;
const FLICK_MS = 100; // a finger that has rested for longer has no speed

/**
 * Whether a drawer ends up open.
 * @param {number} share How much of it is out, from 0 to 1. @param {number} speed In px/ms; positive opens it.
 */
export const endsOpen = (share, speed) => (Math.abs(speed) >= FLICK_PX_PER_MS ? speed > 0 : share >= 0.5);

/** Whether a sideways move means something else there, as in a field or a wide table. @param {Element | null} element @returns {boolean} */
function movesSideways(element) {
  if (!element) return false;
  const scrolls = element.scrollWidth > element.clientWidth && /auto|scroll/.test(getComputedStyle(element).overflowX);
  return scrolls || element.matches("input, textarea, audio, video") || movesSideways(element.parentElement);
}

/** @param {import("../app.js").App} app */
export function mountSwipe({ store, find, setDrawer }) {
  const [side, shade, forward] = [find("side"), find("shade"), isRightToLeft ? -1 : 1];
  const isBusy = () =>
    store.barred || document.querySelector("dialog[open]") || getSelection()?.type === "Range" || (visualViewport?.scale ?? 1) > 1.01;
  let abort = () => {};

  addEventListener("touchstart", ({ target, touches, timeStamp }) => {
    abort();
    if (touches.length > 1 || !isNarrow() || !(target instanceof Element)) return;
    const [start, wasOpen, touch] = [touches[0], side.classList.contains("open"), new AbortController()];
    let [width, share, speed, last] = [0, 0, 0, { x: 0, at: timeStamp }];

    const end = (/** @type {boolean} */ isOpen) => {
      touch.abort();
      abort = () => {};
      if (!width) return;
      side.style.cssText = shade.style.cssText = "";
      setDrawer(isOpen);
    };
    abort = () => end(wasOpen);
    const move = (/** @type {TouchEvent} */ event) => {
      const [x, y] = [(event.touches[0].clientX - start.clientX) * forward, event.touches[0].clientY - start.clientY];
      if (!width) {
        if (Math.hypot(x, y) < DECIDE_PX) return;
        const isSwipe = (wasOpen ? -x : x) > 2 * Math.abs(y) && !event.defaultPrevented;
        if (!isSwipe || isBusy() || movesSideways(target)) return abort();
        width = side.offsetWidth;
      }
      speed = (x - last.x) / Math.max(1, event.timeStamp - last.at);
      last = { x, at: event.timeStamp };
      share = Math.max(0, Math.min(1, Number(wasOpen) + x / width));
      const shown = { visibility: "visible", transition: "none" };
      Object.assign(side.style, shown, { transform: `translateX(${(share - 1) * width * forward}px)` });
      Object.assign(shade.style, shown, { opacity: share });
    };
    // A touch stays with its element, also if a redraw takes that out of the document.
    const [touched, options] = [/** @type {HTMLElement} */ (target), { signal: touch.signal, passive: true }];
    touched.addEventListener("touchmove", move, options);
    touched.addEventListener("touchend", (event) => end(endsOpen(share, event.timeStamp - last.at > FLICK_MS ? 0 : speed)), options);
    touched.addEventListener("touchcancel", abort, options);
  }, { passive: true });
}
