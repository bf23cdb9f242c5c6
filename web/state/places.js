// Where the reader has left rooms and threads before their end. Knows neither network nor document.

const KEPT_MAX = 40;

/**
 * @typedef {import("./timeline.js").Timeline} Timeline
 * @typedef {object} Place Where a view stands.
 * @property {number} id The first message in view.
 * @property {number} offset The distance from the view's top to that message's text, in pixels.
 * @property {boolean} isScrolled Whether the reader has moved the view since the page placed it.
 * @typedef {{ room: string, thread: number, place: Place }} Left
 */

export class Places {
  /** @type {Left[]} The latest comes first. */
  all = [];

  /** @param {string} room */
  of(room, thread = 0) {
    return this.all.find((left) => left.room === room && left.thread === thread)?.place ?? null;
  }

  /**
   * Notes where a timeline stands. One without messages has not reached its former place yet.
   * @param {Pick<Timeline, "room" | "thread" | "window" | "following" | "place">} timeline
   */
  note({ room, thread, window, following, place }) {
    if (!window.messages.length) return;
    this.forget(room, thread);
    if (place && !following) this.all = [{ room, thread, place }, ...this.all].slice(0, KEPT_MAX);
  }

  /** @param {string} room @param {number} [thread] Without it, the room's own place goes with those of its threads. */
  forget(room, thread) {
    this.all = this.all.filter((left) => left.room !== room || left.thread !== (thread ?? left.thread));
  }
}
