// Applies the user's actions and the server's events to the store. Does not know the document.

import { roomCalled } from "../text/room-addresses.js";
import { whenWhole } from "./whole-message.js";
import { coalesced } from "./coalesce.js";
import { Conversation } from "./conversation.js";
import { History } from "./history.js";
import { cleanName, resolveName } from "../text/names.js";
import { Recount } from "./recount.js";
import { reader } from "./reading.js";
import { RoomCache } from "./room-cache.js";
import { RoomList } from "./room-list.js";
import { isNoteToSelf } from "./room-settings.js";
import { Timeline } from "./timeline.js";
import { Unread } from "./unread.js";
import { errorText } from "../text/words.js";

const LATE_REPLY_MS = 5000;
const NEWS_MS = 15 * 60_000; // older messages cause no notification

// How to change a refused reply in a thread so that it can be sent, if there is a way.
function fallbackOf({ problem, replyTo, thread }) {
  // The reply that it answers was deleted meanwhile, so it answers the thread's first message.
  return problem?.code === "message_not_found" && thread && replyTo !== thread && { replyTo: thread };
}

export class Session {
  #store;
  #chat;
  #unread;
  #checkReady;
  #now;
  #history;
  #timelines = new Set();
  #list;
  #isFirstStream = true;
  #hasFailedFirst = false; // so no stream has begun yet
  #emptied = new Set(); // rooms whose timelines must be loaded again
  #unverifiedRoom = ""; // the room that was opened, until it is known whether there is one of that name
  #posted = new Set(); // IDs of posts from this tab that the stream has not brought yet
  // Others may change rooms at any rate, so these reloads run one at a time.
  #reloadRooms = coalesced(() => this.loadRooms());
  #reloadEmptied = coalesced(() => {
    const timelines = this.#inUse.filter(({ room }) => this.#emptied.has(room));
    this.#emptied.clear();
    return Promise.all(timelines.map(({ history }) => history.load(0)));
  });

  // marks: ReadMarks. checkReady(): a request failed, so the node may not be ready.
  constructor(store, chat, marks, checkReady, now = () => Date.now()) {
    this.#store = store;
    this.#chat = chat;
    this.#checkReady = checkReady;
    this.#now = now;
    this.cache = new RoomCache(store);
    const read = reader(store, checkReady);
    const unread = (this.#unread = new Unread(store, chat, marks, {
      recount: (room) => recount.want(room),
      gone: (room) => this.roomRemoved(room),
      movedBack: (room, readID) => this.#hold(room, readID),
    }));
    this.#list = new RoomList(store, chat, { read, unread, now });
    const recount = new Recount(store, chat, { read, unread, list: this.#list });
    this.conversation = new Conversation(store, chat, { read, changed: (...change) => this.changed(...change) });
    this.#history = this.#attach(store.timeline);
    // A resumed stream does not tell that a room was taken away meanwhile.
    store.on("unlisted", (room) => this.missed([room], Infinity));
    for (const entry of chat.entries) store.outbox.set(entry.key, entry);
  }

  // The first load. identified: a promise that the user is known; isAccount: what the user was last time.
  // Resolves to the log index after which the stream must start, or null if something could not be read.
  async start(identified, isAccount) {
    this.#list.expect(identified, isAccount);
    await this.loadRooms();
    const indexes = await Promise.all(this.#inUse.map(({ history }) => history.loadedAt()));
    return Math.min(this.#list.index, ...indexes) || null;
  }

  // The page is hidden or about to end.
  leave() {
    this.#unread.leave();
  }

  get #inUse() {
    return [...this.#timelines].filter(({ room }) => room);
  }

  get openRooms() {
    return this.#inUse.map(({ room }) => room);
  }

  // The room list has been read for this account and epoch.
  get isListCurrent() {
    return this.#list.isCurrent;
  }

  // Shows what the device has kept, until a node answers. listed: from `recordOf`; rooms: from the cache.
  restore(listed, rooms) {
    this.#list.restore(listed);
    this.cache.restore(rooms);
    this.#history.showCached();
  }

  // The room as the list would have it now, or undefined if the cluster keeps no record of it.
  recordOf(name) {
    const record = this.#unread.recordOf(name);
    const { lastID, readID, unread, mentions, topic, title, aliases, archived } = this.#store.rooms.get(name) ?? {};
    return record && { ...record, LastID: lastID, ReadID: readID, Unread: unread, Mentions: mentions, Topic: topic, Title: title, Aliases: aliases, Archived: archived };
  }

  // The stream brings these rooms only after this index.
  missed(rooms, index) {
    this.cache.missed(rooms, index);
    for (const { room, history } of this.#inUse) if (rooms.includes(room)) history.missed(index);
  }

  #attach(timeline) {
    this.#timelines.add(timeline);
    timeline.history = new History(timeline, this.#store, this.#chat, {
      read: reader(this.#store, this.#checkReady),
      unread: this.#unread,
      list: this.#list,
      cache: this.cache,
      receive: (room, message) => this.receive(room, message),
      closed: () => this.#timelines.delete(timeline),
    });
    return timeline.history;
  }

  // The timelines that show this room.
  #showing(room) {
    return [...this.#timelines].filter((timeline) => timeline.room === room);
  }

  // Another timeline beside the main one. It is kept up to date until its `close()`. thread: the ID of a first message.
  openTimeline(room, target = 0, thread = 0, readMark = null) {
    const timeline = new Timeline();
    Object.assign(timeline, { thread, readMark });
    timeline.reset(room);
    this.#attach(timeline).load(target);
    this.#store.changed("shown", room);
    return timeline;
  }

  setReady(ready) {
    const before = this.#store.ready;
    this.#store.setReady(ready);
    // Earlier reads were local and may be stale.
    if (ready && !before) for (const { history } of this.#inUse) history.catchUp();
  }

  // target: the ID of a message that is to be seen, or 0.
  async open(room, target = 0) {
    const store = this.#store;
    if (room !== store.room) {
      this.cache.leave(store.timeline, this.#history.isCurrent);
      store.setRoom(room);
      if (room) store.changed("shown", room);
      store.timeline.marks = this.#history.breaksIn(room);
    } else if (!target) {
      return;
    }
    if (target && store.timeline.window.messages.some(({ ID }) => ID === target)) {
      store.timeline.show = { id: target, mark: true };
      store.timeline.loaded();
    } else {
      this.#unverifiedRoom = room;
      await this.#history.load(target);
      this.#recognise();
    }
  }

  // The room that this text names, preferring one that exists.
  async named(text) {
    const name = cleanName(text);
    await this.#list.find(name);
    return roomCalled(this.#store.rooms, text) ?? roomCalled(this.#store.rooms, name) ?? resolveName(this.#store.rooms.keys(), text) ?? name;
  }

  // A link may spell a room's name in another way. The topic "resolved" names the existing room.
  async #recognise() {
    const { rooms, timeline } = this.#store;
    const { loading, problem, room, window } = timeline;
    if (this.#unverifiedRoom !== room || loading || problem || !this.#list.isKnown) return;
    this.#unverifiedRoom = "";
    if (window.messages.length || rooms.has(room)) return;
    const existing = await this.named(room);
    if (rooms.has(existing) && !rooms.has(room) && room === this.#store.room) this.#store.changed("resolved", existing);
  }

  // problem: why the login ended, unless the user logged out here.
  accountChanged(account, problem) {
    const store = this.#store;
    const before = store.barred || store.timeline.problem;
    const another = store.account?.ID !== account?.ID;
    if (!account && !problem) store.ended = null;
    store.setAccount(account, problem);
    if (another) this.#unread.accountChanged();
    // The first requests carried the cookie, so their answers are this account's.
    if (account && !before && this.#list.isGuessing) return;
    if (another) {
      this.#list.invalidate();
      this.#forgetPrivate();
    }
    const isOpened = before && !store.barred;
    if (another || isOpened) this.loadRooms();
    for (const { history, following, window } of this.#inUse) {
      // A view that stayed at the end would mark everything as read for the new account.
      if (isOpened || (another && account && (following || !window.messages.length))) history.loadAgain();
    }
  }

  // Nothing may be read without a login.
  bar() {
    for (const timeline of this.#timelines) {
      timeline.window.clear();
      timeline.loaded();
    }
    this.#store.bar();
  }

  // The user's role in a private room has changed; null: no access.
  roleChanged(room, role) {
    const store = this.#store;
    if (role === null) {
      this.#lose(room);
    } else {
      Object.assign(store.noteRoom(room), { role, joined: true });
      store.changed("rooms");
      for (const { history, window } of this.#showing(room)) if (!window.messages.length) history.loadAgain();
    }
    // Also after a loss: a list that is on its way would bring the room back.
    this.#reloadRooms();
    store.changed("rights", room);
  }

  // A private room is public again.
  roomOpened(room) {
    const store = this.#store;
    const known = store.rooms.get(room);
    if (known) known.role = "";
    for (const timeline of this.#showing(room)) timeline.refused = false;
    this.#reloadRoom(room);
    store.changed("rights", room);
  }

  // The room was deleted.
  roomRemoved(room) {
    const store = this.#store;
    if (store.rooms.get(room)?.role) return this.#lose(room);
    store.rooms.delete(room);
    store.changed("lost", room);
    return this.#reloadRoom(room);
  }

  // The room's earlier messages are gone.
  #reloadRoom(room) {
    const store = this.#store;
    this.cache.forget(room);
    store.changed("rooms");
    this.#reloadRooms();
    for (const { window } of this.#showing(room)) window.clear();
    this.#emptied.add(room);
    this.#reloadEmptied();
  }

  // The next user must not see the previous user's private rooms.
  #forgetPrivate() {
    for (const [name, { role }] of this.#store.rooms) if (role) this.#lose(name);
  }

  #lose(room) {
    const store = this.#store;
    store.rooms.delete(room);
    store.changed("lost", room);
    store.changed("rooms");
    for (const timeline of this.#showing(room)) {
      timeline.window.clear();
      timeline.fail(errorText({ code: "room_not_found" }), true);
    }
  }

  // The stream has said Hello. What is read from now on overlaps with what it brings, so there is no gap.
  opened({ Since = Infinity, Epoch, Ready, Behind } = {}) {
    // A resumed stream does not repeat everything, such as changes of membership.
    const since = this.#isFirstStream ? Since : Infinity;
    if (this.#isFirstStream || this.#hasFailedFirst) this.cache.missed(this.cache.names, Since);
    this.#isFirstStream = this.#hasFailedFirst = false;
    if (Ready) this.#store.setReady(true);
    if (Epoch && Epoch !== this.#chat.epoch) return; // a Reset follows
    const isRestored = this.#unread.isRestored(Epoch);
    if (isRestored) this.#restored(Epoch);
    this.#unread.setOnline(true);
    if (isRestored || Behind || since > this.#list.index) this.loadRooms();
    if (isRestored) for (const { history, following } of this.#inUse) if (following) history.loadAgain();
    for (const { history } of this.#timelines) history.opened(since);
  }

  closed() {
    this.#unread.setOnline(false);
  }

  // The stream could not be opened. Behind a proxy without WebSockets, this is how new messages are seen.
  refresh() {
    this.#hasFailedFirst ||= this.#isFirstStream;
    this.#isFirstStream = false;
    if (!this.#chat.epoch) this.#unread.setOnline(true);
    for (const { history, loading } of this.#inUse) if (!loading) history.catchUp({ quietly: true });
  }

  receive(room, message) {
    const store = this.#store;
    const isNew = !store.rooms.has(room) && this.#list.isKnown && store.roomsAfter === null;
    const known = store.noteRoom(room);
    known.isNew ||= isNew;
    // Nobody has joined a room before it exists.
    if (isNew && this.#unread.isShared && !known.role) known.joined = false;
    if (message.ID > known.lastID) Object.assign(known, { lastID: message.ID, lastAt: message.PostedAt });
    const entry = [...store.outbox.values()].filter(({ waiting }) => !waiting).find(
      (each) => !message.Moved && each.room === room && each.text === message.Message && each.user === message.User && !each.seen,
    );
    // The user may have written it in another tab or browser, or under an earlier name.
    const own = this.#posted.delete(message.ID) || Boolean(entry) || (message.User === store.name && store.name !== "" && !isNoteToSelf(store, room, message));
    // First, so that a listener that throws leaves no hole in the room.
    for (const { history } of this.#showing(room)) history.arrive(message, own);
    this.cache.arrive(room, message, own);
    const mentioned = !own && this.#unread.mentionsUser(room, message);
    if (!this.#unread.arrived(room, message, { own, mentioned })) return;
    if (entry?.state === "sending") entry.seen = message.ID;
    store.changed("rooms");
    // A machine that wakes up receives everything it missed.
    const isRecent = this.#now() - Date.parse(message.PostedAt) < NEWS_MS;
    if (isRecent && !message.Moved) whenWhole(this.#chat, message, (whole) => store.changed("arrived", { room, message: whole, own, mentioned }));
  }

  // index: the edit's place in the log, if that is known.
  edited(room, message, index) {
    this.#replace(room, message.ID, message, index);
    this.#unread.changed(room, message.ID, message);
  }

  // The message's reactions, pin or replies have changed.
  changed(room, message, index) {
    this.#replace(room, message.ID, message, index);
  }

  reacted(room, difference, index) {
    this.cache.amend(room, (window) => window.react(difference, index));
    for (const timeline of this.#showing(room)) if (timeline.window.react(difference, index)) timeline.changed();
    this.#store.changed("reacted", { room, difference });
  }

  deleted(room, id) {
    this.#replace(room, id, null);
    this.#unread.changed(room, id, null);
  }

  #replace(room, id, message, index) {
    this.cache.amend(room, (window) => (message ? window.change(message, index) : window.remove(id)));
    for (const timeline of this.#showing(room)) {
      const isShown = message ? timeline.window.change(message, index) : timeline.window.remove(id);
      if (timeline.quotes.change(id, message) || isShown) timeline.changed();
    }
    this.#store.changed("amended", { room, id, message });
  }

  // The stream cannot go on without a gap.
  reset({ Reason, Epoch }) {
    const restored = Reason === "epoch" || Reason === "ahead";
    if (restored) this.#restored(Epoch);
    this.cache.empty();
    this.#unread.setOnline(true);
    this.loadRooms();
    if (Reason !== "renamed") for (const { history } of this.#timelines) history.break(restored);
  }

  #restored(epoch) {
    this.cache.empty();
    this.#list.invalidate();
    this.#unread.restored(epoch);
  }

  // Another tab has stored what was read there.
  readElsewhere() {
    this.#unread.refresh();
  }

  // ---- sending

  // more: any of replyTo, thread, threadOnly, files. `timeline` scrolls to the new message.
  send(text, room = this.#store.room, more = {}, timeline = this.#store.timeline) {
    const reply = more.replyTo && { keepUnreadAfter: more.threadOnly && timeline.keepsUnread ? 0 : LATE_REPLY_MS, requireThread: more.threadOnly };
    this.#chat.send({ room, user: this.#store.name, text, ...reply, ...more });
    if (room === timeline.room) timeline.toEnd();
  }

  // Resolves to "" on success, else to the reason.
  async edit(room, id, text) {
    try {
      const { EditedAt } = await this.#chat.edit({ room, id, text });
      const old = this.#showing(room).flatMap(({ window }) => window.messages).find(({ ID }) => ID === id);
      const isKnown = old?.EditedAt >= EditedAt;
      if (old && !isKnown) this.edited(room, { ...old, Message: text, EditedAt });
      return "";
    } catch (problem) {
      return errorText(problem);
    }
  }

  async remove(room, id) {
    try {
      await this.#chat.delete({ room, id });
      this.deleted(room, id);
      return "";
    } catch (problem) {
      return errorText(problem);
    }
  }

  outboxChanged(entry) {
    const change = entry.threadOnly && entry.state !== "discarded" && fallbackOf(entry);
    if (change) {
      this.#chat.amend(entry.key, change);
      this.#chat.retry(entry.key);
      return;
    }
    const store = this.#store;
    const seen = store.outbox.get(entry.key)?.seen;
    if (entry.state === "sent" || entry.state === "discarded") store.outbox.delete(entry.key);
    else store.outbox.set(entry.key, entry);
    if (entry.state === "sent") {
      const { ID, PostedAt, user: User, text: Message, replyTo: ReplyTo, thread: Thread, files: Files } = entry;
      const message = { ID, PostedAt, User, Message, ReplyTo, Thread, Files, ...(entry.threadOnly && { ThreadOnly: true }) };
      store.noteRoom(entry.room);
      const known = seen === ID || !PostedAt;
      if (!known) for (const { history } of this.#showing(entry.room)) history.posted(message);
      // This marks nothing as read: others may have written before it.
      if (seen !== ID) this.#posted.add(ID);
      store.changed("rooms");
    } else if (entry.state === "failed") {
      entry.seen = 0;
    }
    if (entry.problem && (entry.problem.status === 0 || entry.problem.status >= 500)) this.#checkReady();
    store.changed("outbox");
    // All rooms: their posts may be waiting behind this one.
    for (const timeline of this.#timelines) timeline.changed();
  }

  // ---- rooms

  // change: any of Joined, Starred, Notify. While offline it is kept and sent later. Throws Problem if it is refused.
  setRoom(name, change) {
    return this.#unread.set(name, change);
  }

  // Makes this message the first unread one. Throws Problem.
  markUnread(room, id) {
    this.#hold(room, id - 1);
    return this.#unread.set(room, { ReadID: id - 1, back: true });
  }

  // A thread has a mark of its own.
  #hold(room, readID) {
    for (const { history, thread } of this.#showing(room)) if (!thread) history.hold(readID);
  }

  async markRead(room, upTo = this.#store.rooms.get(room)?.lastID ?? 0) {
    this.#unread.read(room, upTo);
    for (const timeline of this.#showing(room)) {
      timeline.history.release();
      timeline.divider = null;
      timeline.changed();
    }
  }

  // Makes a public room. Throws Problem.
  async createRoom(name) {
    await this.#chat.createRoom(name);
    this.#store.noteRoom(name);
    this.#store.changed("rooms");
    await this.#list.lookUp(name);
  }

  // The account's record of a room has changed, here or elsewhere.
  recordChanged(record, index) {
    this.#list.note(record, index);
    this.#store.changed("rooms");
  }

  async loadRooms() {
    await this.#list.load();
    this.#recognise();
  }

  refreshRooms() {
    this.#list.refresh();
  }

  moreRooms() {
    return this.#list.more();
  }

  findRooms(prefix) {
    return this.#list.find(prefix);
  }
}
