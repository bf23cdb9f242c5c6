// Loads the room list, page by page: an account's from /me/rooms, else from /rooms. Does not know the document.

import { backoffMs } from "../raftchat-request.js";
import { asciiPunctuated } from "../text/names.js";
import { takeExpired } from "./retention.js";
import { takeSettings } from "./room-settings.js";

const RETRY_MS = 2000;
const RETRY_MAX_MS = 30_000;
const PAUSE_MS = 500; // between pages, because all clients of a restarted node load at once
const AGE_MAX_MS = 5 * 60_000;
const ROOMS_MAX = 10_000; // rooms beyond are loaded when they are looked for

export class RoomList {
  #store;
  #chat;
  #read;
  #unread;
  #now;
  #next = 0;
  #loadedAt = 0;
  #loads = 0;
  #overloads = 0; // requests in a row that the node refused as busy, or did not answer in time
  #complete = false; // the background load has finished once
  isKnown = false; // the first page has arrived
  #first = null; // the latest request for the first page, until one of this era has arrived
  #isCurrent = false;
  #restored = []; // names from the device, which a list that is on its way may lack
  #guess = null; // while the user is unknown: { identified, isAccount }
  isOnePage = true;
  index = 0; // the log index of the first page
  era = 0; // rises when answers under way become worthless

  // read: a `reader`; now(): ms
  constructor(store, chat, { read, unread, now }) {
    this.#store = store;
    this.#chat = chat;
    this.#read = read;
    this.#unread = unread;
    this.#now = now;
    store.on("outdated", (name) => this.lookUp(name));
  }

  // Called at start and after each reconnection. Resolves with the first page; the rest follows in the background.
  load() {
    this.#loads += 1;
    this.#loadedAt = this.#now();
    if (!this.#store.rooms.size) this.#complete = false;
    const loaded = this.#loadAfter("", 0, this.#loads);
    if (!this.#isCurrent) this.#first = loaded;
    return loaded;
  }

  // Lets the list be requested before the promise `identified` has told whether the user has an account.
  expect(identified, isAccount) {
    this.#guess = { isAccount, identified: identified.then(() => (this.#guess = null)) };
  }

  get isGuessing() {
    return this.#guess !== null;
  }

  get isCurrent() {
    return this.#isCurrent;
  }

  // Shows records that the device has kept, unless a node has answered. Any later record replaces them.
  restore(rooms) {
    if (this.isKnown) return;
    this.#restored = rooms.map(({ Name }) => Name);
    this.#take({ rooms, index: 0, isShared: true });
    this.#store.changed("rooms");
  }

  // The account or the epoch has changed.
  invalidate() {
    this.era += 1;
    this.#isCurrent = false;
  }

  // Waits for the room's read mark. Resolves to false if the list could not be read.
  async knows(name) {
    for (let awaited = null; this.#first && awaited !== this.#first; ) await (awaited = this.#first);
    const { rooms, roomsAfter } = this.#store;
    if (this.#unread.isShared && roomsAfter !== null && !rooms.has(name)) await this.lookUp(name);
    return this.#isCurrent;
  }

  lookUp(name) {
    return this.#findInto({ prefix: name, limit: 1 });
  }

  async #fetch(query) {
    const [guess, era] = [this.#guess, this.era];
    const isAccount = () => this.#store.account !== null;
    let asked = this.#ask(query, guess?.isAccount ?? isAccount());
    if (guess) {
      asked.catch(() => {});
      await guess.identified;
      if (guess.isAccount !== isAccount()) asked = this.#ask(query, isAccount());
    }
    const page = await asked;
    if (era !== this.era) throw new Error(/* untranslated */ "the list is of another account or epoch");
    return page;
  }

  #ask(query, isAccount) {
    return this.#read(async (freshness) =>
      isAccount ? { ...(await this.#chat.myRooms({ ...query, ...freshness })), isShared: true } : this.#chat.rooms({ ...query, ...freshness }));
  }

  // Only the rooms on screen hear what retention removes, so a visible page reloads the list now and then.
  refresh() {
    if (!this.#store.barred && this.#now() - this.#loadedAt >= AGE_MAX_MS) this.load();
  }

  // count: how many rooms the pages before had.
  async #loadAfter(after, count, load) {
    const store = this.#store;
    const before = new Set(store.rooms.keys());
    clearTimeout(this.#next);
    try {
      const page = await this.#fetch(after ? { after } : {});
      const last = page.rooms.at(-1)?.Name ?? "";
      const inPage = new Set(page.rooms.map(({ Name }) => Name));
      // A room that was listed before, and would be in this page, is gone. Code points are how the server sorts.
      const isHere = (name) => byCodePoints(name, after) > 0 && (!page.more || byCodePoints(name, last) < 0);
      for (const name of [...before, ...this.#restored.splice(0)]) {
        if (!inPage.has(name) && isHere(name) && store.rooms.delete(name)) store.changed("unlisted", name);
      }
      if (!after) [this.index, this.isOnePage] = [page.index, !page.more];
      this.#take(page);
      const loaded = count + page.rooms.length;
      const ends = !page.more || loaded >= ROOMS_MAX;
      // A complete list stays complete while it is reloaded.
      if (ends || !this.#complete) store.roomsAfter = page.more ? last : null;
      this.#complete ||= ends;
      this.isKnown = this.#isCurrent = true;
      this.#first = null;
      this.#overloads = 0;
      if (ends) this.#unread.carryOver();
      store.changed("rooms");
      if (!ends) this.#later(PAUSE_MS, () => this.#loadAfter(last, loaded, load), load);
    } catch (problem) {
      // All pages of an overloaded node fail together, and must not return together.
      const isOverloaded = problem.busy || problem.timedOut;
      const spread = isOverloaded ? backoffMs(++this.#overloads, Math.random, RETRY_MS, RETRY_MAX_MS) : 0;
      const delay = Math.max(RETRY_MS, problem.retryAfterMs ?? 0) + spread;
      this.#later(delay, () => store.connection.name === "open" && this.#loadAfter(after, count, load), load);
    }
  }

  // Only the latest load continues.
  #later(delay, call, load) {
    if (load !== this.#loads) return;
    clearTimeout(this.#next);
    this.#next = setTimeout(call, delay);
  }

  async more() {
    const store = this.#store;
    const after = store.roomsAfter;
    if (after === null) return;
    await this.#findInto({ after }, (page) => {
      if (store.roomsAfter === after) store.roomsAfter = page.more ? page.rooms.at(-1).Name : null;
    });
  }

  // Tries several spellings, because the server compares exactly.
  async find(text) {
    if (this.#store.roomsAfter === null || !text) return;
    const spellings = new Set([text, text.normalize("NFD"), text.toLowerCase(), asciiPunctuated(text)]);
    await Promise.all([...spellings].map((prefix) => this.#findInto({ prefix, limit: 100 })));
  }

  async #findInto(query, then = () => {}) {
    try {
      const page = await this.#fetch(query);
      this.#take(page);
      then(page);
      this.#store.changed("rooms");
    } catch {
      // The list stays as it is; the connection's state tells that something is wrong.
    }
  }

  #take({ rooms, index, isShared = false }) {
    this.#unread.visit(index, isShared);
    for (const listed of rooms) this.note(listed, index);
  }

  // One room, as it was at that log index.
  note(listed, index) {
    const { Name, FirstID, LastID, LastPostedAt, Role } = listed;
    const room = this.#store.noteRoom(Name);
    room.role = Role ?? "";
    if (!room.isTopicLive) room.topic = listed.Topic ?? "";
    if (!room.isNoteLive) room.noteVersion = listed.NoteVersion;
    if (!room.areSettingsLive) takeSettings(this.#store, Name, listed, listed.Aliases);
    room.linesVersion = Math.max(room.linesVersion ?? 0, listed.LinesVersion ?? 0);
    if (!room.areTasksLive) room.openTasks = listed.OpenTasks ?? 0;
    Object.assign(room, { isNotes: Boolean(listed.Notes), isNew: Boolean(listed.New), isInvited: Boolean(listed.Invited) });
    room.external = Boolean(listed.External);
    room.firstID = FirstID;
    room.retention = listed.Retention ?? null;
    takeExpired(this.#store, Name, FirstID ? FirstID - 1 : LastID);
    if (LastID > room.lastID) Object.assign(room, { lastID: LastID, lastAt: LastPostedAt ?? "" });
    this.#unread.listed(listed, index);
  }
}

const isSurrogate = (unit) => unit >= 0xd800 && unit < 0xe000;

// JavaScript compares UTF-16 units, which sorts surrogate pairs too early.
export function byCodePoints(a, b) {
  let at = 0;
  while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at += 1;
  if (at === a.length || at === b.length) return a.length - b.length;
  const [left, right] = [a.charCodeAt(at), b.charCodeAt(at)];
  return Number(isSurrogate(left)) - Number(isSurrogate(right)) || left - right;
}
