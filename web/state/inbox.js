// Keeps `store.inboxCount`. The unread items are read once for each connection. After that the stream adds to them and
// read marks remove them, by the server's rule (chat/attention/rule.py), so a message costs no request. A thread counts
// once, as in `GET /me/inbox/count?collapse=true`.

import { coalesced } from "./coalesce.js";
import { isMentioned } from "./mentions.js";
import { followPreferences, hasKeyword, isSilenced, preferencesOf } from "./preferences.js";
import { isDirect, isNoteToSelf } from "./room-settings.js";

const COUNT_MAX = 100; // as on the server
const KEPT_MAX = 2 * COUNT_MAX;
const SOON_MS = 300; // after the first paint, and once for several causes
const SPREAD_MS = 15_000; // all pages of a node reconnect together

/**
 * @typedef {import("./threads.js").Message} Message
 * @typedef {object} Item An unread message of the inbox.
 * @property {string} room
 * @property {Message} message
 * @property {boolean} isFollowed Whether the user follows its thread.
 * @property {string} [reason] Why the server listed it.
 * @property {boolean} [passedMute] Whether the server listed it although its room is muted, or is not known here yet.
 */

export class Inbox {
  #store;
  #chat;
  #threads;
  #loadRooms;
  /** @type {Map<number, Item>} Oldest first. */
  #items = new Map();
  /** @type {Set<number> | null} What was deleted while the items were being read. */
  #deleted = null;
  /** @type {Map<string, number>} */
  #readIDs = new Map();
  /** @type {Set<string>} */
  #muted = new Set();
  #hasMore = false;
  #isAsked = false; // for this account
  #turn = 0;
  #dueAt = Infinity;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #load = coalesced(() => this.#read());

  /**
   * @param {import("./store.js").Store} store
   * @param {import("../app.js").Chat} chat
   * @param {import("./threads.js").Threads} threads
   * @param {() => unknown} loadRooms
   */
  constructor(store, chat, threads, loadRooms) {
    this.#store = store;
    this.#chat = chat;
    this.#threads = threads;
    this.#loadRooms = loadRooms;
    this.#followConnection();
    this.#followMessages();
    this.#followMarks();
    followPreferences(store, chat);
    store.on("preferences", () => {
      loadRooms();
      this.#want();
    });
  }

  /** Whether this message is among the unread ones. @param {number} id */
  has(id) {
    return this.#items.has(id);
  }

  /** Whether one of them is newer than this log index. @param {number} index */
  hasAfter(index) {
    return [...this.#items.keys()].some((id) => id > index);
  }

  /** Whether an unread one may have a lower ID. @param {number} id */
  mayHaveBefore(id) {
    return this.#hasMore || [...this.#items.keys()].some((each) => each < id);
  }

  /** For each unread reply that stays in its thread, oldest first. */
  get threads() {
    const quiet = [...this.#items.values()].filter(({ message }) => message.ThreadOnly);
    return quiet.map(({ room, message }) => ({ room, thread: message.Thread ?? 0 }));
  }

  /** The unread ones in the form of `GET /me/inbox`, for when no server answers. @returns {import("../protocol.js").InboxItem[]} */
  get known() {
    const reasonOf = (/** @type {Item} */ { room, message }) => {
      const known = this.#store.rooms.get(room);
      if (isMentioned(/** @type {any} */ (message), this.#store.name, false, known?.joined)) return "mention";
      return isDirect(room, known) ? "direct" : hasKeyword(this.#store, room, message) ? "keyword" : "reply";
    };
    return [...this.#items.values()].map((item) => /** @type {any} */ ({ RoomName: item.room, Post: item.message, Reason: item.reason || reasonOf(item) }));
  }

  /** The unread ones, oldest first. @param {string} name */
  messagesIn(name) {
    return [...this.#items.values()].filter(({ room }) => room === name).map(({ message }) => message);
  }

  /** Marks a room's items as read up to an ID, but not the room. Throws Problem. @param {string} room @param {number} id */
  async markDone(room, id) {
    await this.#chat.markDone(room, id);
    if (this.#store.connection.name !== "open") this.#loadRooms();
  }

  #followConnection() {
    const [store, chat] = [this.#store, this.#chat];
    let account = store.account?.ID;
    let isFirst = true;
    store.on("account", () => {
      if (account !== store.account?.ID) this.#startOver();
      account = store.account?.ID;
    });
    chat.on("hello", () => {
      if (isFirst && this.#isNewcomer) this.#noteAsked();
      else this.#want(this.#isAsked ? SPREAD_MS : 0);
      isFirst = false;
    });
    chat.on("reset", () => {
      this.#startOver();
      this.#want(SPREAD_MS);
    });
    // Behind a proxy without WebSockets, no Hello comes.
    store.on("connection", () => store.connection.name === "waiting" && !this.#isAsked && this.#want());
  }

  #followMessages() {
    const [store, chat] = [this.#store, this.#chat];
    chat.on("message", (room, message) => {
      const item = { room, message, isFollowed: Boolean(this.#threads.follows(message.Thread)) };
      // Whether a moved message was read before, only the cluster knows.
      if (message.Moved) return this.#belongs(item) && this.#want(SPREAD_MS);
      if (!this.#belongs(item)) return this.#askIfUrgent(item);
      this.#items.set(message.ID, item);
      this.#update(true);
    });
    chat.on("edited", (room, message) => {
      const item = this.#items.get(message.ID);
      if (item) Object.assign(item, { message, reason: "" });
      if (item) this.#update();
      if (message.Urgent) this.#askIfUrgent({ room, message, isFollowed: false });
      // Whether an old reply was read, only the cluster knows.
      else if (!item && this.#belongs({ room, message, isFollowed: false })) this.#want(SPREAD_MS);
    });
    chat.on("deleted", (room, id) => {
      this.#deleted?.add(id);
      if (this.#items.has(id)) this.#update(false, ({ message }) => message.ID === id);
    });
    store.on("expired", (/** @type {string} */ name) => {
      const { expiredID } = store.rooms.get(name);
      if (this.#items.size) this.#update(false, ({ room, message }) => room === name && message.ID <= expiredID);
    });
    store.on("lost", (/** @type {string} */ name) => this.#update(false, ({ room }) => room === name));
  }

  #followMarks() {
    const [store, chat] = [this.#store, this.#chat];
    store.on("threads", () => this.#update());
    store.on("thread-unread", () => this.#want());
    store.on("rooms", () => this.#update());
    store.on("read", (/** @type {string} */ name) => {
      this.#readIDs.set(name, store.rooms.get(name).doneID);
      this.#update();
    });
    // Marking as unread, unmuting and joining bring back what is not kept here.
    chat.on("myroom", ({ Name, Notify, Mentions }) => {
      const isHeard = Notify !== "nothing" || preferencesOf(store)?.NameInMuted;
      if (Mentions && isHeard && !this.messagesIn(Name).length) this.#want();
      const readID = store.rooms.get(Name)?.doneID ?? 0;
      if (Notify === "nothing") this.#muted.add(Name);
      else if (this.#muted.delete(Name)) this.#want();
      if (isHeard && readID < (this.#readIDs.get(Name) ?? 0)) this.#want();
      this.#readIDs.set(Name, readID);
    });
    chat.onFrame("threads", "MyThread", ({ MyThread: { ID, Following } }) => {
      if (Following) return;
      for (const item of this.#items.values()) item.isFollowed &&= item.message.Thread !== ID;
      this.#update();
    });
    chat.onFrame("inbox", "AllRead", () => this.#loadRooms());
  }

  // Nothing that is older than an account is meant for it.
  get #isNewcomer() {
    const { account, rooms, roomsAfter } = this.#store;
    return rooms.size > 0 && roomsAfter === null && [...rooms.values()].every(({ lastID }) => lastID < account?.ID);
  }

  /** An urgent message passes a mute, unless the user refuses its writer. Only the cluster knows that. @param {Item} item */
  #askIfUrgent(item) {
    if (item.message.Urgent && this.#isAddressed(item)) this.#want();
  }

  /** @param {Item} item */
  #belongs(item) {
    const [{ account }, { room, message, isFollowed }] = [this.#store, item];
    if (!account || message.ID < account.ID || (message.User === account.User && !isNoteToSelf(this.#store, room, message))) return false;
    if (!(message.Urgent && item.reason) && isSilenced(this.#store, room, message, item.passedMute)) return false;
    const isMeant = isFollowed || (!message.ThreadOnly && this.#isAddressed(item));
    return isMeant && !this.#threads.isRead(room, message);
  }

  /** @param {Item} item */
  #isAddressed({ room, message, reason }) {
    const known = this.#store.rooms.get(room);
    // Without a stream, the page does not know the keywords.
    if (preferencesOf(this.#store) ? hasKeyword(this.#store, room, message) : reason === "keyword") return true;
    return isDirect(room, known) || isMentioned(/** @type {any} */ (message), this.#store.name, false, known?.joined);
  }

  /** @param {boolean} [hasGrown] @param {(item: Item) => boolean} [isGone] */
  #update(hasGrown = false, isGone = () => false) {
    const [store, items] = [this.#store, this.#items];
    const before = items.size;
    const gone = [];
    for (const [id, item] of items) {
      if (!isGone(item) && this.#belongs(item)) continue;
      items.delete(id);
      gone.push(item);
    }
    if (!hasGrown && items.size === before) return;
    if (items.size > KEPT_MAX) this.#thinOut();
    const count = Math.min(this.#countOf([...items.values()]), COUNT_MAX);
    if (this.#hasMore && gone.length && count < store.inboxCount) this.#want();
    store.inboxCount = count;
    const quiet = [...items.values()].filter(({ message }) => message.ThreadOnly);
    store.quietCount = this.#countOf(quiet);
    store.threadNews = new Map();
    for (const { room, message } of quiet.filter((item) => this.#isAddressed(item))) {
      store.threadNews.set(room, [...(store.threadNews.get(room) ?? []), message]);
    }
    store.inboxRooms = new Map();
    for (const { room, message } of items.values()) {
      if (!message.ThreadOnly) store.inboxRooms.set(room, (store.inboxRooms.get(room) ?? 0) + 1);
    }
    store.changed("inbox", gone);
  }

  /** @param {Item[]} items */
  #countOf(items) {
    return new Set(items.map((item) => (item.message.ThreadOnly || !this.#isAddressed(item) ? /* untranslated */ `thread ${item.message.Thread}` : item))).size;
  }

  // Drops the oldest items. Replies that are not their thread's newest go first, so that one thread displaces nothing else.
  #thinOut() {
    const all = [...this.#items.values()];
    const newest = new Map(all.map((item) => [item.message.Thread, item]));
    const spare = all.filter((item) => item !== newest.get(item.message.Thread) && !this.#isAddressed(item));
    for (const { message } of [...spare, ...all]) if (this.#items.size > KEPT_MAX) this.#items.delete(message.ID);
    this.#hasMore = true;
  }

  // The newest unread items, and the older ones that a long thread hides behind them.
  async #fetch() {
    const page = await this.#chat.inbox({ unread: true, limit: COUNT_MAX });
    if (!page.next || !page.results.some(({ Post }) => Post.Thread)) return page;
    const older = await this.#chat.inbox({ unread: true, limit: COUNT_MAX, before: page.next, collapse: true });
    return { ...page, results: [...page.results, ...older.results] };
  }

  #want(spreadMs = 0) {
    const delay = SOON_MS + Math.random() * spreadMs;
    if (!this.#store.account || Date.now() + delay >= this.#dueAt) return;
    this.#dueAt = Date.now() + delay;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#load, delay);
  }

  #noteAsked() {
    this.#isAsked = true;
    this.#muted = new Set([...this.#store.rooms].filter(([, { notify }]) => notify === "nothing").map(([name]) => name));
  }

  async #read() {
    const [store, turn] = [this.#store, this.#turn];
    this.#dueAt = Infinity;
    if (!store.account) return;
    this.#noteAsked();
    const deleted = (this.#deleted = new Set());
    const page = await this.#fetch().catch((problem) => {
      if (problem.passing) this.#want(SPREAD_MS);
      return null;
    });
    this.#deleted = null;
    if (turn !== this.#turn || !page) return;
    /** @type {Item[]} */
    const listed = page.results.map(({ RoomName, Post, Reason }) => ({
      room: RoomName, message: Post, reason: Reason, isFollowed: Reason === "reply" || Boolean(Post.ThreadOnly),
      passedMute: (store.rooms.get(RoomName)?.notify ?? "nothing") === "nothing",
    }));
    for (const { room } of listed) store.changed("shown", room);
    const later = [...this.#items.values()].filter(({ message }) => message.ID > page.index);
    this.#items = new Map([...listed.reverse(), ...later].map((item) => [item.message.ID, item]));
    this.#hasMore = Boolean(page.next);
    this.#update(true, ({ message }) => deleted.has(message.ID));
  }

  // The account or the epoch has changed.
  #startOver() {
    this.#turn += 1;
    this.#isAsked = this.#hasMore = false;
    this.#readIDs.clear();
    this.#update(false, () => true);
  }
}
