// One key that leads through all that is unread: down the open thread and room, then on to the next place.
// It ends in the inbox, which says that nothing is left.

import { goTo, goToThread } from "../frame/parts.js";
import { hasNews, hasUnread } from "../frame/rooms.js";
import { letterOf } from "../ui/keys.js";

const ABOVE_PX = 72; // the line "New" and the bar above it stay in view
const PAGE_SHARE = 0.8;

/** @typedef {import("../app.js").App} App */

/**
 * Brings the first unread message to the top, which reads those below it. Returns false if there is nothing to show.
 * @param {App} app @param {import("../state/timeline.js").Timeline} timeline @param {HTMLElement} scroll
 */
function advance({ store, threads }, timeline, scroll) {
  const { room, thread, window, loading } = timeline;
  const history = /** @type {import("../state/history.js").History} */ (/** @type {unknown} */ (timeline.history));
  const known = store.rooms.get(room);
  if (loading || history.isConfirming) return true;
  // The user has just marked it as unread.
  if (history.isHeld || (thread ? !store.account : !known || !hasUnread(known))) return false;
  const readID = thread ? Math.max(thread, threads.readID(thread)) : known.readID;
  const first = window.messages.find((/** @type {any} */ { ID, User }) => ID > readID && User !== store.name);
  if (first ? window.hasOlder && window.first > readID + 1 : window.hasNewer) {
    history.load(0);
    return true;
  }
  const row = first && scroll.querySelector(`[data-id="${first.ID}"]`);
  if (!row) return false;
  const [box, view, before] = [row.getBoundingClientRect(), scroll.getBoundingClientRect(), scroll.scrollTop];
  const distance = box.top - view.top - ABOVE_PX;
  // It may be higher than the view.
  scroll.scrollTop += distance < 1 && box.bottom > view.bottom ? view.height * PAGE_SHARE : distance;
  return Math.abs(scroll.scrollTop - before) >= 1;
}

/**
 * Direct messages and mentions come first, then threads, then the other rooms.
 * @param {App} app @returns {{ room: string, thread: number } | undefined}
 */
function nextPlace({ store, inbox, beside }) {
  const isOpen = store.shown === "room";
  const rooms = [...store.rooms].filter(([name, room]) => room.joined && hasNews(store, name));
  const places = (/** @type {boolean} */ forUser) =>
    rooms.filter(([, { direct, mentions }]) => Boolean(direct || mentions) === forUser).map(([room]) => ({ room, thread: 0 }));
  const isElsewhere = (/** @type {{ room: string, thread: number }} */ { room, thread }) =>
    !isOpen || room !== store.room || (thread > 0 && thread !== beside.shown);
  return [...places(true), ...inbox.threads, ...places(false)].find(isElsewhere);
}

/** @param {App} app */
function goToNextUnread(app) {
  const { store, beside, find } = app;
  if (store.shown === "room") {
    if (beside.timeline && advance(app, beside.timeline, find("thread-scroll"))) return;
    if (beside.covers && store.rooms.get(store.room)?.unread) return beside.close();
    if (advance(app, store.timeline, find("scroll"))) return;
  }
  const place = nextPlace(app);
  if (!place) location.hash = "#//inbox";
  else if (place.thread) goToThread(app, place.room, place.thread);
  else {
    app.session.cache.places.forget(place.room, 0);
    goTo(store, place.room);
  }
}

/** @param {App} app */
export function mountNextUnread(app) {
  addEventListener("keydown", (event) => {
    if (letterOf(event) !== "j" || !event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
    if (app.store.barred || document.querySelector("dialog[open]")) return;
    event.preventDefault();
    // A held key would read everything unseen.
    if (!event.repeat) goToNextUnread(app);
  });
}
