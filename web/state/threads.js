// Threads as the account has them: whether it follows one, how far it has read, and the summaries that the open room
// shows. A summary is read once and then follows the stream. The store's topic "threads" tells of each change.

import { coalesced } from "./coalesce.js";

const IDS_MAX = 100; // in one request
const PEOPLE_MAX = 3;
const KEPT_MAX = 2000; // threads
const GATHER_MS = 100; // a reply and its thread's new count are two frames
const MARK_PAUSE_MS = 1000;
const RETRY_MS = 5000;

/**
 * @typedef {import("../protocol.js").Message} Message
 * @typedef {import("../protocol.js").MyThread} MyThread
 * @typedef {{ following?: boolean, readID: number, isBack?: boolean }} Place `isBack`: it may lie below "all read".
 * @typedef {object} Known What the cluster said of a thread at a log index.
 * @property {MyThread} thread
 * @property {number} index
 * @property {number} [askedAt] The first message's `Replies` when this was asked for.
 * @property {boolean} isSettled The room was read by then, so reading it does not lower `Unread`.
 * @property {boolean} [isStale]
 * @typedef {{ unread: number, people: string[], lastAt: string }} Summary
 */

/** @template K, V @param {Map<K, V>} map @param {K} key @param {V} value */
function remember(map, key, value) {
  map.delete(key);
  map.set(key, value);
  if (map.size > KEPT_MAX) map.delete(/** @type {K} */ (map.keys().next().value));
}

const pause = (/** @type {number} */ ms) => new Promise((resolve) => setTimeout(resolve, ms));

export class Threads {
  #store;
  #chat;
  /** @type {Map<number, Place>} By the ID of the first message, in all rooms. */
  #places = new Map();
  /** @type {Map<number, Known>} Of the open room. */
  #known = new Map();
  /** @type {Map<number, Message[]>} Replies that came live in the open room, by thread. */
  #live = new Map();
  /** @type {Message[]} */
  #wanted = [];
  /** @type {Map<number, { room: string, readID: number }>} */
  #unsent = new Map();
  #turn = 0; // rises when answers under way become worthless
  #readBefore = 0;
  #isRoomRead = false;
  #load = coalesced(() => this.#readWanted());
  #send = coalesced(() => this.#sendMarks());

  /** @param {import("./store.js").Store} store @param {import("../app.js").Chat} chat */
  constructor(store, chat) {
    this.#store = store;
    this.#chat = chat;
    let account = store.account?.ID;
    store.on("account", () => {
      if (account !== store.account?.ID) this.#startOver();
      account = store.account?.ID;
    });
    store.on("room", () => this.#forgetRoom());
    chat.on("reset", () => this.#startOver());
    let isFirst = true;
    chat.on("hello", () => {
      // A resumed stream does not repeat what other devices did.
      if (!isFirst) this.#doubt(() => true);
      isFirst = false;
    });
    chat.on("message", (room, message) => {
      if (room !== store.room || !message.Thread) return;
      const { ID, User, PostedAt, Thread, ThreadOnly, Moved } = message;
      remember(this.#live, Thread, [...(this.#live.get(Thread) ?? []), { ID, User, PostedAt, Thread, ThreadOnly, Moved }]);
      store.changed("threads");
    });
    chat.on("deleted", (room, id) => {
      if (room !== store.room) return;
      for (const [root, replies] of this.#live) this.#live.set(root, replies.filter(({ ID }) => ID !== id));
      store.changed("threads");
    });
    chat.onFrame("threads", "MyThread", ({ MyThread: thread }) => {
      if (thread.Back) return this.#goBack(thread.ID, thread.ReadID);
      const isNews = thread.ReadID > this.readID(thread.ID);
      this.#note(thread.ID, thread.ReadID, thread.Following);
      this.#doubt((known) => isNews && known.thread.ID === thread.ID && this.#unreadOf(known) > 0);
    });
    chat.on("myroom", ({ Name, Unread }) => {
      if (Name !== store.room || Unread || this.#isRoomRead) return;
      this.#isRoomRead = true;
      store.changed("threads");
    });
    chat.onFrame("inbox", "AllRead", ({ AllRead }) => this.allRead(AllRead.UpTo));
  }

  /** @param {number} [root] @returns {boolean | undefined} Undefined if that is not known. */
  follows(root = 0) {
    return this.#places.get(root)?.following;
  }

  /** Whether a message was seen, in its room, its thread or the inbox. @param {string} room @param {Message} message */
  isRead(room, { ID, Thread = 0, ThreadOnly }) {
    if (ThreadOnly) return ID <= this.readID(Thread);
    const { readID = 0, doneID = 0 } = this.#store.rooms.get(room) ?? {};
    return ID <= Math.max(this.#places.get(Thread)?.readID ?? 0, readID, doneID);
  }

  /** @param {Message} first Of the open room. @returns {Summary | null} */
  summary({ ID }) {
    const { room, name, account } = this.#store;
    const [known, live] = [this.#known.get(ID), this.#liveOf(ID)];
    const lastAt = (live.at(-1)?.Moved ?? live.at(-1))?.PostedAt ?? known?.thread.LastReplyAt;
    if (!lastAt) return null;
    const people = new Set([...live.map(({ User }) => User).reverse(), ...(known?.thread.People ?? [])]);
    const unseen = account ? live.filter((reply) => reply.User !== name && (!reply.Moved || this.follows(ID)) && !this.isRead(room, reply)) : [];
    return { unread: (known ? this.#unreadOf(known) : 0) + unseen.length, people: [...people].slice(0, PEOPLE_MAX), lastAt };
  }

  /** Reads the summaries that these messages of the open room lack. @param {Message[]} messages */
  want(messages) {
    this.#wanted = messages;
    if (this.#missing().length) this.#load();
  }

  /**
   * Resolves to the ID after which a thread has unread replies, or to null if it has none or that is not known.
   * @param {string} room @param {number} root
   */
  async start(room, root) {
    if (!this.#store.account) return null;
    const [thread] = (await this.#ask(room, [{ ID: root }])) ?? [];
    return thread?.Unread ? Math.max(root, this.readID(root)) : null;
  }

  /** @param {string} room @param {number} root @param {number} id @param {boolean} isLast No reply follows it. */
  read(room, root, id, isLast) {
    if (!this.#store.account || id <= Math.max(root, this.readID(root))) return;
    this.#note(root, id);
    const known = this.#known.get(root);
    if (known && isLast) known.thread = { ...known.thread, Unread: 0 };
    this.#unsent.set(root, { room, readID: id });
    this.#store.changed("threads");
    this.#send();
  }

  /** Makes this reply the first unread one. Throws Problem. @param {string} room @param {number} root @param {number} id */
  async markUnread(room, root, id) {
    this.#unsent.delete(root);
    const { thread } = await this.#chat.setThread({ room, id: root, readId: id - 1, back: true });
    this.#goBack(root, thread.ReadID);
  }

  /** @param {number} root @param {number} readID */
  #goBack(root, readID) {
    this.#unsent.delete(root);
    remember(this.#places, root, { following: true, readID, isBack: true });
    this.#store.changed("thread-unread", { thread: root, readID });
    this.#doubt((known) => known.thread.ID === root);
  }

  /** Throws Problem. @param {string} room @param {number} root @param {boolean} following */
  follow(room, root, following) {
    return this.#put(room, root, { following });
  }

  /** @param {number} upTo */
  allRead(upTo) {
    this.#readBefore = Math.max(this.#readBefore, upTo);
    for (const place of this.#places.values()) place.isBack = false;
    this.#doubt((known) => this.#unreadOf(known) > 0);
  }

  /** Replies above this ID are unread. @param {number} root */
  readID(root) {
    const { readID = 0, isBack = false } = this.#places.get(root) ?? {};
    return isBack ? readID : Math.max(this.#readBefore, readID);
  }

  /** @param {Known} known */
  #unreadOf({ thread, index }) {
    return this.readID(thread.ID) >= index ? 0 : thread.Unread;
  }

  /** @param {number} root */
  #liveOf(root) {
    const index = this.#known.get(root)?.index ?? 0;
    return this.#live.get(root)?.filter(({ ID }) => ID > index) ?? [];
  }

  /** @param {number} root @param {number} readID */
  #note(root, readID, following = this.follows(root)) {
    const before = this.#places.get(root);
    remember(this.#places, root, { ...before, following, readID: Math.max(readID, before?.readID ?? 0) });
  }

  /** @param {(known: Known) => boolean} isStale */
  #doubt(isStale) {
    for (const known of this.#known.values()) known.isStale ||= isStale(known);
    this.#store.changed("threads");
  }

  #missing() {
    if (!this.#store.account) return [];
    return this.#wanted.filter(({ ID, Replies }) => {
      if (!Replies) return false;
      const known = this.#known.get(ID);
      const counted = (known?.thread.Replies ?? 0) + this.#liveOf(ID).length;
      if (!known) return Replies > counted;
      const isOutdated = this.#isRoomRead && !known.isSettled && this.#unreadOf(known) > 0;
      // The count differs after a deletion.
      return known.isStale || isOutdated || (Replies !== counted && Replies !== known.askedAt);
    });
  }

  async #readWanted() {
    await pause(GATHER_MS);
    const [missing, turn] = [this.#missing().slice(-IDS_MAX), this.#turn];
    if (!missing.length) return;
    const threads = await this.#ask(this.#store.room, missing);
    // The room's view asks again when it is told of a change.
    if (threads?.length || turn !== this.#turn) return;
    await pause(RETRY_MS);
    this.#store.changed("threads");
  }

  /** Null if it fails. @param {string} room @param {Pick<Message, "ID" | "Replies">[]} firsts */
  async #ask(room, firsts) {
    const [turn, isSettled] = [this.#turn, this.#isRoomRead];
    const query = this.#store.ready ? {} : { consistency: "local" };
    try {
      const { threads, index } = await this.#chat.myThreads(room, firsts.map(({ ID }) => ID), query);
      if (turn !== this.#turn) return null;
      threads.forEach((thread, n) => this.#take({ thread, index, isSettled, askedAt: firsts[n].Replies }));
      this.#store.changed("threads");
      return threads;
    } catch {
      return null;
    }
  }

  /** @param {Known} known */
  #take(known) {
    const { ID, RoomName, ReadID, Following } = known.thread;
    const before = this.#known.get(ID);
    if (before && before.index > known.index) return;
    // It was marked as unread elsewhere while the stream was down.
    if (ReadID < this.readID(ID) && !this.#unsent.has(ID)) remember(this.#places, ID, { readID: ReadID, isBack: true });
    // A mark that is on its way has lowered the count already.
    if (before && ReadID < this.readID(ID)) known.thread = { ...known.thread, Unread: before.thread.Unread };
    this.#note(ID, ReadID, Following);
    if (RoomName === this.#store.room) remember(this.#known, ID, known);
  }

  /** @param {string} room @param {number} id @param {{ following?: boolean, readId?: number }} change */
  async #put(room, id, change) {
    const [turn, isSettled] = [this.#turn, this.#isRoomRead];
    const { thread, index } = await this.#chat.setThread({ room, id, ...change });
    if (turn !== this.#turn) return;
    this.#take({ thread, index, isSettled });
    this.#store.changed("threads");
  }

  async #sendMarks() {
    for (const [root, mark] of [...this.#unsent]) {
      if (!this.#unsent.has(root)) continue;
      const problem = await this.#put(mark.room, root, { readId: mark.readID }).catch((failure) => failure);
      if (!problem?.passing && this.#unsent.get(root) === mark) this.#unsent.delete(root);
    }
    await pause(MARK_PAUSE_MS);
    if (this.#unsent.size) this.#send();
  }

  #forgetRoom() {
    const { rooms, room } = this.#store;
    this.#turn += 1;
    this.#known.clear();
    this.#live.clear();
    this.#wanted = [];
    this.#isRoomRead = rooms.get(room)?.unread === 0;
  }

  // The account or the epoch has changed.
  #startOver() {
    this.#places.clear();
    this.#unsent.clear();
    this.#readBefore = 0;
    this.#forgetRoom();
    this.#store.changed("threads");
  }
}
