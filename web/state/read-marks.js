// Read marks that the browser keeps for all its tabs. They are a guest's: an account's are on the cluster.

import { read, readText, write } from "./storage.js";

export class ReadMarks {
  #name;
  #max;
  #text = null; // what was stored when it was last looked at
  #epoch = 0; // the cluster's epoch, which rises with a restore; 0: unknown
  #from = 0; // the log index at the first visit
  #lowered = 0; // how often a mark was lowered; tells other tabs to replace theirs
  #rooms = new Map(); // name → ID, the one that was set last at the end

  constructor(name = "seen", max = 2000) {
    this.#name = name;
    this.#max = max;
    this.refresh();
  }

  get epoch() {
    return this.#epoch;
  }

  // Whether `upTo` means anything yet.
  covers(room) {
    return this.#from > 0 || this.#rooms.has(room);
  }

  lower(room, id) {
    this.refresh();
    this.#rooms.set(room, id);
    this.#lowered += 1;
    this.#save();
  }

  // 0: nobody has read there yet.
  get(room) {
    return this.#rooms.get(room) ?? 0;
  }

  // The mark or, in a room that was never read, the log index at the first visit.
  upTo(room) {
    return this.#rooms.get(room) ?? this.#from;
  }

  // Only raises the mark. Beyond the limit, the oldest marks are merged into `#from`.
  set(room, id) {
    this.refresh();
    const mark = Math.max(id, this.get(room));
    this.#rooms.delete(room);
    this.#rooms.set(room, mark);
    while (this.#rooms.size > this.#max) {
      const [oldest, covered] = this.#rooms.entries().next().value;
      this.#rooms.delete(oldest);
      this.#from = Math.max(this.#from, covered);
    }
    this.#save();
  }

  // Notes the cluster's epoch (0: unknown) and log index.
  visit(epoch, index) {
    this.refresh();
    const before = [this.#epoch, this.#from].join();
    if (epoch > this.#epoch) {
      if (this.#epoch) this.#forget();
      this.#epoch = epoch;
    }
    this.#from ||= index;
    if ([this.#epoch, this.#from].join() !== before) this.#save();
  }

  // Drops the marks of another epoch, unless another tab has done so.
  restored(epoch) {
    this.refresh();
    if (epoch === this.#epoch) return;
    this.#forget();
    this.#epoch = epoch;
    this.#save();
  }

  // Another tab may have stored something.
  refresh() {
    const text = readText(this.#name);
    if (text === this.#text) return;
    this.#text = text;
    const { epoch = 0, from = 0, lowered = 0, rooms = [] } = read(this.#name, {});
    if (epoch < this.#epoch) return;
    if (epoch > this.#epoch && this.#epoch) this.#forget();
    this.#epoch = epoch;
    this.#from = Math.max(this.#from, from);
    if (lowered > this.#lowered) [this.#lowered, this.#rooms] = [lowered, new Map(rooms)];
    for (const [room, id] of rooms) if (id > this.get(room)) this.#rooms.set(room, id);
  }

  #forget() {
    this.#from = 0;
    this.#rooms.clear();
  }

  #save() {
    write(this.#name, { epoch: this.#epoch, from: this.#from, lowered: this.#lowered, rooms: [...this.#rooms] });
    this.#text = readText(this.#name);
  }
}
