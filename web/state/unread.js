// The rooms as the user has them: read marks, unread counts, stars. Derives them into `store.rooms`.
//
// An account's marks are on the cluster, which also counts. For guests, the browser keeps the marks and the page
// counts. Does not know how messages get here, or the document.

import { isMentioned } from "./mentions.js";
import { takeOldMarks } from "./migration.js";
import { hasKeyword } from "./preferences.js";
import { RoomChanges } from "./room-changes.js";
import { read, write } from "./storage.js";
import { Tally, UNREAD_MAX } from "./tally.js";

const SAVED = "counts";
const SAVED_MAX = 50; // rooms

export class Unread {
  #store;
  #chat;
  #marks;
  #recount;
  #movedBack;
  #gone;
  #changes;
  #tallies = new WeakMap(); // entry of store.rooms → Tally
  #saved = read(SAVED, {});
  #isOnline = false;
  isShared = false; // the cluster keeps the marks

  // marks: ReadMarks. recount(room): its count is in doubt. movedBack(room, readID): it was marked as unread.
  // gone(room): the cluster no longer has it.
  constructor(store, chat, marks, { recount, movedBack, gone }) {
    this.#store = store;
    this.#chat = chat;
    this.#marks = marks;
    this.#recount = recount;
    this.#movedBack = movedBack;
    this.#gone = gone;
    this.accountChanged();
  }

  #tally(name) {
    const room = this.#store.noteRoom(name);
    if (!this.#tallies.has(room)) this.#tallies.set(room, new Tally());
    return this.#tallies.get(room);
  }

  // The browser's marks outlast a logout, so they must not name a room that guests do not see.
  #marksFor(name) {
    return this.isShared && (this.#store.auth === "required" || this.#store.rooms.get(name)?.role) ? null : this.#marks;
  }

  #knownTally(name) {
    return this.#tallies.get(this.#store.rooms.get(name));
  }

  recordOf(name) {
    const tally = this.#knownTally(name);
    return tally?.hasRecord ? tally.record : undefined;
  }

  // Messages above this ID are unread.
  readID(name) {
    if (!this.isShared) return this.#marks.upTo(name);
    const { ReadID = 0, back } = this.#changes.get(name);
    return back ? ReadID : Math.max(ReadID, this.#knownTally(name)?.record.ReadID ?? 0);
  }

  // Like `readID`, but null if nothing is known yet.
  start(name) {
    const isKnown = this.isShared ? this.#store.rooms.has(name) : this.#marks.covers(name);
    return isKnown ? this.readID(name) : null;
  }

  // How far the user has really read; 0 in a room that was never opened.
  mark(name) {
    return this.isShared ? this.readID(name) : this.#marks.get(name);
  }

  // Returns whether anything changed that the room list shows.
  #derive(name) {
    const room = this.#store.rooms.get(name);
    if (!room) return false;
    const tally = this.#tally(name);
    const readID = this.readID(name);
    const counts = tally.above(readID);
    const chosen = { ...tally.record, ...this.#changes.get(name) };
    if (readID >= room.lastID) tally.partial = tally.unchecked = false;
    const derived = {
      ...counts,
      some: tally.partial || counts.unread >= UNREAD_MAX,
      joined: Boolean(room.role) || (chosen.Joined ?? !this.isShared),
      starred: chosen.Starred ?? false,
      notify: chosen.Notify ?? "mentions",
      direct: chosen.Direct ?? null,
      closed: Boolean(chosen.Direct) && (chosen.Joined === false || (chosen.Closed === true && room.lastID <= chosen.LastID)),
    };
    const changed = Object.keys(derived).some((key) => derived[key] !== room[key]);
    const before = room.readID;
    const [doneBefore, doneID] = [room.doneID, Math.max(readID, chosen.DoneID ?? 0)];
    Object.assign(room, derived, { readID, doneID });
    if (readID > before || doneID > doneBefore) this.#store.changed("read", name);
    return changed;
  }

  #show(...names) {
    if (names.filter((name) => this.#derive(name)).length) this.#store.changed("rooms");
  }

  // ---- the stream

  mentionsUser(name, message) {
    return isMentioned(message, this.#store.name, !this.isShared, this.#store.rooms.get(name)?.joined) || hasKeyword(this.#store, name, message);
  }

  // Returns whether the message is news. own: the user wrote it, here or elsewhere.
  arrived(name, { ID, ThreadOnly, Moved }, { own, mentioned }) {
    const tally = this.#tally(name);
    if (ID <= tally.heard) return false;
    tally.heard = ID;
    if (ID > tally.lastID) Object.assign(tally, { lastID: ID, total: tally.total + 1 });
    const { unread, some, joined } = this.#store.rooms.get(name);
    const joins = !joined && !Moved && (own || mentioned);
    // If a moved message was unread, the cluster sends a new count.
    if (!own && !ThreadOnly && !Moved) tally.add(ID, mentioned);
    if (this.isShared) {
      if (joins || !tally.hasRecord) this.#recount(name);
    } else {
      if (joins) this.#changes.add([[name, { Joined: true }]]);
      if (own && !unread && !some && !tally.unchecked) this.#marksFor(name)?.set(name, ID);
    }
    this.#derive(name);
    return true;
  }

  // A message was edited or, if `message` is null, deleted.
  changed(name, id, message) {
    const tally = this.#knownTally(name);
    if (!tally) return;
    tally.changedAt = this.#chat.position ?? 0;
    if (!message) {
      tally.later.delete(id);
      tally.total -= 1;
    } else if (tally.later.has(id)) {
      tally.later.set(id, this.mentionsUser(name, message));
    }
    if (tally.covers(id)) this.#recount(name);
    this.#show(name);
  }

  // ---- the room list

  // A page of the list has come, read at that index. isShared: it is from /me/rooms.
  visit(index, isShared) {
    this.#marks.visit(this.#chat.epoch ?? 0, index ?? 0);
    this.#changes.setEpoch(this.#chat.epoch);
    if (isShared === this.isShared) return;
    this.isShared = isShared;
    for (const room of this.#store.rooms.values()) {
      room.readID = room.doneID = 0;
      if (!isShared) this.#tallies.delete(room);
    }
    this.setOnline(this.#isOnline);
  }

  // listed: a room of the list, or the record in a frame or an answer.
  listed(listed, index) {
    const { Name: name, LastID } = listed;
    const tally = this.#tally(name);
    // What the stream has still to bring is announced when it does.
    if (LastID <= (this.#chat.position ?? Infinity)) tally.heard = Math.max(tally.heard, LastID);
    if (listed.ReadID === undefined) {
      this.#check(tally, listed);
    } else {
      const before = this.readID(name);
      tally.take(listed, index);
      const isWaiting = this.#changes.get(name).ReadID !== undefined;
      if (!isWaiting && this.readID(name) < before) this.#movedBack(name, this.readID(name));
      if (tally.index < tally.changedAt && tally.record.Unread) this.#recount(name);
    }
    this.#derive(name);
  }

  #check(tally, { Name: name, LastID, Messages }) {
    if (!tally.lastID) this.#loadCount(name, tally);
    const readID = this.readID(name);
    if (LastID !== tally.lastID || Messages !== tally.total) {
      Object.assign(tally, { lastID: LastID, total: Messages, from: readID, unchecked: true });
    }
    tally.unchecked ||= readID < tally.from;
    if (tally.unchecked && LastID > readID) this.#recount(name);
  }

  // The page's own count. page: the messages after that ID, or null if they are not to be had.
  counted(name, after, page) {
    const tally = this.#knownTally(name);
    if (!tally || this.isShared) return;
    if (page) {
      const me = this.#store.name;
      Object.assign(tally, { from: after, unchecked: page.index < tally.changedAt });
      tally.dropUpTo(page.index);
      const counted = page.messages.filter(({ User, ThreadOnly, Moved }) => User !== me && !ThreadOnly && !Moved);
      for (const each of counted) tally.add(each.ID, this.mentionsUser(name, each));
      if (tally.unchecked) this.#recount(name);
    }
    tally.partial = !page || page.hasNewer;
    this.#show(name);
  }

  // ---- the user

  // Everything up to this ID has been seen.
  read(name, id) {
    if (id <= this.mark(name)) return;
    this.#marksFor(name)?.set(name, Math.max(id, this.#marks.upTo(name)));
    if (this.#store.account) this.#changes.add([[name, { ReadID: id }]]);
    this.#show(name);
    const tally = this.#knownTally(name);
    if (!tally || this.isShared) return;
    tally.dropUpTo(id);
    tally.from = Math.max(tally.from, id);
    if (tally.partial) this.#recount(name);
  }

  // change: Joined, Starred, Notify, or a lower ReadID with `back`. Shows at once, and is undone if it is refused.
  async set(name, change) {
    if (change.back) this.#marksFor(name)?.lower(name, change.ReadID);
    if (change.back && !this.isShared) this.#recount(name);
    const done = change.back && !this.#store.account ? null : this.#changes.submit(name, change);
    this.#show(name);
    await done;
  }

  // Another tab has stored marks or stars. Those of an account come from the cluster.
  refresh() {
    this.#marks.refresh();
    if (this.isShared) return;
    this.#changes.refresh();
    for (const [name, { readID }] of this.#store.rooms) {
      if (this.readID(name) >= readID) continue;
      this.#movedBack(name, this.readID(name));
      this.#recount(name);
    }
    this.#show(...this.#store.rooms.keys());
  }

  // ---- life cycle

  accountChanged() {
    this.#changes?.pause();
    this.#changes = new RoomChanges(this.#store.account?.ID ?? 0, this.#chat, (name, answer, problem) => {
      if (problem?.code === "room_not_found") this.#gone(name);
      if (answer && this.#store.rooms.has(name)) this.listed(answer.room, answer.index);
      else this.#derive(name);
      this.#store.changed("rooms");
    });
    this.isShared = false;
    this.#forget();
  }

  // Marks are sent only while the epoch is certain: after a restore they would cover messages that nobody has read.
  setOnline(isOnline) {
    this.#isOnline = isOnline;
    if (isOnline) this.#changes.setEpoch(this.#chat.epoch);
    if (isOnline && this.isShared) this.#changes.resume();
    else this.#changes.pause();
  }

  // Gives the account the marks that an earlier version of the page kept in this browser. Needs the whole room list.
  carryOver() {
    const { account, rooms } = this.#store;
    const old = this.isShared && takeOldMarks(account.ID);
    if (!old) return;
    // If that turns out not to be the cluster's epoch, the marks are dropped unsent.
    if (!this.#chat.epoch) this.#changes.setEpoch(old.epoch);
    else if (old.epoch && old.epoch !== this.#chat.epoch) return;
    const marks = new Map(old.rooms);
    const changes = [];
    for (const [name, { unread, readID, firstID, lastID }] of rooms) {
      const ReadID = Math.min(marks.get(name) ?? (readID ? 0 : old.from), lastID);
      if (unread && ReadID > readID && ReadID >= firstID) changes.push([name, { ReadID }]);
    }
    this.#changes.add(changes);
    this.#show(...changes.map(([name]) => name));
  }

  // The stream has named the epoch. Returns whether the cluster was restored since this browser's last visit.
  isRestored(epoch) {
    if (this.#marks.epoch && epoch > this.#marks.epoch) return true;
    this.#marks.visit(epoch, 0);
    return false;
  }

  // The cluster has a new epoch, in which IDs may be lower.
  restored(epoch) {
    this.#marks.restored(epoch ?? 0);
    this.#changes.setEpoch(epoch);
    this.#saved = {};
    for (const room of this.#store.rooms.values()) room.lastID = 0;
    this.#forget();
  }

  #forget() {
    this.#tallies = new WeakMap();
    for (const room of this.#store.rooms.values()) {
      Object.assign(room, { unread: 0, some: false, mentions: 0, readID: 0, doneID: 0, starred: false });
    }
    this.#store.changed("rooms");
  }

  // The page may be about to end. Saving its own counts spares the next load a request for each unread room.
  leave() {
    this.#changes.flush();
    if (this.isShared) return;
    const rooms = [];
    for (const [name, room] of this.#store.rooms) {
      const { lastID, total, later, partial, unchecked } = this.#tally(name);
      if (unchecked || room.readID >= lastID || room.role || rooms.length >= SAVED_MAX) continue;
      rooms.push([name, { lastID, total, partial, from: room.readID, later: [...later] }]);
    }
    write(SAVED, rooms.length ? { user: this.#store.name, epoch: this.#marks.epoch, rooms } : null);
  }

  #loadCount(name, tally) {
    const { user, epoch, rooms } = this.#saved;
    if (user !== this.#store.name || epoch !== this.#marks.epoch) return;
    const [, saved] = rooms.find(([room]) => room === name) ?? [];
    if (saved) Object.assign(tally, saved, { later: new Map(saved.later) });
  }
}
