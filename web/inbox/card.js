// One conversation of the inbox: its messages as the room shows them, a field to answer, and "Done".

import { goTo, goToThread, roomIcon } from "../frame/parts.js";
import { newText, roomOf, titleOf } from "../frame/rooms.js";
import { MessageActions } from "../room/actions.js";
import { Composer } from "../room/composer.js";
import { layOut, midnight } from "../room/layout.js";
import { linksOf } from "../room/linked.js";
import { onLongPress } from "../room/long-press.js";
import { daysView } from "../room/rows.js";
import { keepingFocus, moveFocus } from "../room/walk.js";
import { isUnsupported } from "../state/room-changes.js";
import { isDirect } from "../state/room-settings.js";
import { t, tn, tx } from "../text/i18n.js";
import { copyText } from "../ui/copy.js";
import { element, permalink, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { messagesOf, startOf } from "./conversations.js";

const SHOWN_MAX = 8; // messages; earlier ones are folded
const TOPICS = ["saved", "threads", "ephemeral", "rows", "linked", "people", "presence", "rooms"];

/**
 * @typedef {import("./conversations.js").Conversation} Conversation
 * @typedef {import("./conversations.js").Item} Item
 * @typedef {import("./conversations.js").Message} Message
 * @typedef {object} Host The page.
 * @property {(item: Item) => boolean} isUnread
 * @property {() => boolean} isComplete No older unread items are left to load.
 * @property {(card: Card) => void} done
 * @property {(problem: unknown) => void} fail
 * @property {(text: string) => void} say
 */

let cardCount = 0;

export class Card {
  root = element("li", { className: "conversation" });
  isAnswered = false;
  #id = `inbox-${++cardCount}`;
  #app;
  #host;
  #conversation;
  #timeline;
  #composer;
  #actions;
  #start;
  #divider;
  #openedAfter;
  #isUnfolded = false;
  #lastShownID = 0; // the stream brings a message before it is listed as an item
  /** @type {{ currentKey?: string, hoveredKey?: string }} */
  #inUse = {};
  /** @type {Set<number>} */
  #seen = new Set();
  #onScreen = new IntersectionObserver((entries) => this.#noteSeen(entries));
  #lifetime = new AbortController();
  #cleanups;
  #drawSoon = soon(() => this.#lifetime.signal.aborted || this.#draw());

  /** @param {import("../app.js").App} app @param {Conversation} conversation @param {Host} host */
  constructor(app, conversation, host) {
    const { room, thread, items } = conversation;
    this.#app = app;
    this.#host = host;
    this.#conversation = conversation;
    this.#start = startOf(items, this.#unread);
    this.#divider = this.#unread.length ? this.#start - 1 : null;
    this.#openedAfter = Math.max(roomOf(app.store, room).lastID ?? 0, this.#lastItem.Post.ID);
    this.#timeline = app.session.openTimeline(room, thread ? 0 : this.#lastItem.Post.ID, thread);
    const form = element("div", {});
    this.#composer = new Composer(form, app, this.#timeline, {
      prefix: `${this.#id}-`,
      answers: () => (this.#isWhole ? null : this.#lastItem.Post),
      onSend: () => this.#answered(),
    });
    this.#actions = this.#messageActions();
    this.#draw();
    this.root.append(form);
    this.#cleanups = [
      this.#timeline.on(this.#drawSoon),
      this.#composer.onEdit(this.#drawSoon),
      ...TOPICS.map((topic) => app.store.on(topic, this.#drawSoon)),
    ];
    const openMenu = (/** @type {any} */ row) => row.querySelector('[data-act="more"]').click();
    onLongPress(this.#log, ".message[data-id]", openMenu, this.#lifetime.signal);
  }

  /** @param {Conversation} conversation */
  update(conversation) {
    this.#conversation = conversation;
    this.#start = Math.min(this.#start, this.#unread[0]?.Post.ID ?? Infinity);
    this.#drawSoon();
  }

  destroy() {
    this.#lifetime.abort();
    this.#onScreen.disconnect();
    for (const cleanup of this.#cleanups) cleanup();
    this.#actions.closeMenu();
    this.#composer.destroy();
    this.#timeline.close();
  }

  focus() {
    this.root.querySelector("a")?.focus();
  }

  /**
   * Marks the card's messages as read, but not the others of their room. Throws Problem.
   * @returns {Promise<{ text: string, undo?: () => Promise<unknown> }>} What to tell the user.
   */
  async finish(last = this.#lastShownID) {
    const [{ store, inbox }, { room }, items] = [this.#app, this.#conversation, this.#unread];
    const { unread, some, doneID } = roomOf(store, room);
    if (this.#isWhole || (unread <= items.length && !some)) return { text: t("Marked as read."), undo: this.#markRead(last) };
    const text = t("Done. The room stays unread.");
    if (!items.length) return { text };
    try {
      await inbox.markDone(room, last);
    } catch (/** @type {any} */ problem) {
      if (!isUnsupported(problem)) throw problem;
      // The cluster has an older node.
      return { text: t("Marked the room as read up to here."), undo: this.#markRead(last) };
    }
    // The room's new record may come later than this answer.
    const show = (/** @type {boolean} */ Read) => items.forEach((item) => Object.assign(item, { Read }));
    show(true);
    return { text, undo: () => inbox.markDone(room, doneID).then(() => show(false)) };
  }

  /**
   * Marks the room or thread as read up to an ID. Returns a function that undoes it, or undefined if nothing was unread.
   * @param {number} last
   */
  #markRead(last) {
    const { store, session, threads } = this.#app;
    const { room, thread } = this.#conversation;
    const [unread] = this.#unread;
    const first = thread ? unread?.Post.ID : roomOf(store, room).readID + 1;
    if (thread) threads.read(room, thread, last, false);
    else session.markRead(room, last);
    return unread && (() => (thread ? threads.markUnread(room, thread, first) : session.markUnread(room, first)));
  }

  get #unread() {
    return this.#conversation.items.filter(this.#host.isUnread);
  }

  /** Whether the conversation may have unread items that are not loaded. */
  get #mayHaveMore() {
    const { room, thread, items } = this.#conversation;
    if (this.#host.isComplete()) return false;
    if (thread || items.some(({ Reason }) => Reason === "reply")) return true;
    return roomOf(this.#app.store, room)[this.#isWhole ? "unread" : "mentions"] > this.#unread.length;
  }

  get #lastItem() {
    return /** @type {Item} */ (this.#conversation.items.at(-1));
  }

  /** Of a thread or a direct room, all messages are shown. Of another room, only those for the user. */
  get #isWhole() {
    const { room, thread } = this.#conversation;
    return thread > 0 || isDirect(room, roomOf(this.#app.store, room));
  }

  get #log() {
    return /** @type {HTMLElement} */ (this.root.querySelector(".log"));
  }

  /** What would scroll the room's view, or open a thread beside it, leaves the inbox. */
  #messageActions() {
    const [app, { room }] = [this.#app, this.#conversation];
    const show = (/** @type {number} */ id) => goTo(app.store, room, id);
    const beside = { open: (/** @type {number} */ root) => goToThread(app, room, root), showInRoom: show };
    const view = {
      showError: (/** @type {string} */ text) => this.#composer.showError(text),
      copy: async (/** @type {string} */ text) => this.#host.say((await copyText(text, this.#log)) ? t("Copied.") : t("Could not copy.")),
    };
    return Object.assign(new MessageActions({ ...app, beside }, this.#timeline, view, this.#composer), { show });
  }

  /** @param {IntersectionObserverEntry[]} entries */
  #noteSeen(entries) {
    for (const { target, isIntersecting } of entries) if (isIntersecting) this.#seen.add(Number(target.getAttribute("data-id")));
    const isUnseen = (/** @type {Item} */ { Post, Reason }) => Reason !== "reply" && !this.#seen.has(Post.ID);
    this.#timeline.hasUnseen = !this.#host.isComplete() || this.#unread.some(isUnseen);
  }

  #answered() {
    this.isAnswered = true;
    if (!this.#timeline.hasUnseen) this.finish(this.#lastItem.Post.ID).catch(this.#host.fail);
  }

  #draw() {
    const { thread, items } = this.#conversation;
    const { window, quotes } = this.#timeline;
    const belongs = (/** @type {Message} */ { ID, User }) => this.#isWhole || (ID > this.#openedAfter && User === this.#app.store.name);
    const all = messagesOf(items, window.messages, this.#start, belongs).filter(({ ID }) => ID !== thread);
    const shown = this.#isUnfolded ? all : all.slice(-SHOWN_MAX);
    this.#lastShownID = (this.#isWhole && all.at(-1)?.ID) || this.#lastItem.Post.ID;
    const first = thread && (window.find(thread) ?? quotes.get(thread));
    const view = () => render(this.#view(first ? [first, ...shown] : shown, all.length - shown.length), this.root);
    if (this.#log) keepingFocus(this.#log, view);
    else view();
    for (const { ReplyTo } of shown) if (ReplyTo) quotes.want(ReplyTo);
    for (const link of shown.flatMap(linksOf)) this.#app.linked.want(link);
    this.#onScreen.disconnect();
    for (const row of this.#log.querySelectorAll(".message[data-id]")) this.#onScreen.observe(row);
    this.#noteSeen([]);
  }

  /** @param {Message[]} messages @param {number} foldedCount */
  #view(messages, foldedCount) {
    const [app, now] = [this.#app, new Date()];
    const { name: me, rooms, outbox } = app.store;
    const { room, thread } = this.#conversation;
    const window = { messages, hasOlder: true, hasNewer: false };
    const divider = this.#isWhole ? this.#divider : null;
    const days = layOut({ room, thread, window, divider, marks: [], refused: false }, [...outbox.values()], now, app.commands.ephemerals);
    const context = { app, timeline: this.#timeline, now, me, rooms, actions: this.#actions, ...this.#inUse };
    const unfold = () => {
      this.#isUnfolded = true;
      this.#draw();
      this.#log.focus();
    };
    return html`
      ${this.#head()}
      ${foldedCount > 0 && html`<button class="earlier" type="button" @click=${unfold}>
        ${tn("Show {count} earlier message", "Show {count} earlier messages", foldedCount)}</button>`}
      <div class="log ${days.every(({ start }) => start === midnight(now)) && "is-today"}" tabindex="0" role="group"
        aria-labelledby=${this.#id} @keydown=${(/** @type {KeyboardEvent} */ event) => this.#onKey(event)}
        @focusin=${this.#noteRow("currentKey")} @pointerover=${this.#noteRow("hoveredKey")}>${daysView(days, context)}</div>`;
  }

  #head() {
    const { store } = this.#app;
    const [{ room, thread }, unread] = [this.#conversation, this.#unread];
    const has = (/** @type {string} */ reason) => unread.some(({ Reason }) => Reason === reason);
    const title = html`<bdi>${titleOf(store, room)}</bdi>`;
    // Translators: said of a conversation
    const why = has("mention") ? t("mentions you") : has("keyword") && /* Translators: said of a conversation */ t("has your keyword");
    return html`<header>
      <h2 id=${this.#id}><a href=${permalink(room, (unread[0] ?? this.#lastItem).Post.ID)}>
        ${roomIcon(store, roomOf(store, room))}<span>${thread > 0 ? tx("Thread in {room}", { room: title }) : title}</span>
      </a></h2>
      <small>${unread.length > 0 && newText(unread.length, this.#mayHaveMore)}${why && html`<span class="why"> · ${why}</span>`}</small>
      ${(unread.length > 0 || this.isAnswered) && html`
        <button class="done" type="button" title=${t("Mark these messages as read")} aria-describedby=${this.#id}
          @click=${() => this.#host.done(this)}>${icon("check")}${t("Done")}</button>`}
    </header>`;
  }

  /** Only a row in use has its buttons. @param {"currentKey" | "hoveredKey"} use */
  #noteRow(use) {
    return (/** @type {PointerEvent} */ { target, pointerType }) => {
      const key = /** @type {Element} */ (target).closest(".message")?.getAttribute("data-key");
      if (!key || key === this.#inUse[use] || pointerType === "touch") return;
      this.#inUse[use] = key;
      this.#drawSoon();
    };
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const target = /** @type {Element} */ (event.target);
    // Tab can come before the frame that would have drawn this row's tab stops.
    if (event.key === "Tab") this.#draw();
    if (event.altKey || !/^Arrow(Up|Down)$/.test(event.key) || !target.matches(".log, .message, [data-act], .when")) return;
    if (moveFocus(this.#log, target.closest(".message"), event.key === "ArrowUp")) event.preventDefault();
  }
}
