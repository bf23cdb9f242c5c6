// One conversation of the inbox: a row with its most urgent message and "Done". Only an open one costs a request.

import { roomIcon } from "../frame/parts.js";
import { newText, partnerOf, roomOf, titleOf } from "../frame/rooms.js";
import { isDirect } from "../state/room-settings.js";
import { excerpt } from "../text/excerpt.js";
import { t, tx } from "../text/i18n.js";
import { briefText, element, fullText, permalink } from "../ui/element.js";
import { guestTag } from "../ui/guest-tag.js";
import { icon } from "../ui/icons.js";
import { authorView } from "../ui/person-name.js";
import { html, render } from "../ui/render.js";
import { singleClick } from "../ui/single-click.js";
import { CardBody } from "./card-body.js";
import { leadOf } from "./conversations.js";

const EXCERPT_MAX = 160; // characters

/**
 * @typedef {import("./conversations.js").Conversation} Conversation
 * @typedef {import("./conversations.js").Item} Item
 * @typedef {import("./conversations.js").Message} Message
 * @typedef {object} Host The page.
 * @property {(item: Item) => boolean} isUnread
 * @property {() => boolean} isComplete No older unread items are left to load.
 * @property {(card: Card) => void} done
 * @property {(card: Card, last: number) => void} answered Its items up to that ID are done, and the card stays.
 * @property {(text: string) => void} say
 */

let cardCount = 0;

export class Card {
  root = element("li", { className: "conversation" });
  isAnswered = false;
  id = `inbox-${++cardCount}`;
  conversation;
  #app;
  #host;
  /** @type {CardBody | null} Null while it is closed. */
  #body = null;
  /** @type {{ of?: Message, text?: string }} Parsing all rows' messages at each change of a room would be slow. */
  #excerpt = {};

  /** @param {import("../app.js").App} app @param {Conversation} conversation @param {Host} host @param {boolean} isOpen */
  constructor(app, conversation, host, isOpen) {
    this.#app = app;
    this.#host = host;
    this.conversation = conversation;
    if (isOpen) this.#body = new CardBody(app, this, host);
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

  #toggle() {
    this.#body?.destroy();
    this.#body = this.#body ? null : new CardBody(this.#app, this, this.#host);
    this.#draw();
    this.root.scrollIntoView({ block: "nearest" });
  }

  /**
   * Marks the card's messages as read, but not the others of their room. Throws Problem.
   * @returns {Promise<{ text: string, undo?: () => Promise<unknown> }>} What to tell the user.
   */
  async finish(last = this.lastShownID) {
    const [{ store, inbox }, { room }, items] = [this.#app, this.conversation, this.unread.filter(({ Post }) => Post.ID <= last)];
    const { unread, some, doneID } = roomOf(store, room);
    if (this.isWhole || (unread <= items.length && !some)) return { text: t("Marked as read."), undo: this.#markRead(last) };
    const text = t("Done. The room stays unread.");
    if (!items.length) return { text };
    await inbox.markDone(room, last);
    // The room's new record may come later than this answer. The items may have been read again meanwhile.
    const ids = new Set(items.map(({ Post }) => Post.ID));
    const show = (/** @type {boolean} */ Read) => {
      for (const item of this.conversation.items) if (ids.has(item.Post.ID)) item.Read = Read;
    };
    show(true);
    return { text, undo: () => inbox.markDone(room, doneID).then(() => show(false)) };
  }

  /**
   * Marks the room or thread as read up to an ID. Returns a function that undoes it, or undefined if nothing was unread.
   * @param {number} last
   */
  #markRead(last) {
    const { store, session, threads } = this.#app;
    const { room, thread } = this.conversation;
    const [unread] = this.unread;
    const first = thread ? unread?.Post.ID : roomOf(store, room).readID + 1;
    if (thread) threads.read(room, thread, last, false);
    else session.markRead(room, last);
    return unread && (() => (thread ? threads.markUnread(room, thread, first) : session.markUnread(room, first)));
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

  get lastShownID() {
    return this.#body?.lastShownID ?? this.lastItem.Post.ID;
  }

  get lastItem() {
    return /** @type {Item} */ (this.conversation.items.at(-1));
  }

  /** Of a thread or a direct room, all messages are shown. Of another room, only those for the user. */
  get isWhole() {
    const { room, thread } = this.conversation;
    return thread > 0 || isDirect(room, roomOf(this.#app.store, room));
  }

  #draw() {
    const { store } = this.#app;
    const [{ room, thread }, unread] = [this.conversation, this.unread];
    const has = (/** @type {string} */ reason) => unread.some(({ Reason }) => Reason === reason);
    const title = html`<bdi>${titleOf(store, room)}</bdi>`;
    // Translators: said of a conversation
    const why = has("mention") ? t("mentions you") : has("keyword") && /* Translators: said of a conversation */ t("has your keyword");
    const { Post } = leadOf(unread) ?? this.lastItem;
    const posted = new Date(Post.PostedAt);
    if (this.#excerpt.of !== Post) this.#excerpt = { of: Post, text: excerpt(/** @type {any} */ (Post), EXCERPT_MAX) };
    const isByPartner = partnerOf(store, roomOf(store, room)) === Post.User;
    this.root.classList.toggle("is-open", this.#body !== null);
    this.root.classList.toggle("has-unread", unread.length > 0);
    render(html`<header>
      <h2 id=${this.id}><a href=${permalink(room, (unread[0] ?? this.lastItem).Post.ID)}>
        ${roomIcon(store, roomOf(store, room))}<span>${thread > 0 ? tx("Thread in {room}", { room: title }) : title}</span>
      </a></h2>
      <button class="peek" type="button" aria-expanded=${this.#body !== null} aria-describedby=${this.id} @click=${() => this.#toggle()}>
        ${icon("down")}<span class=${this.#body ? "hidden" : "lead"}>${!isByPartner && html`<b>${guestTag(Post)}${authorView(Post)}</b> `}<bdi>${this.#excerpt.text || "…"}</bdi></span>
      </button>
      <small>
        ${why && html`<span class="why" title=${why}>${icon(has("mention") ? "at" : "bell")}<span class="hidden">${why}</span></span>`}
        ${unread.length > 0 && html`<span>${newText(unread.length, this.#mayHaveMore)}</span>`}
        <time datetime=${Post.PostedAt} title=${fullText(posted)}>${briefText(posted)}</time>
      </small>
      ${(unread.length > 0 || this.isAnswered) && html`
        <button class="done" type="button" title=${t("Mark these messages as read")} aria-describedby=${this.id}
          @click=${singleClick(() => this.#host.done(this))}>${icon("check")}<span>${t("Done")}</span></button>`}
    </header>${this.#body?.root}`, this.root);
  }
}
