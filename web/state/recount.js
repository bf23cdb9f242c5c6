// Asks again for the unread counts that are in doubt, in few requests however often that happens.

import { UNREAD_MAX } from "./tally.js";

const GATHER_MS = 200; // also lets the open room be read first, which saves its request
const PAUSE_MS = 1000;
const LOOKUPS_MAX = 4; // for more rooms, the whole list is cheaper
const COUNTED_MAX = 30; // less active rooms show as unread without a number

export class Recount {
  #store;
  #chat;
  #read;
  #unread;
  #list;
  #wanted = new Set();
  #isBusy = false;

  // read: a `reader`; unread: Unread; list: RoomList.
  constructor(store, chat, { read, unread, list }) {
    this.#store = store;
    this.#chat = chat;
    this.#read = read;
    this.#unread = unread;
    this.#list = list;
  }

  want(name) {
    this.#wanted.add(name);
    if (!this.#isBusy) setTimeout(() => this.#run(), GATHER_MS);
    this.#isBusy = true;
  }

  async #run() {
    const names = [...this.#wanted].filter((name) => this.#store.rooms.has(name));
    this.#wanted.clear();
    try {
      if (!this.#unread.isShared) await this.#countHere(names);
      else if (names.length > LOOKUPS_MAX && this.#list.isOnePage) await this.#list.load();
      else for (const name of names) await this.#list.lookUp(name);
    } finally {
      this.#isBusy = this.#wanted.size > 0;
      if (this.#isBusy) setTimeout(() => this.#run(), PAUSE_MS);
    }
  }

  async #countHere(names) {
    const { era } = this.#list;
    const lastID = (name) => this.#store.rooms.get(name)?.lastID ?? 0;
    let left = COUNTED_MAX;
    for (const name of names.sort((a, b) => lastID(b) - lastID(a))) {
      const after = this.#unread.readID(name);
      if (after >= lastID(name)) continue;
      const ask = (freshness) => this.#chat.messages(name, { after, ...freshness }, UNREAD_MAX);
      const page = left-- > 0 ? await this.#read(ask).catch(() => null) : null;
      if (era !== this.#list.era) return;
      this.#unread.counted(name, after, page);
    }
  }
}
