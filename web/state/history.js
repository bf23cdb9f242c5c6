// Loads a timeline's messages: the first page, more at either end, and what was missed. Does not know the document.

import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { Placeholders } from "./placeholders.js";
import { isInRoom, roomPage } from "./room-pages.js";
import { isNoteToSelf } from "./room-settings.js";
import { fills, StandIn } from "./stand-in.js";

const PAGE = 60;
const PAGE_ON_THE_WAY = 100; // while somebody scrolls
const CATCH_UP_PAGES_MAX = 5;
const RETRY_MS = 2000;
const BREAKS_MAX = 10;

export class History {
  #timeline;
  #store;
  #closed;
  #chat;
  #read;
  #unread;
  #list;
  #cache;
  #receive;
  #placeholders;
  #index = 0; // the log index of the page that was loaded last
  #isHeld = false; // the room was marked as unread: looking at it does not read it
  #wanted = null; // the load under way: { room, target, keep, end, node, done: null once it failed }
  #retry = 0;
  #standIn;
  #wasOpen = false; // the stream
  #gap = 0; // after this ID something may be missing; 0: nothing is
  #isOld = false; // the window was read without a live stream, so it may have missed edits and deletions
  #left = 0; // messages above this ID came while the stream was down; 0: none
  #breaks = []; // { restored, text, after: room → ID }

  // read: a `reader`. receive(room, message) takes missed messages. closed(): the timeline was closed.
  constructor(timeline, store, chat, { read, unread, list, cache, receive, closed }) {
    this.#cache = cache;
    this.#standIn = new StandIn(timeline, store, cache);
    this.#list = list;
    this.#store = store;
    this.#closed = closed;
    this.#timeline = timeline;
    this.#chat = chat;
    this.#read = read;
    this.#unread = unread;
    this.#receive = receive;
    this.#placeholders = new Placeholders(timeline, store);
  }

  #messages(room, cursor, limit) {
    const read = (...page) => this.#page(room, ...page);
    return this.#timeline.thread ? read(cursor, limit) : roomPage(read, cursor, limit);
  }

  #page(room, cursor, limit) {
    const { thread } = this.#timeline;
    const query = thread ? { ...cursor, thread } : cursor;
    return this.#read((freshness) => this.#chat.messages(room, { ...query, ...freshness, placeholders: true }, limit));
  }

  // One message of the timeline, or null if it is gone. Throws Problem.
  async fetchOne(id) {
    const { messages } = await this.#page(this.#timeline.room, { after: id - 1 }, 1);
    return messages.find(({ ID, Gone }) => ID === id && !Gone) ?? null;
  }

  // Shows the messages around that ID; for 0, the first unread ones, or else the newest.
  // keep (after a break), end (the user's wish): the newest in any case.
  load(target, { keep = false, end = false } = {}) {
    const wanted = { room: this.#timeline.room, target, keep, end, node: this.#chat.node, isLive: this.#isLive };
    this.#wanted = wanted;
    this.#isHeld = false;
    this.#left = this.#gap = 0;
    wanted.done = this.#show(wanted);
    return wanted.done;
  }

  // Whether the page that is loading will replace all messages.
  get isReplacing() {
    return this.#timeline.loading && (Boolean(this.#wanted?.done) || !this.#timeline.window.messages.length);
  }

  get #isLive() {
    return this.#store.state === "live";
  }

  // Repeats the unfinished load, or else opens the room again.
  loadAgain() {
    const wanted = this.#wanted;
    return wanted?.room === this.#timeline.room ? this.load(wanted.target, wanted) : this.load(0);
  }

  async #show(wanted) {
    const timeline = this.#timeline;
    const { room, target, keep, end } = wanted;
    const isStale = () => wanted !== this.#wanted || room !== timeline.room;
    const seeksUnread = !target && !keep && !end && !timeline.thread;
    clearTimeout(this.#retry);
    const hasPlace = timeline === this.#store.timeline || timeline.readMark !== null;
    this.#standIn.begin(hasPlace && !target && !keep && !end);
    this.showCached();
    timeline.loading = !this.#standIn.isShown;
    try {
      const known = this.#store.rooms.get(room);
      const around = seeksUnread && known?.unread >= PAGE ? known.readID + 1 : target;
      const { readMark } = timeline;
      const threadStart = this.#store.account && readMark?.start();
      const { returnID } = this.#standIn;
      let page = await this.#messages(room, returnID || around ? { around: returnID || around } : {}, returnID ? PAGE_ON_THE_WAY : PAGE);
      // The room shows the first message of a linked reply's thread.
      const root = target && page.quiet?.Thread;
      if (root && !page.messages.some(({ ID }) => ID === root)) page = await this.#messages(room, { around: root }, PAGE);
      const isMarkKnown = await this.#list.knows(room);
      // At the page's start, the account is known only now.
      const unreadAfter = readMark ? await (threadStart ?? readMark.start()) : null;
      const seenInThread = keep || end ? null : unreadAfter;
      if (isStale()) return;
      // Without its mark the room opens at the end, which must not count as reading all of it.
      this.#isHeld = !isMarkKnown && seeksUnread && this.#store.account !== null;
      const seen = seeksUnread ? this.#unread.start(room) : seenInThread;
      const { unread, joined, lastID } = this.#store.rooms.get(room) ?? {};
      // The stream does not count in a room that was neither joined nor shown.
      const isAllRead = seeksUnread && this.#unread.isShared && !unread && (joined || !(page.messages.at(-1)?.ID > lastID));
      const anchor = page.messages.length && !root && this.#standIn.anchor(target, seen);
      if (anchor && !fills(page, anchor)) {
        page = await this.#messages(room, { around: anchor }, PAGE_ON_THE_WAY);
      } else if (!anchor && seen !== null && !target && !isAllRead && page.hasOlder && page.messages[0]?.ID > seen) {
        page = await this.#messages(room, { around: seen + 1 }, PAGE);
      }
      if (isStale()) return;
      this.#index = page.index;
      this.#wanted = null;
      this.#gap = 0;
      this.#isOld = !wanted.isLive || !this.#isLive;
      if (seeksUnread && this.#standIn.isShown) timeline.divider = null;
      const keepsPlace = anchor && this.#standIn.replaceBy(page);
      if (!keepsPlace) timeline.window.replace(page.messages, page);
      const isCurrent = !this.#isOld || !this.#chat.epoch; // a first stream begins before this page
      if (timeline === this.#store.timeline) this.#cache.loaded(room, timeline.window, isCurrent ? page.index : 0);
      // The view has the place now. A later jump to the first unread message must not return to it.
      if (hasPlace) this.#cache.places.forget(room, timeline.thread);
      // There is nothing to look at.
      if (!timeline.window.messages.length) this.read(timeline.window.end);
      const next = seen === null ? null : this.#divide(seen);
      if (timeline.following) timeline.below = 0;
      const shown = root || target || next?.ID;
      if (!keepsPlace) {
        timeline.following = !target && !next && !timeline.window.hasNewer;
        timeline.show = shown ? { id: shown, mark: Boolean(target) && !root } : "end";
      }
      timeline.loaded();
      if (root) this.#store.changed("thread", { thread: root, id: target });
      else this.#reportMissing(room, target);
    } catch (problem) {
      if (isStale()) return;
      wanted.done = null;
      if (problem.passing) this.showCached();
      else if (this.#standIn.isShown) timeline.window.clear();
      if (!problem.passing) this.#cache.forget(room);
      if (!problem.passing) this.#reportMissing(room, target);
      if (this.#standIn.isShown) timeline.loaded();
      else timeline.fail(errorText(problem), problem.status === 400 || problem.status === 422);
      if (problem.passing) this.#retry = setTimeout(() => isStale() || this.loadAgain(), RETRY_MS);
    }
  }

  // The topic "not-found" names a linked message, or a thread's first, that is not there. It may have been moved.
  #reportMissing(room, target) {
    const { thread, window } = this.#timeline;
    const id = thread || target;
    const found = window.find(id);
    if (id && (found ? found.Gone : !(thread && window.hasOlder))) this.#store.changed("not-found", { room, id, isThread: Boolean(thread) });
  }

  // Shows what the cache has of the room that is being loaded. The load stays wanted, so nothing counts as read.
  showCached() {
    const wanted = this.#wanted;
    if (wanted?.room !== this.#timeline.room || wanted.keep) return;
    const seeksUnread = !wanted.target && !wanted.end && !this.#timeline.thread;
    // Without a network, a request may take long to fail.
    const isLastResort = wanted.done === null || this.#store.state === "closed";
    this.#standIn.show(wanted, seeksUnread ? this.#unread.start(wanted.room) : null, (seen) => this.#divide(seen), isLastResort);
  }

  // What the cached messages may lack while no node answers: "replies" of a thread, the linked "message", or "".
  get lacking() {
    const [wanted, { thread, window }] = [this.#wanted, this.#timeline];
    if (!wanted || !this.#standIn.isShown || (wanted.done !== null && this.#store.state !== "closed")) return "";
    if (wanted.target && !window.find(wanted.target)) return "message";
    return thread ? "replies" : "";
  }

  // Whether the window was read from a node, and the stream has brought all changes since.
  get isCurrent() {
    return !this.#standIn.isShown && !this.#isOld && !this.#gap;
  }

  // Whether a page is on its way, which may change what the cache has shown.
  get isConfirming() {
    return this.#standIn.isShown && Boolean(this.#wanted?.done) && this.#isLive;
  }

  // Puts the line "New" above the first unread message, and returns that message. The user's own are not unread.
  #divide(seen) {
    const { messages, hasNewer } = this.#timeline.window;
    const { room, thread } = this.#timeline;
    const seenInRoom = thread ? this.#unread.mark(room) : 0;
    // A moved message has a new ID. Only the room's count says whether it had been read.
    const wasRead = ({ Moved }) => Moved && !thread && !this.#store.rooms.get(room)?.unread;
    const isNew = (message) => message.ID > seen && !wasRead(message) && !(isInRoom(message) && message.ID <= seenInRoom);
    const first = messages.findIndex((message) => isNew(message) && (message.User !== this.#store.name || isNoteToSelf(this.#store, room, message)));
    if (first < 0 && !hasNewer) return null;
    this.#timeline.divider = Math.max(seen, messages[first - 1]?.ID ?? 0);
    return messages[first] ?? messages.find(({ ID }) => ID > seen);
  }

  // Resolves to the log index of the page that is being loaded; 0 if that fails.
  async loadedAt() {
    await this.#wanted?.done;
    return this.#index;
  }

  // The stream is open, and brings everything after `since`. Missed messages get the line "New", unless earlier ones
  // are unread.
  opened(since = Infinity) {
    const { room, window } = this.#timeline;
    const isRead = !window.hasNewer && this.#unread.mark(room) >= window.last;
    this.#left = this.#wasOpen && isRead ? this.#gap || window.last : 0;
    this.#wasOpen = true;
    if (!this.#wanted && since <= this.#index) this.#isOld = false;
    else if (room) this.catchUp();
  }

  // The stream brings the room only after this index.
  async missed(index) {
    await this.#wanted?.done;
    if (this.#index >= index) return;
    this.#isOld = true;
    await this.catchUp();
  }

  // Fetches missed messages, and missed changes to those in the window.
  async catchUp({ quietly = false } = {}) {
    const timeline = this.#timeline;
    const { room, window } = timeline;
    while (room === timeline.room && this.#wanted?.room === room && this.#wanted.done) {
      // The previous node may never answer.
      if (this.#wanted.node !== this.#chat.node) return this.loadAgain();
      await this.#wanted.done;
    }
    if (room !== timeline.room) return null;
    clearTimeout(this.#retry);
    if (this.#wanted?.room === room || !window.messages.length) return this.loadAgain();
    const isLive = this.#isLive;
    // Quietly: there may never be a stream.
    const isOld = this.#isOld && (isLive || quietly);
    if (window.hasNewer && !isOld) return null;
    const { generation } = window;
    // What comes live meanwhile is behind the gap.
    let after = isOld ? window.first - 1 : this.#gap || window.last;
    let limit = PAGE_ON_THE_WAY + (isOld ? window.messages.length : 0);
    try {
      for (let pages = 0; pages < CATCH_UP_PAGES_MAX; pages++) {
        this.#gap = after;
        const page = await this.#messages(room, { after }, limit);
        if (generation !== window.generation) return null;
        for (const message of window.renew(after, page)) {
          if (message.Gone) window.arrive(message, timeline.following);
          // In the room, other missed messages may lie between a thread's.
          else if (timeline.thread) this.arrive(message, message.User === this.#store.name);
          else this.#receive(room, message);
        }
        // Retention has removed all that was loaded.
        if (!window.messages.length && (window.hasOlder || window.hasNewer)) return this.load(0, { keep: true });
        if (page.hasNewer && !window.hasNewer) {
          after = page.messages.at(-1).ID;
          limit = PAGE_ON_THE_WAY;
          continue;
        }
        if (!page.hasNewer) window.reach(page.index);
        this.#left = this.#gap = 0;
        if (isLive) this.#isOld = false;
        return timeline.loading ? null : timeline.loaded({ history: false });
      }
      // Too far behind to fill the gap: what follows is loaded when it is looked for.
      window.cut(after);
      this.#left = this.#gap = 0;
      if (isLive) this.#isOld = false;
      if (timeline.following) timeline.below = 0;
      timeline.following = false;
      return timeline.loaded();
    } catch (problem) {
      if (generation !== window.generation || quietly) return null;
      const again = () => generation === window.generation && this.catchUp();
      if (problem.passing) this.#retry = setTimeout(again, RETRY_MS);
      else timeline.fail(errorText(problem));
      return null;
    }
  }

  // The user's post was accepted. Without a stream, earlier messages of others may be missing.
  posted(message) {
    if (this.#store.connection.name !== "open") this.#gap ||= this.#timeline.window.last;
    this.arrive({ ...message, isProvisional: true }, true);
  }

  // A message of this room has arrived. own: the user wrote it.
  arrive(message, own) {
    const timeline = this.#timeline;
    if (timeline.thread && timeline.thread !== (message.Thread ?? message.ID)) return;
    this.#placeholders.arrive(message);
    if (!timeline.thread && !isInRoom(message)) return this.#pass(message);
    if (!message.isProvisional && timeline.window.confirm(message)) timeline.changed();
    // While the first page is loading, what it brings will hold this message too, or come before it.
    const became = timeline.window.arrive(message, timeline.following);
    if (became === "known") return;
    if (this.#left && message.ID > this.#left && !own) {
      timeline.divider = this.#left;
      this.#left = 0;
    }
    // Also while following: the view learns of a scroll only with the next frame, and resets the count at the end.
    if (!own) timeline.below += 1;
    timeline.changed({ history: false });
  }

  // The room does not show this reply, but its read mark goes past it.
  #pass({ ID, isProvisional }) {
    const timeline = this.#timeline;
    if (isProvisional) return;
    // In an announcement room the server keeps a reply in its thread, also if the user sent it to the room.
    if (timeline.window.find(ID)?.isProvisional && timeline.window.drop(ID)) timeline.changed();
    if (this.#gap) return;
    timeline.window.reach(ID);
    timeline.changed({ history: false });
  }

  // The stream has a gap in all rooms: mark the place and reload.
  break(restored) {
    const timeline = this.#timeline;
    const text = restored
      ? t("The cluster was restored from a backup: what was here before may be gone.")
      : t("Older messages were removed while you were away.");
    const names = [...this.#store.rooms.keys()];
    const after = new Map(names.map((name) => [name, restored ? 0 : this.#unread.mark(name)]));
    const before = (all) => (restored ? [] : all.slice(1 - BREAKS_MAX));
    this.#breaks = [...before(this.#breaks), { restored, text, after }];
    if (!timeline.room) return;
    timeline.marks = [...before(timeline.marks), { after: restored ? 0 : timeline.window.last, text }];
    timeline.divider = null;
    timeline.window.clear();
    this.load(0, { keep: true });
  }

  // The breaks of a room that was not open at the time. If its first message was read, nothing unread was removed.
  breaksIn(room) {
    const first = this.#store.rooms.get(room)?.firstID ?? 0;
    return this.#breaks
      .map(({ restored, text, after }) => ({ restored, text, after: after.get(room) ?? -1 }))
      .filter(({ restored, after }) => (restored ? after === 0 : after > 0 && first > after));
  }

  read(id) {
    const { room, thread, readMark, window } = this.#timeline;
    // A thread leaves messages out, so it has a mark of its own.
    if (thread && !this.#wanted && !this.#isHeld) readMark?.read(Math.min(id, window.last), id >= window.last && !window.hasNewer);
    if (thread) return;
    // Until the page is here, the view shows only what arrived meanwhile, which may follow many unread messages.
    if (this.#isHeld || this.#wanted) return;
    this.#unread.read(room, Math.min(id, Math.max(window.last, this.#store.rooms.get(room)?.lastID ?? 0)));
  }

  // The room was marked as unread after this ID, here or elsewhere.
  hold(readID) {
    if (this.#wanted) return;
    this.#isHeld = true;
    this.#timeline.divider = readID;
    this.#timeline.changed();
  }

  get isHeld() {
    return this.#isHeld;
  }

  release() {
    this.#isHeld = false;
  }

  close() {
    clearTimeout(this.#retry);
    this.#placeholders.close();
    this.#closed();
  }

  async loadOlder() {
    const { window, loading } = this.#timeline;
    if (loading || !window.hasOlder || this.#standIn.isShown) return;
    const { first, last } = window;
    await this.#extend({ before: first }, (page) => {
      // Arrivals may have filled the window meanwhile, or pushed out the messages that the page adjoins.
      const keepsEnd = this.#timeline.following && window.last !== last;
      if (window.first === first) window.prepend(page.messages, page.hasOlder, page.index, keepsEnd);
    });
  }

  async loadNewer() {
    const { window, loading } = this.#timeline;
    if (loading || !window.hasNewer || this.#standIn.isShown) return;
    await this.#extend({ after: window.last }, (page) => window.append(page.messages, page));
  }

  async #extend(cursor, take) {
    const timeline = this.#timeline;
    const { room, window } = timeline;
    // The window may be replaced meanwhile.
    const { generation } = window;
    timeline.loading = true;
    try {
      const page = await this.#messages(room, cursor, PAGE_ON_THE_WAY);
      if (generation !== window.generation) return;
      take(page);
      timeline.loaded();
    } catch (problem) {
      // Scrolling asks again. The connection's state shows the failure.
      setTimeout(() => generation === window.generation && (timeline.loading = false), RETRY_MS);
      if (!problem.passing && generation === window.generation) timeline.fail(errorText(problem));
    }
  }

  async toEnd() {
    const timeline = this.#timeline;
    this.release();
    timeline.below = 0;
    timeline.following = true;
    timeline.show = "end";
    if (timeline.window.hasNewer) await this.load(0, { end: true });
    else timeline.loaded();
  }
}
