// One unread room of the inbox: what asks the user, its busiest threads, its newest messages, and "Done".

import { roomIcon } from "../frame/parts.js";
import { newText, roomOf, titleOf } from "../frame/rooms.js";
import { UNREAD_MAX } from "../state/tally.js";
import { t, tn } from "../text/i18n.js";
import { element, permalink } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, render } from "../ui/render.js";
import { CardBody } from "./card-body.js";
import { doneButton, lineView, questionView } from "./lines.js";
import { messageLine } from "./message-line.js";
import { signOf } from "./ranks.js";

/**
 * @typedef {import("../protocol.js").Message} Message
 * @typedef {import("./unread-rooms.js").Thread} Thread
 */

let cardCount = 0;

export class RoomCard {
  root = element("li", { className: "conversation unread-room" });
  canBeDone = true;
  summary;
  key;
  #id = `unread-room-${++cardCount}`;
  #app;
  #frame;
  /** @type {Map<number, CardBody>} The threads that are open, by the IDs of their first messages. */
  #bodies = new Map();

  /** @param {import("../app.js").App} app @param {import("./unread-rooms.js").Summary} summary @param {import("./page.js").Frame} frame */
  constructor(app, summary, frame) {
    this.#app = app;
    this.summary = summary;
    this.key = summary.room;
    this.#frame = frame;
  }

  destroy() {
    for (const body of this.#bodies.values()) body.destroy();
  }

  focus() {
    this.root.querySelector("a")?.focus({ preventScroll: true });
    this.root.scrollIntoView({ block: "nearest" });
  }

  /** @param {Thread} thread */
  #toggle({ ID, ReadID }) {
    this.#bodies.get(ID)?.destroy();
    if (!this.#bodies.delete(ID)) {
      const conversation = { room: this.summary.room, thread: ID, items: [] };
      const card = { id: `${this.#id}-${ID}`, conversation, unread: [], isWhole: true, isAnswered: false, lastItemID: ID, firstNewID: ReadID + 1 };
      // The thread's items in the inbox are not known here, so an answer leaves them unread.
      const host = { isComplete: () => false, answered() {}, say: (/** @type {string} */ text) => this.#frame.take(Promise.resolve({ text })) };
      this.#bodies.set(ID, new CardBody(this.#app, card, host));
    }
    this.draw();
  }

  /** @param {Thread} thread */
  #threadView(thread) {
    const [{ ID, Question, LastReply, NewReplies }, body] = [thread, this.#bodies.get(thread.ID)];
    return html`<li>
      <button class="line" id="${this.#id}-${ID}" type="button" aria-expanded=${Boolean(body)} @click=${() => this.#toggle(thread)}>
        ${icon("thread")}
        <span class="lead">
          ${Question ? questionView(Question) : html`<span class="question"><span>${t("Thread")}</span></span>`}
          ${LastReply && !body && html`<span>${lineView(LastReply)}</span>`}
        </span>
        <small>${tn("{count} new reply", "{count} new replies", NewReplies)}${icon(body ? "up" : "down")}</small>
      </button>
      ${body && html`<a class="open-thread" href=${permalink(this.summary.room, LastReply?.ID ?? ID)}>${t("Open thread")}</a>`}
      ${body?.root}
    </li>`;
  }

  draw() {
    const [{ store }, { room, shown }] = [this.#app, this.summary];
    const { Unread, Personal, ByName, Threads, MoreThreads, Latest } = shown;
    const row = { app: this.#app, room, id: this.#id, draw: () => this.draw() };
    const sign = (/** @type {Message} */ Post) => signOf({ RoomName: room, Post, Reason: "mention", Read: false, Personal: ByName.includes(Post.ID) }, store.name);
    render(html`<header>
      <h2 id=${this.#id}><a href=${permalink(room)}>
        ${roomIcon(store, roomOf(store, room))}<span><bdi>${titleOf(store, room)}</bdi></span>
      </a></h2>
      <small>${Unread > 0 && newText(Unread, Unread >= UNREAD_MAX)}</small>
      ${doneButton(this.#id, () => this.#frame.done(this))}
    </header>
    <ul class="lines">
      ${Personal.map((message) => messageLine(row, message, sign(message)))}
      ${keyed(Threads, (/** @type {Thread} */ { ID }) => ID, (/** @type {Thread} */ thread) => this.#threadView(thread))}
      ${MoreThreads > 0 && html`<li class="help">${tn("{count} more thread has new replies.", "{count} more threads have new replies.", MoreThreads)}</li>`}
      ${Latest.map((message) => messageLine(row, message))}
    </ul>`, this.root);
  }
}
