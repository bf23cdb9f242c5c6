// What one view shows of one room: a window of messages and the reader's place in it.
// A `History` (history.js) fills it. Knows neither the network nor the document.

import { Quotes } from "./quotes.js";
import { MessageWindow } from "./window.js";

export class Timeline {
  #listeners = new Set();
  history = null; // set by the session
  room = "";
  thread = 0; // shows only this message and its replies; 0: the whole room
  readMark = null; // a thread's: { start(), read(id, isLast) }, as `Threads` has them
  window = new MessageWindow();
  quotes = new Quotes(this);
  /** @type {{ id: number, mark?: boolean, offset?: number } | "end" | null} */
  show = null; // where the view scrolls next; the view clears it
  /** @type {import("./places.js").Place | null} */
  place = null; // where the view stands; the view sets it
  divider = null; // the line "New" goes after this ID, which may be 0; null: no line
  keepsUnread = false; // a reply must not mark the thread as read, as when a mention was not on screen; the view sets it
  marks = []; // breaks in the history: { after: ID, text }
  following = true; // the view is at the end and stays there
  below = 0; // how many messages arrived below the view
  loading = false;
  problem = ""; // why the room cannot be shown
  refused = false; // the room cannot exist, or the user may not see it

  // listener({ history }): `history` is false if messages arrived live. Returns a function that unsubscribes.
  on(listener) {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  loadOlder() {
    return this.history.loadOlder();
  }

  loadNewer() {
    return this.history.loadNewer();
  }

  toEnd() {
    return this.history.toEnd();
  }

  // The user has seen everything up to this message.
  read(id) {
    this.history.read(id === this.window.last ? this.window.end : id);
  }

  // Stops loading and frees the messages.
  close() {
    this.#listeners.clear();
    this.reset("");
    this.history.close();
  }

  // ---- for the session and the history

  changed({ history = true } = {}) {
    for (const listener of [...this.#listeners]) listener({ history });
  }

  reset(room) {
    this.room = room;
    this.window.clear();
    this.show = this.place = null;
    this.divider = null;
    this.marks = [];
    this.following = true;
    this.below = 0;
    this.loading = true;
    this.problem = "";
    this.refused = false;
  }

  loaded(detail) {
    this.loading = false;
    this.problem = "";
    this.refused = false;
    this.changed(detail);
  }

  fail(text, refused = false) {
    this.loading = false;
    this.problem = text;
    this.refused = refused;
    this.changed();
  }
}
