// Detects a long press with a finger. Safari on iOS fires no `contextmenu` event, so a timer decides.

const HOLD_MS = 450;
const MOVE_MAX_PX = 10;

// Calls `pressed(element)` for descendants of `root` that match `selector`. Links keep the browser's own menu.
export function onLongPress(root, selector, pressed, signal) {
  let press = null; // { element, x, y, timer, fired }
  const cancel = () => {
    clearTimeout(press?.timer);
    press = null;
  };
  const fire = () => {
    if (press.fired || !press.element.isConnected) return;
    press.fired = true;
    pressed(press.element);
  };
  const on = (type, listener, passive = true) => root.addEventListener(type, listener, { passive, signal });

  on("touchstart", ({ target, touches }) => {
    cancel();
    const element = touches.length === 1 && !target.closest("a, button") && target.closest(selector);
    if (element) press = { element, x: touches[0].clientX, y: touches[0].clientY, timer: setTimeout(fire, HOLD_MS) };
  });
  on("touchmove", ({ touches: [{ clientX, clientY }] }) => {
    if (press && !press.fired && Math.hypot(clientX - press.x, clientY - press.y) > MOVE_MAX_PX) cancel();
  });
  on("touchcancel", cancel);
  on("touchend", (event) => {
    // Lifting the finger must not click what has opened under it.
    if (press?.fired && event.cancelable) event.preventDefault();
    cancel();
  }, false);
  addEventListener("contextmenu", (event) => {
    if (!press) return;
    event.preventDefault();
    fire();
  }, { signal });
}
