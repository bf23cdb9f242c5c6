// What a thread's header says: how it began, where, and how long it is.

import { roomOf, titleOf } from "../frame/rooms.js";
import { excerpt } from "../text/excerpt.js";
import { html, memo } from "../ui/render.js";
import { repliesText } from "./conversation.js";

const TITLE_MAX = 120; // characters

/** @param {import("../state/store.js").Store} store @param {import("../state/timeline.js").Timeline} [timeline] */
export function threadTitle(store, timeline) {
  const first = timeline?.quotes.get(timeline.thread);
  const title = () => (first ? html`<span class="hidden">Thread: </span><bdi>${excerpt(first, TITLE_MAX)}</bdi>` : "Thread");
  return html`<div class="thread-title">
    <h2 id="beside-title">${memo([first], title)}</h2>
    <small>${first ? "Thread " : ""}${roomOf(store, store.room).direct ? "with " : "in #"}<bdi>${titleOf(store, store.room)}</bdi>
      ${first?.Replies > 0 && ` · ${repliesText(first.Replies)}`}</small>
  </div>`;
}
