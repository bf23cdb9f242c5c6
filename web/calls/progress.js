// The phase of a call, and the timeouts that end it. Uses neither the DOM nor a clock.

/** @typedef {import("./lists.js").List} List */
/** @typedef {"ringing" | "talking" | "awaiting_return" | "alone"} Phase */
/** @typedef {"declined" | "no_answer" | "hung_up" | "not_back" | "alone" | "over"} End */

export const RETURN_MS = 60_000; // for the other of two, after a reload or a loss
export const ALONE_MS = 10 * 60_000;
export const LAST_RING_MS = 2000; // an answer to the last ring may still be on its way

export class Progress {
  /** @type {Phase} */
  phase = "alone";
  /** @type {End | null} Why the participant should leave now. */
  end = null;
  /** @type {number | null} When somebody else was first there. */
  talkingSince = null;
  #me;
  #others;
  #hasRung = false;
  #hadOthers = false;
  /** @type {number | null} */
  #aloneSince = null;
  /** @type {number | null} */
  #unansweredSince = null;

  /** @param {string} me @param {string[]} direct The people of a direct room; none for another room. */
  constructor(me, direct) {
    this.#me = me;
    this.#others = direct.filter((user) => user !== me);
  }

  /**
   * Before the call is joined. If it ends while the browser asks for the microphone, joining would begin a new one, which rings.
   * @param {List | undefined} list @param {boolean} isCurrent Whether a missing list means that there is no call.
   */
  prepare(list, isCurrent) {
    this.#hadOthers ||= Boolean(list?.Participants.some(({ User }) => User !== this.#me));
    this.end = this.#hadOthers && isCurrent && !list ? "over" : null;
  }

  /**
   * @param {number} now
   * @param {{ peers: unknown[], lastDeparture: { hungUp: boolean } | null }} call
   * @param {List | undefined} list Missing while no node tells it.
   */
  update(now, { peers, lastDeparture }, list) {
    this.end = null;
    if (peers.length) {
      this.phase = "talking";
      this.talkingSince ??= now;
      this.#aloneSince = null;
      return;
    }
    const waited = now - (this.#aloneSince ??= now);
    const isPair = this.#others.length === 1;
    if (this.talkingSince === null) {
      this.#followRinging(now, list);
      // The ringing began before this device joined, or its end was lost with the node.
      if (isPair && waited >= RETURN_MS) this.end ??= "no_answer";
    } else {
      this.phase = isPair ? "awaiting_return" : "alone";
      if (isPair) this.end = lastDeparture?.hungUp ? "hung_up" : waited >= RETURN_MS ? "not_back" : null;
    }
    if (waited >= ALONE_MS) this.end ??= "alone";
  }

  /** @param {number} now @param {List | undefined} list */
  #followRinging(now, list) {
    const { Participants = [], Ringing = [], Declined = [] } = list ?? {};
    const isOnlyMe = Participants.length > 0 && Participants.every(({ User }) => User === this.#me);
    this.#hasRung ||= isOnlyMe && Ringing.length > 0;
    const isUnanswered = isOnlyMe && !Ringing.length && (this.#hasRung || Declined.length > 0);
    this.phase = this.#hasRung ? "ringing" : "alone";
    this.#unansweredSince = isUnanswered ? (this.#unansweredSince ?? now) : null;
    if (this.#unansweredSince === null) return;
    if (this.#others.every((user) => Declined.includes(user))) this.end = "declined";
    else if (now - this.#unansweredSince >= LAST_RING_MS) this.end = "no_answer";
  }
}
