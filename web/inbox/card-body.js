// What an open conversation of the inbox shows: its messages as the room shows them, and a field to answer.

import { goTo, goToThread } from "../frame/parts.js";
import { roomOf } from "../frame/rooms.js";
import { MessageActions } from "../room/actions.js";
import { Composer } from "../room/composer.js";
import { layOut, midnight } from "../room/layout.js";
import { linksOf } from "../room/linked.js";
import { onLongPress } from "../room/long-press.js";
import { daysView } from "../room/rows.js";
import { keepingFocus, moveFocus } from "../room/walk.js";
import { t, tn } from "../text/i18n.js";
import { copyText } from "../ui/copy.js";
import { element, soon } from "../ui/element.js";
import { html, render } from "../ui/render.js";
import { answeredUpTo, hasSeveralAskers, messagesOf, startOf } from "./conversations.js";

const SHOWN_MAX = 8; // messages; earlier ones are folded
const TOPICS = ["saved", "threads", "ephemeral", "rows", "linked", "people", "presence", "rooms"];

/**
 * @typedef {import("./conversations.js").Item} Item
 * @typedef {import("./conversations.js").Message} Message
 * @typedef {object} Owner The row that is open.
 * @property {string} id Of its heading.
 * @property {Omit<import("./conversations.js").Conversation, "key">} conversation
 * @property {Item[]} unread
 * @property {boolean} isWhole
 * @property {boolean} isAnswered
 * @property {number} lastItemID
 * @property {number} [firstNewID] Where the new messages begin, if no items tell it.
 * @typedef {Pick<import("./card.js").Host, "isComplete" | "say"> & { answered(last: number): unknown, folded?(): void }} Host
 */

export class CardBody {
  root = element("div", { className: "opened" });
  lastShownID = 0; // the stream brings a message before it is listed as an item
  lastFoldedID = 0;
  #app;
  #card;
  #host;
  #timeline;
  #composer;
  #actions;
  #start;
  #divider;
  #openedAfter;
  #isUnfolded = false;
  /** @type {{ currentKey?: string, hoveredKey?: string }} */
  #inUse = {};
  /** @type {Set<number>} */
  #seen = new Set();
  /** @type {Message[]} The items that the user has replied to. */
  #parents = [];
  #onScreen = new IntersectionObserver((entries) => this.#noteSeen(entries));
  #lifetime = new AbortController();
  #cleanups;
  #drawSoon = soon(() => this.#lifetime.signal.aborted || this.#draw());

  /** @param {import("../app.js").App} app @param {Owner} card @param {Host} host */
  constructor(app, card, host) {
    const { room, thread, items } = card.conversation;
    this.#app = app;
    this.#card = card;
    this.#host = host;
    this.#start = card.firstNewID ?? startOf(items, card.unread);
    this.#divider = card.firstNewID || card.unread.length ? this.#start - 1 : null;
    this.#openedAfter = Math.max(roomOf(app.store, room).lastID ?? 0, card.lastItemID);
    this.#timeline = app.session.openTimeline(room, thread ? 0 : card.lastItemID, thread);
    const form = element("div", {});
    this.#composer = new Composer(form, app, this.#timeline, {
      prefix: `${this.#card.id}-`,
      answers: () => (card.isWhole ? null : card.conversation.items.at(-1)?.Post),
      onSend: (/** @type {number | undefined} */ replyTo) => this.#answered(replyTo),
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

  update() {
    this.#start = Math.min(this.#start, this.#card.unread[0]?.Post.ID ?? Infinity);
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

  get #log() {
    return /** @type {HTMLElement} */ (this.root.querySelector(".log"));
  }

  /** What would scroll the room's view, or open a thread beside it, leaves the inbox. */
  #messageActions() {
    const [app, { room }] = [this.#app, this.#card.conversation];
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
    const { unread, isWhole } = this.#card;
    this.#timeline.keepsUnread = !this.#host.isComplete() || unread.some(isUnseen) || (isWhole && hasSeveralAskers(unread));
  }

  /** @param {number} [replyTo] */
  #answered(replyTo) {
    const card = this.#card;
    card.isAnswered = true;
    this.#noteSeen(this.#onScreen.takeRecords()); // A mention may have come since the last frame.
    this.#parents.push(...card.unread.map(({ Post }) => Post).filter(({ ID }) => ID === replyTo));
    const last = card.isWhole ? card.lastItemID : answeredUpTo(card.unread, this.#parents);
    if (last && !this.#timeline.keepsUnread) this.#host.answered(last);
  }

  #draw() {
    const { thread, items } = this.#card.conversation;
    const { window, quotes } = this.#timeline;
    const belongs = (/** @type {Message} */ { ID, User }) => this.#card.isWhole || (ID > this.#openedAfter && User === this.#app.store.name);
    const all = messagesOf(items, window.messages, this.#start, belongs).filter(({ ID }) => ID !== thread);
    const shown = this.#isUnfolded ? all : all.slice(-SHOWN_MAX);
    this.lastShownID = (this.#card.isWhole && all.at(-1)?.ID) || this.#card.lastItemID;
    const first = thread && (window.find(thread) ?? quotes.get(thread));
    const view = () => render(this.#view(first ? [first, ...shown] : shown, all.length - shown.length), this.root);
    if (this.#log) keepingFocus(this.#log, view);
    else view();
    for (const { ReplyTo } of shown) if (ReplyTo) quotes.want(ReplyTo);
    for (const link of shown.flatMap(linksOf)) this.#app.linked.want(link);
    this.#onScreen.disconnect();
    for (const row of this.#log.querySelectorAll(".message[data-id]")) this.#onScreen.observe(row);
    const foldedBefore = this.lastFoldedID;
    this.lastFoldedID = all.at(-shown.length - 1)?.ID ?? 0;
    if (this.lastFoldedID !== foldedBefore) this.#host.folded?.();
    this.#noteSeen([]);
  }

  /** @param {Message[]} messages @param {number} foldedCount */
  #view(messages, foldedCount) {
    const [app, now] = [this.#app, new Date()];
    const { name: me, rooms, outbox } = app.store;
    const { room, thread } = this.#card.conversation;
    const window = { messages, hasOlder: true, hasNewer: false };
    const divider = this.#card.isWhole ? this.#divider : null;
    const days = layOut({ room, thread, window, divider, marks: [], refused: false }, [...outbox.values()], now, app.commands.ephemerals);
    const context = { app, timeline: this.#timeline, now, me, rooms, actions: this.#actions, ...this.#inUse };
    const unfold = () => {
      this.#isUnfolded = true;
      this.#draw();
      this.#log.focus();
    };
    const { window: loaded, history } = this.#timeline;
    const lacksNew = loaded.hasOlder && loaded.first > (this.#card.firstNewID ?? Infinity);
    const loadOlder = () => {
      /** @type {any} */ (history).loadOlder();
      this.#log.focus();
    };
    return html`
      ${!foldedCount && lacksNew && html`<button class="earlier" type="button" @click=${loadOlder}>${t("Show older messages")}</button>`}
      ${foldedCount > 0 && html`<button class="earlier" type="button" @click=${unfold}>
        ${tn("Show {count} earlier message", "Show {count} earlier messages", foldedCount)}</button>`}
      <div class="log ${days.every(({ start }) => start === midnight(now)) && "is-today"}" tabindex="0" role="group"
        aria-labelledby=${this.#card.id} @keydown=${(/** @type {KeyboardEvent} */ event) => this.#onKey(event)}
        @focusin=${this.#noteRow("currentKey")} @pointerover=${this.#noteRow("hoveredKey")}>${daysView(days, context)}</div>`;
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
