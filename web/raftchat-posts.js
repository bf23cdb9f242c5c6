// The send queue of raftchat.js: one post at a time, in order within each room, retried under its idempotency key. The
// request itself is passed in.

import { backoffMs, DELAY_MIN_MS, Problem } from "./raftchat-request.js";

const DELAY_MAX_MS = 3_000; // a user is waiting
const KEY_LIFE_MS = 23 * 3600_000; // nodes keep keys for 24 h at least
const tooOld = () => new Problem("It has waited for too long to be sent by itself.", { values: { cause: "waited_too_long" } });
const MOVE_AFTER = 4; // failed attempts to post before it goes to another node
const MOVES_MAX = 3; // for a failure that may be the message's own
const ITS_OWN_MAX = 4; // failures that may be a message's own, before those to other rooms go first
const CANNOT = new Set([429, 503, 507]); // the node takes no post now, whichever it is
const PERHAPS = new Set(["", "internal_error", "outcome_unknown"]); // codes that do not say that nothing was posted
const ANOTHER_LOGIN = new Set(["login_required", "token_invalid", "factor_required", "name_registered", "user_not_yours"]);

// The entries that wait for an earlier one of their room, which is `waiting` and `keepsTurn`. One that `overtakes` does not.
export function heldUp(entries) {
  const [rooms, held] = [new Set(), new Set()];
  for (const entry of entries) {
    if (entry.state !== "sending") continue;
    if (entry.waiting && entry.keepsTurn) rooms.add(entry.room);
    else if (rooms.has(entry.room) && !entry.waiting && !entry.overtakes) held.add(entry);
  }
  return held;
}

// An outbox in memory. A persistent one has the same methods.
export class MemoryOutbox {
  #entries = new Map();

  load() {
    return [...this.#entries.values()];
  }

  save(entry) {
    this.#entries.set(entry.key, { ...entry });
  }

  remove(key) {
    this.#entries.delete(key);
  }
}

export class Posts {
  #outbox;
  #io;
  #post;
  #tell;
  #move;
  #started = false;
  #entries = new Map(); // key → what is to be sent, oldest first
  #failures = new Map(); // key → how often it has failed in a way that may be its own
  #sending = false;
  #waiting = null; // what is to be tried again after the wait
  #pause = null; // ends that wait

  // post(entry): a promise of { ID, PostedAt }. tell(entry): it has changed. move(): go to another node.
  constructor(outbox, io, { post, tell, move }) {
    this.#outbox = outbox;
    this.#io = io;
    this.#post = post;
    // A listener's exception is rethrown later, so that it neither fails nor delays a post.
    this.#tell = (entry) => {
      try {
        tell(entry);
      } catch (error) {
        io.setTimeout(() => {
          throw error;
        });
      }
    };
    this.#move = move;
    for (const entry of outbox.load()) this.#adopt(entry);
  }

  get entries() {
    return [...this.#entries.values()];
  }

  has(key) {
    return this.#entries.has(key);
  }

  start() {
    this.#started = true;
    this.#sendAll();
  }

  stop() {
    this.#started = false;
    this.wake();
  }

  // Do not wait any longer before the next attempt.
  wake() {
    this.#pause?.();
  }

  send({ key = this.#io.newKey(), ...message }) {
    const entry = { ...message, key, at: this.#io.now(), state: "sending", problem: null, unsure: false };
    this.#entries.set(key, entry);
    this.#outbox.save(entry);
    this.#tell(entry);
    this.#goOn();
    return entry;
  }

  amend(key, change) {
    const entry = this.#entries.get(key);
    if (!entry) return;
    this.#outbox.save(Object.assign(entry, change));
    this.#tell(entry);
    this.#goOn();
  }

  // What failed is tried again: under its key, so that it is posted once whatever happened before.
  retry(key) {
    const entry = this.#entries.get(key);
    if (entry?.state !== "failed") return;
    if (!this.#isOld(entry)) {
      Object.assign(entry, { state: "sending", problem: null });
      this.#outbox.save(entry);
      this.#tell(entry);
      this.#goOn();
    } else {
      this.discard(key);
      this.send({ ...entry, key: this.#io.newKey() });
    }
  }

  // After a login, retries the posts that failed for lack of one.
  retryAs(user) {
    for (const { key, state, problem, user: as = user } of this.entries) {
      if (state === "failed" && as === user && ANOTHER_LOGIN.has(problem?.code)) this.retry(key);
    }
  }

  // It is not tried any more. If it is `unsure`, it may have been posted, or may yet be.
  discard(key) {
    const entry = this.#entries.get(key);
    if (!entry) return;
    this.#forget(entry);
    this.#tell({ ...entry, state: "discarded" });
    this.#goOn();
  }

  // Takes over an earlier client's entries. Those whose keys may have expired wait for `retry`.
  adopt(entries) {
    for (const entry of entries) this.#adopt(entry);
    this.#sendAll();
  }

  #adopt(entry) {
    const old = this.#isOld(entry);
    const problem = old ? tooOld() : (entry.problem ?? null);
    const adopted = { ...entry, state: old ? "failed" : entry.state, problem, unsure: !entry.waiting };
    this.#entries.set(entry.key, adopted);
    this.#tell(adopted);
  }

  // Nodes may have forgotten its key, so it must not be sent under it any more: it may have been posted.
  #isOld(entry) {
    return this.#io.now() - entry.at >= KEY_LIFE_MS;
  }

  #fail(entry, problem) {
    Object.assign(entry, { state: "failed", problem });
    const { message, status, code, values } = problem;
    this.#outbox.save({ ...entry, problem: { message, status, code, values } });
    this.#tell(entry);
  }

  #forget(entry) {
    this.#failures.delete(entry.key);
    this.#entries.delete(entry.key);
    this.#outbox.remove(entry.key);
  }

  // The oldest entry, but one that keeps failing lets other rooms go first. The order within a room is kept.
  #next() {
    const [first, held] = [new Map(), heldUp(this.#entries.values())];
    for (const entry of this.#entries.values()) {
      if (entry.state === "sending" && !entry.waiting && !held.has(entry) && !first.has(entry.room)) first.set(entry.room, entry);
    }
    const isBefore = (a, b) => this.#turns(a) <= this.#turns(b);
    return [...first.values()].reduce((next, entry) => (next && isBefore(next, entry) ? next : entry), null);
  }

  #turns({ key }) {
    return Math.floor((this.#failures.get(key) ?? 0) / ITS_OWN_MAX);
  }

  // The next entry does not wait for another's retry delay.
  #goOn() {
    if (this.#waiting && this.#next() !== this.#waiting) this.wake();
    this.#sendAll();
  }

  async #sendAll() {
    if (this.#sending || !this.#started) return;
    this.#sending = true;
    try {
      for (let failures = 0; this.#started; ) {
        const entry = this.#next();
        if (!entry) return;
        if (this.#isOld(entry)) {
          this.#fail(entry, tooOld());
          continue;
        }
        const problem = await this.#try(entry);
        if (!problem) {
          failures = 0;
          continue;
        }
        // A node that answers but cannot commit may be partitioned. A post that fails everywhere stops causing moves.
        const isNodes = CANNOT.has(problem.status) || this.#turns(entry) <= MOVES_MAX;
        if (isNodes && failures % MOVE_AFTER === MOVE_AFTER - 1) this.#move();
        const delay = backoffMs(failures++, this.#io.random, DELAY_MIN_MS, DELAY_MAX_MS);
        if (this.#next() !== entry) continue;
        this.#waiting = entry;
        await this.#wait(Math.max(problem.retryAfterMs * (problem.status === 429), delay));
      }
    } finally {
      this.#sending = false;
    }
  }

  // The problem, if it is to be tried again.
  async #try(entry) {
    const wasUnsure = entry.unsure;
    entry.unsure = true;
    const { posted, problem } = await this.#post(entry).then(
      (posted) => ({ posted }),
      (problem) => ({ problem }),
    );
    if (this.#entries.get(entry.key) !== entry) return null; // discarded meanwhile
    if (!problem) {
      this.#forget(entry);
      this.#tell(Object.assign(entry, { state: "sent", problem: null, ...posted }));
      return null;
    }
    if (!PERHAPS.has(problem.code)) entry.unsure = wasUnsure;
    if (!problem.passing && !problem.retryable) {
      this.#fail(entry, problem);
      return null;
    }
    if (!CANNOT.has(problem.status)) this.#failures.set(entry.key, (this.#failures.get(entry.key) ?? 0) + 1);
    // The key makes a retry safe, whether it was posted or not.
    entry.problem = problem;
    this.#tell(entry);
    return problem;
  }

  #wait(delay) {
    return new Promise((resolve) => {
      const timer = this.#io.setTimeout(resolve, delay);
      this.#pause = () => {
        this.#io.clearTimeout(timer);
        resolve();
      };
    }).finally(() => (this.#pause = this.#waiting = null));
  }
}
