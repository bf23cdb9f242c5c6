// The evidence from which one room's unread count is derived: the cluster's count up to some message, and the IDs of
// later messages. Nothing is incremented, so answers and frames may repeat or overtake each other.

export const UNREAD_MAX = 1000; // the server's cap

const NO_RECORD = { ReadID: 0, LastID: 0, Unread: 0, Mentions: 0 };

export class Tally {
  record = NO_RECORD; // from /me/rooms; it counts up to its LastID
  index = 0; // the log index of the record
  changedAt = 0; // the log index of the last edit or deletion
  later = new Map(); // messages of others after the record: ID → whether it mentions the user
  heard = 0; // messages up to this ID are not announced (again)

  // Without a record, the page counts. These tell whether the room list has messages that the page did not see.
  lastID = 0;
  total = 0;
  from = 0; // `later` lacks messages up to this ID
  unchecked = false; // `later` may be wrong until the room is counted
  partial = false; // counting stopped early, or failed

  get hasRecord() {
    return this.record !== NO_RECORD;
  }

  add(id, mentioned) {
    if (id <= this.record.LastID) return;
    this.later.set(id, mentioned);
    if (this.later.size <= UNREAD_MAX) return;
    this.partial = true;
    for (const [oldest, isMention] of this.later) {
      if (isMention && oldest !== id) continue;
      this.later.delete(oldest);
      return;
    }
  }

  dropUpTo(last) {
    for (const id of this.later.keys()) if (id <= last) this.later.delete(id);
  }

  // Ignores a record that is older than the current one.
  take(record, index) {
    if (index < this.index) return;
    Object.assign(this, { record, index, partial: false, unchecked: false });
    this.dropUpTo(record.LastID);
  }

  // Whether the record's counts may include this message.
  covers(id) {
    const { Unread, ReadID, LastID } = this.record;
    return Unread > 0 && id > ReadID && id <= LastID;
  }

  // A mark within the record's range leaves its counts as they are, until the cluster answers with new ones.
  above(readID) {
    let { Unread: unread, Mentions: mentions } = readID < this.record.LastID ? this.record : NO_RECORD;
    for (const [id, mentioned] of this.later) {
      if (id <= readID) continue;
      unread += 1;
      mentions += Number(mentioned);
    }
    return { unread: Math.min(unread, UNREAD_MAX), mentions: Math.min(mentions, UNREAD_MAX) };
  }
}
