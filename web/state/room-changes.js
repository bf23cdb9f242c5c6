// Changes to the user's rooms (read marks, stars, …) that the cluster has not confirmed. The browser stores them, so
// they survive a failed node and a closed tab. A guest's stay here for good.

import { read, readText, write } from "./storage.js";

const PARALLEL_MAX = 3; // a node may hold a mark for a second, and a browser has six connections to it
const RETRY_MS = 500;
const RETRY_MAX_MS = 30_000;
const QUICK_RETRIES = 8; // enough for an election
const ROOMS_MAX = 2000;

export class RoomChanges {
  #name;
  #chat;
  #settled;
  #text = null; // what was stored when it was last read
  #epoch = 0; // the epoch of the read marks; 0: unknown
  #rooms = new Map(); // name → { Joined, Starred, Notify, ReadID, back }, each optional; the latest comes last
  #sending = new Map(); // name → the promise of its request
  #isPaused = true;
  #failures = 0;
  #retry = 0;

  // owner: an account's ID, or 0. settled(room, answer, problem): the cluster took a change, or refused it.
  constructor(owner, chat, settled) {
    this.#name = `changes.${owner}`;
    this.#chat = chat;
    this.#settled = settled;
    this.refresh();
  }

  get(room) {
    return this.#rooms.get(room) ?? {};
  }

  // changes: [room, change] pairs.
  add(changes) {
    this.refresh();
    this.#epoch ||= this.#chat.epoch ?? 0;
    for (const [room, change] of changes) {
      const merged = { ...this.get(room), ...change };
      this.#rooms.delete(room);
      this.#rooms.set(room, merged);
      if (this.#rooms.size > ROOMS_MAX) this.#rooms.delete(this.#rooms.keys().next().value);
    }
    this.#save();
    this.#sendAll();
  }

  // Resolves once the change is confirmed, or waits for a retry. Throws the Problem if the cluster refuses it.
  async submit(room, change) {
    const earlier = this.#sending.get(room);
    this.add([[room, change]]);
    if (earlier) await earlier;
    const refusal = await this.#sending.get(room);
    if (refusal) throw refusal;
  }

  // IDs of another epoch name other messages.
  setEpoch(epoch) {
    this.refresh();
    if (!epoch || epoch === this.#epoch) return;
    for (const [room, { ReadID }] of this.#epoch ? this.#rooms : []) this.#remove(room, { ReadID });
    this.#epoch = epoch;
    this.#save();
  }

  resume() {
    this.#isPaused = false;
    this.#sendAll();
  }

  // Requests under way are given up: their node may never answer.
  pause() {
    this.#isPaused = true;
    this.#sending.clear();
    clearTimeout(this.#retry);
    this.#retry = this.#failures = 0;
  }

  // The page may be about to end: send what waits, in requests that outlive it.
  flush() {
    if (this.#isPaused) return;
    for (const room of [...this.#rooms.keys()].slice(-2 * PARALLEL_MAX)) this.#send(room, true);
  }

  // Reads what other tabs have stored.
  refresh() {
    const text = readText(this.#name);
    if (text === this.#text) return;
    this.#text = text;
    const { epoch = this.#epoch, rooms = [] } = read(this.#name, {});
    this.#epoch = epoch;
    this.#rooms = new Map(rooms);
  }

  #sendAll() {
    if (this.#isPaused || this.#retry) return;
    for (const room of [...this.#rooms.keys()].reverse()) {
      if (this.#sending.size >= PARALLEL_MAX) return;
      if (!this.#sending.has(room)) this.#send(room, false);
    }
  }

  #send(room, keepalive) {
    const { back = false, ...change } = this.get(room);
    const end = (answer, problem) => {
      if (this.#sending.get(room) !== request) return null;
      this.#sending.delete(room);
      if (problem && (problem.passing || problem.status === 401)) return this.#sendLater();
      this.#failures = 0;
      this.refresh();
      this.#remove(room, change);
      this.#save();
      this.#settled(room, answer, problem);
      this.#sendAll();
      return problem;
    };
    const request = this.#chat.setMyRoom(room, change, { back, keepalive }).then(end, (problem) => end(null, problem));
    this.#sending.set(room, request);
  }

  #sendLater() {
    const again = () => {
      this.#retry = 0;
      this.#sendAll();
    };
    const delay = () => Math.min(RETRY_MS * 2 ** Math.max(0, this.#failures++ - QUICK_RETRIES), RETRY_MAX_MS);
    this.#retry ||= setTimeout(again, delay());
  }

  // What was changed again meanwhile stays.
  #remove(room, change) {
    const left = { ...this.get(room) };
    for (const [member, value] of Object.entries(change)) if (left[member] === value) delete left[member];
    if (left.ReadID === undefined) delete left.back;
    if (Object.keys(left).length) this.#rooms.set(room, left);
    else this.#rooms.delete(room);
  }

  #save() {
    write(this.#name, this.#rooms.size ? { epoch: this.#epoch, rooms: [...this.#rooms] } : null);
    this.#text = readText(this.#name);
  }
}
