// The list of what is written and not sent in this browser, in rooms and in threads.

import { shownName } from "../files/kinds.js";
import { goTo, roomIcon } from "../frame/parts.js";
import { roomOf, titleOf } from "../frame/rooms.js";
import { allDrafts } from "../state/draft-marks.js";
import { excerpt } from "../text/excerpt.js";
import { isolated, tx } from "../text/i18n.js";
import { permalink } from "../ui/element.js";
import { html, keyed } from "../ui/render.js";

/** @typedef {import("../state/draft-marks.js").Draft} Draft */

export class DraftList {
  #app;

  /** @param {import("../app.js").App} app */
  constructor(app) {
    this.#app = app;
  }

  all() {
    return allDrafts(this.#app.store.owner);
  }

  /** @param {Draft} draft */
  #row({ room, thread, text, files }) {
    const { store, beside, find } = this.#app;
    const open = (/** @type {MouseEvent} */ event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      goTo(store, room);
      if (thread) beside.open(thread);
      else find("message").focus();
    };
    const title = html`<bdi>${titleOf(store, room)}</bdi>`;
    return html`<li><a href=${permalink(room, thread)} @click=${open}>
      <strong class="place">${roomIcon(store, roomOf(store, room))}${thread > 0 ? tx("Thread in {room}", { room: title }) : title}</strong>
      <p dir="auto">${excerpt({ Message: text }, 200) || files.map(shownName).map(isolated).join(", ")}</p>
    </a></li>`;
  }

  /** @param {unknown} empty What to show if the list is empty. */
  view(empty) {
    const drafts = this.all();
    return drafts.length ? html`<ul class="later-list">${keyed(drafts, (/** @type {Draft} */ { place }) => place, this.#row.bind(this))}</ul>` : empty;
  }
}
