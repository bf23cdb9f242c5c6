// Small helpers for views: elements, deferred drawing, dates and addresses.

import { locale } from "../text/i18n.js";

// `attributes` may also have `className` and `text`. An attribute that is false or null is left out.
export function element(name, attributes = {}, ...children) {
  const made = document.createElement(name);
  for (const key in attributes) {
    const value = attributes[key];
    if (key === "text") made.textContent = value;
    else if (key === "className") made.className = value;
    else if (value !== false && value !== null) made.setAttribute(key, value === true ? "" : value);
  }
  if (children.length) made.append(...children);
  return made;
}

// Safari has `checkVisibility` only since 17.4.
export const isRendered = (element) => element.checkVisibility?.() ?? element.getClientRects().length > 0;

// Without a mouse, focusing a field opens a keyboard that covers much of the screen.
export const hasMouse = () => matchMedia("(pointer: fine)").matches;

// The sidebar is a drawer then, and the header has fewer buttons.
export const isNarrow = () => matchMedia("(max-width: 720px)").matches;

// Returns a function that schedules one `draw` for the next frame. Hidden tabs have no frames, and use a timer.
export function soon(draw) {
  let scheduled = false;
  return () => {
    if (scheduled) return;
    scheduled = true;
    const run = () => {
      scheduled = false;
      draw();
    };
    if (document.hidden) setTimeout(run, 250);
    else requestAnimationFrame(run);
  };
}

const full = new Intl.DateTimeFormat(locale, { dateStyle: "full", timeStyle: "medium" });
const clock = new Intl.DateTimeFormat(locale, { timeStyle: "short" });
const short = new Intl.DateTimeFormat(locale, { day: "numeric", month: "short" });
const date = new Intl.DateTimeFormat(locale, { dateStyle: "medium" });
const moment = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" });
export const dateText = (at) => date.format(at);
export const momentText = (at) => moment.format(at);
export const fullText = (date) => full.format(date);
export const clockText = (date) => clock.format(date);

// The time if it is today, else the date, with its year if that is another.
export function briefText(at) {
  const now = new Date();
  if (at.toDateString() === now.toDateString()) return clock.format(at);
  return (at.getFullYear() === now.getFullYear() ? short : date).format(at);
}

// The address of a room, or of a message in it.
export function permalink(room, id = 0) {
  return `#/${encodeURIComponent(room)}${id ? `/${id}` : ""}`;
}
