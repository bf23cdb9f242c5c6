// A stretch of one room's messages without a gap, of bounded length: what is loaded of an endless history.
// Does not know where messages come from or how they look.

import { placeholderOf } from "./placeholders.js";
import { withReaction } from "./reactions.js";

const ARRIVED_MAX = 200; // more than come while a page is on its way
const CHANGED_MAX = 200; // likewise

export class MessageWindow {
  #max;
  #upTo; // the log index that the newest page reached
  #arrived; // the latest that came live, whether or not they adjoin what is here: by ascending ID
  #forgotten; // the last ID that came live and is not among them any more
  #changed; // the latest changes that were told: ID → { message: null if it is gone, index: of the log, if known }
  #reacted; // the latest differences of reactions, oldest first: { difference, index }

  constructor(max = 400) {
    this.#max = max;
    this.clear();
  }

  clear() {
    this.generation = (this.generation ?? 0) + 1; // lets a request notice that the window was replaced
    this.#arrived = [];
    this.#forgotten = 0;
    this.#changed = new Map();
    this.#reacted = [];
    this.messages = []; // by ascending ID
    this.hasOlder = false;
    this.hasNewer = false;
    this.#upTo = 0;
  }

  get first() {
    return this.messages[0]?.ID ?? 0;
  }

  get last() {
    return this.messages.at(-1)?.ID ?? 0;
  }

  // No message up to this ID follows the window. Above `last` if later messages were deleted.
  get end() {
    return this.hasNewer ? this.last : Math.max(this.last, this.#upTo);
  }

  // The message; null if it is known to be deleted; else undefined.
  find(id) {
    const found = this.messages.findLast(({ ID }) => ID === id);
    return found ?? (this.#changed.get(id)?.message === null ? null : undefined);
  }

  // Up to this ID nothing is newer than what is here.
  reach(index = 0) {
    this.#upTo = Math.max(this.#upTo, index);
  }

  // A page takes the place of everything.
  replace(messages, { hasOlder, hasNewer, index }) {
    this.generation += 1;
    this.messages = this.#withChanges(messages, index);
    this.hasOlder = hasOlder;
    this.#join(hasNewer, index);
  }

  // What does not fit is dropped at the end, unless `keepsEnd`.
  prepend(messages, hasOlder, index, keepsEnd = false) {
    const first = this.messages.length ? this.first : Infinity;
    this.messages = [...this.#withChanges(messages, index).filter(({ ID }) => ID < first), ...this.messages];
    this.hasOlder = hasOlder;
    if (keepsEnd) this.#dropOldest();
    if (this.messages.length > this.#max) {
      this.messages.length = this.#max;
      this.hasNewer = true;
    }
  }

  append(messages, { hasNewer, index }) {
    const last = this.last;
    this.messages.push(...this.#withChanges(messages, index).filter(({ ID }) => ID > last));
    this.#join(hasNewer, index);
    this.#dropOldest();
  }

  // Updates the window from a page that was read after that ID. Returns the page's messages that the window lacks.
  renew(after, { messages, hasNewer, index = 0 }) {
    const last = messages.at(-1)?.ID ?? 0;
    const end = hasNewer ? last : Math.max(last, index);
    const read = new Map(this.#withChanges(messages, index).map((message) => [message.ID, message]));
    const isRead = ({ ID }) => ID > after && ID <= end;
    const known = new Set(this.messages.map(({ ID }) => ID));
    const renewed = (all) =>
      all.filter((each) => !isRead(each) || read.has(each.ID)).map((each) => read.get(each.ID) ?? each);
    const until = this.hasNewer ? this.last : Infinity;
    this.#arrived = renewed(this.#arrived);
    this.messages = renewed(this.messages);
    return [...read.values()].filter(({ ID }) => !known.has(ID) && ID < until);
  }

  // Appends what arrived since the newest page was read. If some of that was dropped, there is a gap.
  #join(hasNewer, index = 0) {
    const end = Math.max(this.last, index);
    this.hasNewer = hasNewer || this.#forgotten > end;
    this.#upTo = this.hasNewer ? 0 : end;
    if (!this.hasNewer) for (const message of this.#arrived) if (message.ID > end) this.messages.push(message);
  }

  // Drops the messages above that ID, because a gap precedes them.
  cut(id) {
    this.messages = this.messages.filter(({ ID }) => ID <= id);
    this.hasNewer = true;
  }

  // Adds a live message. Returns "known", "shown", or "beyond" if it does not adjoin the window. A full window stays as
  // it is unless the reader follows the end.
  arrive(arrived, following) {
    const [message] = this.#withChanges([arrived]);
    if (!message) return "known";
    this.#remember(message);
    if (message.ID <= this.last) {
      const place = this.messages.findIndex(({ ID }) => ID >= message.ID);
      if (this.messages[place].ID === message.ID) return "known";
      if (place === 0 && this.hasOlder) return "beyond";
      this.messages.splice(place, 0, message);
      this.#dropOldest();
      return "shown";
    }
    if (this.hasNewer || (!following && this.messages.length >= this.#max)) {
      this.hasNewer = true;
      return "beyond";
    }
    this.messages.push(message);
    this.reach(message.ID);
    this.#dropOldest();
    return "shown";
  }

  // Applies the known changes to messages that were read at that log index.
  #withChanges(messages, readAt = 0) {
    const now = (read) => {
      if (!this.#changed.has(read.ID)) return read;
      const { message, index } = this.#changed.get(read.ID);
      if (read.Gone) return message?.Gone && index > readAt ? message : read;
      const isOutdated = message && (index ? index < readAt : message.EditedAt <= read.EditedAt);
      return isOutdated ? read : (message ?? placeholderOf(read));
    };
    const later = this.#reacted.filter(({ index }) => index > readAt).map(({ difference }) => difference);
    const reacted = (message) => later.filter(({ ID }) => ID === message.ID).reduce(withReaction, message);
    return messages.map(now).filter(Boolean).map(reacted);
  }

  #note(id, message, index = 0) {
    this.#changed.delete(id);
    this.#changed.set(id, { message, index });
    if (this.#changed.size > CHANGED_MAX) this.#changed.delete(this.#changed.keys().next().value);
  }

  // Replaces a message, also in pages under way. Returns whether the message is in the window.
  change(message, index) {
    const known = this.#changed.get(message.ID)?.message;
    if (known === null || known?.Gone || known?.EditedAt > message.EditedAt) return false;
    this.#note(message.ID, message, index);
    // What the stream tells whole has all earlier reactions.
    if (index) this.#reacted = this.#reacted.filter(({ difference }) => difference.ID !== message.ID);
    return this.#update(message.ID, () => message);
  }

  // Like `change`, for a difference of reactions.
  react(difference, index) {
    this.#reacted = [...this.#reacted.slice(1 - CHANGED_MAX), { difference, index }];
    const known = this.#changed.get(difference.ID);
    if (known?.message) known.message = withReaction(known.message, difference);
    return this.#update(difference.ID, (message) => withReaction(message, difference));
  }

  #update(id, changed) {
    const change = (messages) => {
      const place = messages.findIndex(({ ID }) => ID === id);
      if (place >= 0) messages[place] = changed(messages[place]);
      return place >= 0;
    };
    change(this.#arrived);
    return change(this.messages);
  }

  // The user's own post is shown before the stream brings it with what the server has added, such as mentions.
  // Returns whether it was replaced.
  confirm(message) {
    return this.find(message.ID)?.isProvisional === true && this.change(message, message.ID);
  }

  // Whether it was here. The first message of a thread leaves a placeholder.
  remove(id) {
    const placeholder = placeholderOf(this.find(id));
    this.#note(id, placeholder);
    return placeholder ? this.#update(id, () => placeholder) : this.drop(id);
  }

  // Counts a reply unless its first message has it already: the stream tells no change of one that is deleted by now.
  countReply(root, id) {
    const first = this.find(root);
    if (!first || first.LastReplyID >= id) return false;
    const counted = { ...first, Replies: (first.Replies ?? 0) + 1, LastReplyID: id };
    if (first.Gone) this.#note(root, counted, id);
    return this.#update(root, () => counted);
  }

  // Like `remove`, for a message that still exists.
  drop(id) {
    const before = this.messages.length;
    this.#arrived = this.#arrived.filter(({ ID }) => ID !== id);
    this.messages = this.messages.filter(({ ID }) => ID !== id);
    return this.messages.length < before;
  }

  #remember(message) {
    const after = this.#arrived.findLastIndex(({ ID }) => ID <= message.ID);
    if (this.#arrived[after]?.ID === message.ID) return;
    this.#arrived.splice(after + 1, 0, message);
    if (this.#arrived.length > ARRIVED_MAX) this.#forgotten = this.#arrived.shift().ID;
  }

  #dropOldest() {
    if (this.messages.length <= this.#max) return;
    this.messages.splice(0, this.messages.length - this.#max);
    this.hasOlder = true;
  }
}
