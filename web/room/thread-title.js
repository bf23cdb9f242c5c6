// What a thread's header says: how it began, where, and how long it is.

import { roomOf, titleOf } from "../frame/rooms.js";
import { excerpt } from "../text/excerpt.js";
import { t, tx } from "../text/i18n.js";
import { html, memo } from "../ui/render.js";
import { repliesText, spokenOnly } from "./conversation.js";

const TITLE_MAX = 120; // characters

/** @param {import("../state/store.js").Store} store @param {import("../state/timeline.js").Timeline} [timeline] */
export function threadTitle(store, timeline) {
  const first = timeline?.quotes.get(timeline.thread);
  // Translators: only screen readers get <hidden>
  const title = () => (first ? tx("<hidden>Thread: </hidden>{text}", { hidden: spokenOnly, text: html`<bdi>${excerpt(first, TITLE_MAX)}</bdi>` }) : t("Thread"));
  const room = titleOf(store, store.room);
  const where = roomOf(store, store.room).direct ? t("Thread with {names}", { names: room }) : t("Thread in {room}", { room: `#${room}` });
  return html`<div class="thread-title">
    <h2 id="beside-title">${memo([first], title)}</h2>
    <small>${where}
      ${first?.Replies > 0 && ` · ${repliesText(first.Replies)}`}</small>
  </div>`;
}
