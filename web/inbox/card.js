// One conversation of the inbox: a row with its most urgent message and "Done". Only an open one costs a request.
// What asks the user stands in lines of its own, five at a time, and "Done" ends before the first that has no line.

import { roomIcon } from "../frame/parts.js";
import { newText, partnerOf, roomOf, titleOf } from "../frame/rooms.js";
import { spokenOnly } from "../room/conversation.js";
import { linksOf, lossOf } from "../room/linked.js";
import { isDirect } from "../state/room-settings.js";
import { sentences, t, tn, tx } from "../text/i18n.js";
import { element, permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, render } from "../ui/render.js";
import { CardBody } from "./card-body.js";
import { doneButton, lineView, questionView, signView, timeView } from "./lines.js";
import { messageLine } from "./message-line.js";
import { leadOf, requestsOf, signOf } from "./ranks.js";

const LOOKED_AT = 50; // messages

/**
 * @typedef {import("./conversations.js").Conversation} Conversation
 * @typedef {import("./conversations.js").Item} Item
 * @typedef {import("./conversations.js").Message} Message
 * @typedef {object} Host The list.
 * @property {(item: Item) => boolean} isUnread
 * @property {() => boolean} isComplete No older unread items are left to load.
 * @property {(thread: number) => Message | undefined} questionOf
 * @property {(card: Card) => void} done
 * @property {(card: Card, last: number) => void} answered Its items up to that ID are done, and the card stays.
 * @property {(text: string) => void} say
 */

let cardCount = 0;

/** @param {number} count */
const waitingText = (count) => tn("{count} more message for you is waiting.", "{count} more messages for you are waiting.", count);

export class Card {
  root = element("li", { className: "conversation" });
  isAnswered = false;
  id = `inbox-${++cardCount}`;
  conversation;
  #app;
  #host;
  /** @type {CardBody | null} Null while it is closed. */
  #body = null;
  #lastRequestID = 0; // of those that have a line, while more are waiting
  #hasMovedMark = false;

  /** @param {import("../app.js").App} app @param {Conversation} conversation @param {Host} host @param {boolean} isOpen */
  constructor(app, conversation, host, isOpen) {
    this.#app = app;
    this.#host = host;
    this.conversation = conversation;
    if (isOpen) this.#body = this.#newBody();
    this.#draw();
  }

  /** @param {Conversation} conversation */
  update(conversation) {
    this.conversation = conversation;
    this.#body?.update();
    this.#draw();
  }

  destroy() {
    this.#body?.destroy();
  }

  /** @param {string} [control] A selector for a part of the row. */
  focus(control = "a") {
    /** @type {HTMLElement | null} */ (this.root.querySelector(control))?.focus();
  }

  /** @returns {CardBody} */
  #newBody() {
    return new CardBody(this.#app, this, { ...this.#host, answered: (last) => this.#host.answered(this, last), folded: () => this.#draw() });
  }

  #toggle() {
    this.#body?.destroy();
    this.#body = this.#body ? null : this.#newBody();
    this.#draw();
    this.root.scrollIntoView({ block: "nearest" });
  }

  /**
   * Marks the card's messages as read, but not the others of their room. Throws Problem.
   * @returns {Promise<{ text: string, undo?: () => Promise<unknown> }>} What to tell the user.
   */
  async finish(last = this.lastShownID) {
    const [{ store, inbox, threads }, { room, thread }, items] = [this.#app, this.conversation, this.unread.filter(({ Post }) => Post.ID <= last)];
    const { doneID } = roomOf(store, room);
    const { requests, waiting } = requestsOf(this.unread.filter(({ Post }) => Post.ID > last), store.name);
    const rest = requests.length > 0 && waitingText(requests.length + waiting);
    // The room's new record may come later than an answer. The items may have been read again meanwhile.
    const doneBefore = Math.max(doneID, this.conversation.items.findLast(({ Post }) => !Post.Thread && Post.ID < items[0]?.Post.ID)?.Post.ID ?? 0);
    const ids = new Set(items.map(({ Post }) => Post.ID));
    const show = (/** @type {boolean} */ Read) => {
      for (const item of this.conversation.items) if (ids.has(item.Post.ID)) item.Read = Read;
    };
    if (this.isWhole || (await this.#isAllThatIsUnread(last))) {
      // An undo must also bring back the replies that are not loaded.
      const readID = thread && this.#mayHaveMore ? await threads.start(room, thread) : null;
      const undo = this.#markRead(last, readID);
      return { text: sentences(t("Marked as read."), rest || ""), undo: undo && (() => undo().then(() => show(false))) };
    }
    const text = sentences(t("Done. The room stays unread."), rest || "");
    if (!items.length) return { text };
    await inbox.markDone(room, last);
    show(true);
    return { text, undo: () => inbox.markDone(room, doneBefore).then(() => show(false)) };
  }

  /**
   * Whether the room has no unread messages but the card's, and below an ID no new replies that stay in their threads.
   * The room's count lags behind its read mark, so it may be too high once this card has moved that.
   * @param {number} last
   */
  async #isAllThatIsUnread(last) {
    const [{ store, chat, threads }, { room, items }] = [this.#app, this.conversation];
    const { readID, unread, some } = roomOf(store, room);
    const byCount = unread <= this.unread.length && !some;
    const page = (byCount || this.#hasMovedMark) && (await chat.messages(room, { after: readID }, LOOKED_AT).catch(() => null));
    if (!page) return byCount;
    const ids = new Set(items.map(({ Post }) => Post.ID));
    const isOther = (/** @type {Message} */ each) =>
      each.User !== store.name && (each.ThreadOnly ? each.ID < last && !threads.isRead(room, each) : !ids.has(each.ID));
    return !page.messages.some(isOther) && (!page.hasNewer || (byCount && page.messages.some(({ ID }) => ID >= last)));
  }

  /**
   * Marks the room or thread as read up to an ID. Returns a function that undoes it, or undefined if nothing was unread.
   * @param {number} last @param {number | null} readID The thread's mark, if its items do not tell it.
   */
  #markRead(last, readID) {
    const { store, session, threads } = this.#app;
    const { room, thread } = this.conversation;
    const [unread] = this.unread;
    this.#hasMovedMark = true;
    const first = 1 + (thread ? readID ?? unread?.Post.ID - 1 : roomOf(store, room).readID);
    if (thread) threads.read(room, thread, last, false);
    else session.markRead(room, last);
    return unread && (() => (thread ? threads.markUnread(room, thread, first) : session.markUnread(room, first)));
  }

  get key() {
    return this.conversation.key;
  }

  get canBeDone() {
    return this.isAnswered || this.conversation.items.some(this.#host.isUnread);
  }

  get unread() {
    return this.conversation.items.filter(this.#host.isUnread);
  }

  /** Whether the conversation may have unread items that are not loaded. */
  get #mayHaveMore() {
    const { room, thread, items } = this.conversation;
    if (this.#host.isComplete()) return false;
    if (thread || items.some(({ Reason }) => Reason === "reply")) return true;
    return roomOf(this.#app.store, room)[this.isWhole ? "unread" : "mentions"] > this.unread.length;
  }

  get staysWhenDone() {
    return this.#lastRequestID > 0;
  }

  get lastShownID() {
    return this.#lastRequestID || (this.#body?.lastShownID ?? this.lastItemID);
  }

  get lastItemID() {
    return this.#lastItem.Post.ID;
  }

  get #lastItem() {
    return /** @type {Item} */ (this.conversation.items.at(-1));
  }

  /** Of a thread or a direct room, all messages are shown. Of another room, only those for the user. */
  get isWhole() {
    const { room, thread } = this.conversation;
    return thread > 0 || isDirect(room, roomOf(this.#app.store, room));
  }

  /** The items that get a line below the heading, and how many requests wait behind them. @param {Item} lead */
  #linesFor(lead) {
    const body = this.#body;
    const { requests, waiting } = requestsOf(this.unread.filter(({ Post }) => !body || Post.ID <= body.lastFoldedID), this.#app.store.name);
    if (body || waiting) return { lines: requests, waiting };
    const fitsHeading = requests.every((each) => each === lead && !each.Post.Confirm);
    return { lines: fitsHeading ? [] : this.unread.filter((each) => each === lead || requests.includes(each)), waiting };
  }

  #draw() {
    const { store } = this.#app;
    const [{ room, thread }, unread] = [this.conversation, this.unread];
    const title = html`<bdi>${titleOf(store, room)}</bdi>`;
    const { lead = this.#lastItem, sign } = leadOf(unread, store.name);
    const [{ Post }, { lines, waiting }] = [lead, this.#linesFor(lead)];
    this.#lastRequestID = waiting && lines[lines.length - 1].Post.ID;
    const row = { app: this.#app, room, id: this.id, draw: () => this.#draw() };
    const isChatter = !this.#body && !waiting && !this.#mayHaveMore && lead.Reason !== "reply" && isDirect(room, roomOf(store, room));
    const moreCount = isChatter ? unread.length - (lines.length || 1) : 0;
    const more = moreCount > 0 && tn("and {count} more message", "and {count} more messages", moreCount);
    const question = !this.#body && this.#host.questionOf(Post.Thread ?? 0);
    if (Post.Reminder) this.#app.linked.want(linksOf(Post)[0]);
    const loss = !this.#body && lossOf(Post, this.#app);
    const isByPartner = partnerOf(store, roomOf(store, room)) === Post.User;
    this.root.classList.toggle("is-open", this.#body !== null);
    this.root.classList.toggle("has-unread", unread.length > 0);
    this.root.classList.toggle("has-lines", lines.length > 0);
    // Translators: only screen readers get <hidden>
    const threadTitle = () => html`${icon("thread")}<span>${tx("<hidden>Thread in </hidden>{room}", { hidden: spokenOnly, room: title })}</span>`;
    render(html`<header>
      <h2 id=${this.id}><a href=${permalink(room, (unread[0] ?? this.#lastItem).Post.ID)}>
        ${thread > 0 ? threadTitle() : html`${roomIcon(store, roomOf(store, room))}<span>${title}</span>`}
      </a></h2>
      <button class="peek" type="button" aria-expanded=${this.#body !== null} aria-describedby=${this.id} @click=${() => this.#toggle()}>
        ${icon("down")}<span class=${this.#body || (lines.length && !question) ? "hidden" : "lead"}>${question && questionView(question)}${
          !(lines.length && question) && html`<span>${lineView(Post, !isByPartner)}</span>${loss && html`<span class="loss">${loss}</span>`}`}${
          more && !lines.length && html` <span class="more">${more}</span>`}</span>
      </button>
      <small>
        ${sign && signView(sign)}
        ${unread.length > 0 && html`<span>${newText(unread.length, this.#mayHaveMore)}</span>`}
        ${timeView(Post)}
      </small>
      ${this.canBeDone && doneButton(this.id, () => this.#host.done(this))}
    </header>
    ${lines.length > 0 && html`<ul class="lines">
      ${keyed(lines, (/** @type {Item} */ item) => item.Post.ID, (/** @type {Item} */ item) => messageLine(row, item.Post, signOf(item, store.name)))}
      ${loss && lines.at(-1) === lead && html`<li class="help">${loss}</li>`}
      ${(waiting > 0 || more) && html`<li class="help">${more || waitingText(waiting)}</li>`}
    </ul>`}${this.#body?.root}`, this.root);
  }
}
