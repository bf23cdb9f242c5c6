// Shows one Timeline: keeps the reader's place, loads more near either end, and reports what was read.

import { slots } from "../slots.js";
import { newText } from "../frame/rooms.js";
import { attention } from "../state/attention.js";
import { Unseen } from "../state/unseen.js";
import { t, tx } from "../text/i18n.js";
import { mayCurate } from "../state/room-settings.js";
import { copyText } from "../ui/copy.js";
import { element, soon } from "../ui/element.js";
import { html, render } from "../ui/render.js";
import { MessageActions } from "./actions.js";
import { catchUpView } from "./catch-up.js";
import { firstFrame } from "./first-frame.js";
import { layOut, midnight } from "./layout.js";
import { linksOf } from "./linked.js";
import { onLongPress } from "./long-press.js";
import { retentionNote } from "./retention.js";
import { daysView } from "./rows.js";
import { keepingFocus, moveFocus } from "./walk.js";

const END_PX = 40; // this close to the end counts as the end
const FAR_PX = 300; // from here on, a button leads back to the end
const NEWEST_PX = 40; // that button's height
const PRELOAD_PX = 900;
const GLIMPSE_PX = 20; // a row of which less is in view was not seen
const LINKED_AHEAD = 10; // rows out of view whose links are read, so that their quotes push nothing aside later
const TARGET_AT = 1 / 4; // of the view's height, from the top
const UNDRAWN_MAX = 100; // messages of a burst that wait for one draw
const MARKED_MS = 4000;
const TOAST_MS = 2500;

const topOf = (node) => node.getBoundingClientRect().top;
const bottomOf = (node) => node.getBoundingClientRect().bottom;

export class RoomView {
  #root = element("div", { className: "room-view" });
  #lifetime = new AbortController();
  #timers = {};
  #app;
  #store;
  #timeline;
  #options;
  #actions;
  #unseen;
  #scroll;
  #rows; // a live collection
  #cleanups;
  #currentKey = null; // only this row's buttons are tab stops
  #hoveredKey = null;
  #markedID = 0;
  #toast = "";
  #wasSeen = false;
  #hiddenAfter = 0; // the last ID when the room was hidden with nothing unread
  #isCovered = false;
  #isFar = false;
  #endTop = 0; // scrollTop when the view was last at the end
  #isEndDrawn = true; // the window may be a frame ahead of the rows
  #settings = ""; // those of the room that the view shows
  #roomCount = 0;
  #openedRoom = null;
  #isPartial = false; // only the rows in view are drawn
  #placedTop = 0; // scrollTop when the page last placed the view
  #arrived = 0; // live messages since the last frame
  #undrawn = 0; // and since the last draw
  #drawSoon = soon(() => this.#lifetime.signal.aborted || this.#drawOrWait());
  #drawRestSoon = soon(() => {
    this.#isPartial = false;
    if (!this.#lifetime.signal.aborted) this.#draw();
  });

  // Becomes the first child of `parent`. Options: `prefix` for element IDs, `label` for screen readers, `composer` for
  // edits and quotes, and `empty()`, which is shown in a room without messages.
  constructor(parent, app, timeline, options = {}) {
    this.#app = app;
    this.#store = app.store;
    this.#timeline = timeline;
    this.#options = { prefix: "", label: t("Messages"), empty: () => t("No messages yet."), ...options };
    this.#actions = new MessageActions(app, timeline, this, options.composer);
    this.#unseen = new Unseen(app, timeline);
    render(this.#view(), this.#root);
    parent.prepend(this.#root);
    this.#scroll = this.#root.querySelector(".scroll");
    this.#rows = this.#scroll.getElementsByClassName("message");
    this.#listen();
    this.#onVisibility();
  }

  // The timeline and the composer stay the caller's to close.
  destroy() {
    this.#lifetime.abort();
    for (const cleanup of this.#cleanups) cleanup?.();
    for (const timer of Object.values(this.#timers)) clearTimeout(timer);
    this.#actions.closeMenu();
    this.#root.remove();
  }

  // Calls `resize`. Another width wraps the lines anew, which must not move what is being read.
  keepingPlace(resize) {
    const anchors = this.#anchors();
    resize();
    if (this.#timeline.following) this.#scrollToEnd();
    else this.#restore(anchors);
  }

  // What arrives behind another view is not read.
  setCovered(isCovered) {
    this.#isCovered = isCovered;
    this.#onVisibility();
  }

  async copy(text) {
    this.#showToast((await copyText(text, this.#scroll)) ? t("Copied") : t("Could not copy"));
  }

  showError(text) {
    if (this.#options.composer) this.#options.composer.showError(text);
    else this.#showToast(text);
  }

  #listen() {
    const { signal } = this.#lifetime;
    // A phone's keyboard, or a composer that grows, must not hide the last message.
    const resizes = new ResizeObserver(() => this.#timeline.following && this.#scrollToEnd());
    resizes.observe(this.#scroll);
    this.#cleanups = [
      () => resizes.disconnect(),
      this.#timeline.on(({ history }) => {
        if (!history) this.#arrived += 1;
        this.#drawSoon();
      }),
      this.#options.composer?.onEdit(this.#drawSoon),
      this.#store.on("account", this.#drawSoon),
      this.#store.on("identified", this.#drawSoon),
      this.#store.on("user", this.#drawSoon),
      this.#store.on("saved", this.#drawSoon),
      this.#store.on("threads", this.#drawSoon),
      this.#store.on("inbox", this.#drawSoon),
      this.#store.on("team", this.#drawSoon),
      this.#store.on("ephemeral", this.#drawSoon),
      this.#store.on("rows", this.#drawSoon),
      this.#store.on("linked", this.#drawSoon),
      this.#store.on("people", this.#drawSoon),
      this.#store.on("rooms", () => this.#onRooms()),
      this.#store.on("page", () => this.#onVisibility()),
      attention.on(() => this.#onVisibility()),
    ];
    // A part of a row is about to change its size, by calling `detail`.
    this.#root.addEventListener("resizing", (event) => {
      event.preventDefault();
      this.keepingPlace(event.detail);
    });
    onLongPress(this.#scroll, ".message[data-id]:not(.gone)", (row) => row.querySelector('[data-act="more"]').click(), signal);
  }

  // ---- drawing

  #view(window = this.#timeline.window) {
    const timeline = this.#timeline;
    const { problem, loading } = timeline;
    const { prefix, label, empty } = this.#options;
    const now = new Date();
    const unsent = this.#store.hidesUnsent(timeline.room) ? [] : [...this.#store.outbox.values()];
    const isSettled = !problem && !(loading && !window.messages.length);
    const between = isSettled && !timeline.thread ? slots.timelineRows.all(timeline.room, window).flat() : [];
    const days = layOut({ ...timeline, window }, unsent, now, this.#app.commands.ephemerals, between);
    const singledOut = { currentKey: this.#currentKey, hoveredKey: this.#hoveredKey, markedID: this.#markedID };
    const { name: me, rooms } = this.#store;
    const context = { app: this.#app, timeline, now, me, rooms, actions: this.#actions, ...singledOut };
    const notice = problem || (days.every(({ rows }) => rows.every((row) => row.view)) && (loading ? html`<span class="loading">${t("Loading…")}</span>` : empty()));
    const show = (id) => (id ? this.#actions.show(id) : timeline.history.load(0));
    return html`
      ${window.messages.length > 0 && catchUpView(this.#app, timeline, this.#unseen.next, show)}
      <div class="scroll" id="${prefix}scroll" tabindex="0" role="region" aria-label=${label}
        @scroll=${() => this.#onScroll()} @keydown=${(event) => this.#onKey(event)}
        @focusin=${(event) => this.#onFocus(event)} @pointerover=${(event) => this.#onHover(event)}>
        <div class="empty ${problem && !timeline.refused && "bad"}" id="${prefix}empty" ?hidden=${!notice}>${notice}</div>
        <div class="live" id="${prefix}live" role="log" aria-live="off" aria-label=${label} aria-busy=${loading}>
          ${!timeline.thread && !(loading && !days.length) && !problem && !window.hasOlder && retentionNote(rooms.get(timeline.room))}
          <div class="log" id="${prefix}log">${daysView(days, context)}</div>
          ${slots.timelineFooters.all(timeline)}
        </div>
      </div>
      <div class="overlay" role="status">${this.#toast && html`<p class="toast">${this.#toast}</p>`}</div>
      <button class="newest" id="${prefix}newest" type="button"
        ?hidden=${!this.#offersEnd}
        @click=${() => this.#jumpToEnd()}>${this.#newBelowText || t("Jump to latest")} ↓</button>`;
  }

  // The browser interrupts a backlog of messages for each frame, and a draw costs as much as a hundred arrivals. So a
  // slow device that drew at each frame would hardly catch up.
  #drawOrWait() {
    this.#undrawn += this.#arrived;
    const waits = this.#arrived > 1 && this.#undrawn < UNDRAWN_MAX && !this.#timeline.show;
    this.#arrived = 0;
    if (waits) return this.#drawSoon();
    this.#undrawn = 0;
    return this.#draw();
  }

  #draw() {
    if (this.#isPartial) return;
    const timeline = this.#timeline;
    // A hidden view cannot scroll, so the target waits.
    const show = this.#store.shown === "room" && timeline.show;
    const anchors = timeline.following || show ? [] : this.#anchors();
    const fromEnd = this.#fromEnd;
    const { clientHeight } = this.#scroll;
    if (show?.mark) this.#mark(show.id);
    if (timeline.following) timeline.below = 0;
    this.#isEndDrawn = !timeline.window.hasNewer;
    if (show && timeline.room !== this.#openedRoom) {
      this.#openedRoom = timeline.room;
      if (this.#paintRowsInViewFirst(show, clientHeight)) return;
    }
    keepingFocus(this.#scroll, () => render(this.#view(), this.#root));
    if (show) timeline.show = null;
    if (show && show !== "end") this.#scrollTo(show);
    else if (!timeline.following) this.#restore(anchors);
    // A redraw that adds nothing must not move a row from under the pointer.
    else if (show || fromEnd >= END_PX || fromEnd !== this.#fromEnd) this.#scrollToEnd();
    if (show) this.#placedTop = this.#scroll.scrollTop;
    // What has come below the last row may fit into the view.
    else if (anchors.length && this.#store.shown === "room" && this.#fromEnd < 1) this.#updateFollowing();
    this.#notePlace();
    this.#reportRead();
    this.#loadMore();
    this.#redrawAfter("midnight", midnight(new Date(), 1) - Date.now());
  }

  // Most of a room's first page is out of view, and drawing it would delay the first frame. So those rows wait until
  // that frame is painted. `timeline.show` stays set meanwhile: nothing is loaded or counted as read, and the next
  // draw scrolls again. Returns false if all rows may be in view.
  #paintRowsInViewFirst(show, height) {
    const abovePx = show === "end" ? height : (show.offset ?? height * TARGET_AT);
    const isPartial = firstFrame(this.#timeline.window, show === "end" ? Infinity : show.id, abovePx, height - abovePx, (part) => {
      keepingFocus(this.#scroll, () => render(this.#view(part), this.#root));
      const row = show === "end" ? this.#rows[this.#rows.length - 1] : this.#rowFrom(show.id);
      const y = show === "end" ? bottomOf(row) : topOf(row);
      return { above: y - topOf(this.#rows[0]), below: bottomOf(this.#rows[this.#rows.length - 1]) - y };
    });
    if (!isPartial) return false;
    if (show === "end") this.#scrollToEnd();
    else this.#scrollToRow(this.#rowFrom(show.id), show.offset);
    this.#isPartial = true;
    this.#drawRestSoon();
    return true;
  }

  #redrawAfter(name, ms, change) {
    clearTimeout(this.#timers[name]);
    this.#timers[name] = setTimeout(() => {
      change?.();
      this.#drawSoon();
    }, ms);
  }

  #showToast(text) {
    this.#toast = text;
    this.#drawSoon();
    this.#redrawAfter("toast", TOAST_MS, () => (this.#toast = ""));
  }

  #mark(id) {
    this.#markedID = id;
    this.#redrawAfter("marked", MARKED_MS, () => (this.#markedID = 0));
    const { messages } = this.#timeline.window;
    if (messages.some(({ ID }) => ID === id)) return;
    // To a guest, a private room looks empty.
    if (this.#store.account || messages.length) this.showError(t("That message no longer exists."));
    else this.showError(tx("<link>Log in</link> to see this message. It may be private.", { link: (content) => html`<a href="#//account">${content}</a>` }));
  }

  // ---- the reader's place

  get #fromEnd() {
    const { scrollHeight, scrollTop, clientHeight } = this.#scroll;
    return scrollHeight - scrollTop - clientHeight;
  }

  get #offersEnd() {
    const { following, below, window } = this.#timeline;
    return !following && (below > 0 || window.hasNewer || this.#isFar);
  }

  // Arrivals only call for a number. They leave out what was unread before them, and include what was read since.
  get #newBelowText() {
    const { room, thread, below, place } = this.#timeline;
    const { unread, some, readID } = (!thread && this.#store.rooms.get(room)) || {};
    if (below && readID >= place?.id) return unread && newText(unread, some);
    // Some of the unread messages are above the view, and the bar at the top counts all.
    return below && (thread || !this.#unseen.next) && newText(below);
  }

  // How many rows end at or above `y`.
  #rowsAbove(y) {
    let [low, high] = [0, this.#rows.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (bottomOf(this.#rows[middle]) > y) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  // The texts of the first rows in view, with their positions. A row may be deleted, or lose its byline.
  #anchors() {
    const first = this.#rowsAbove(topOf(this.#scroll));
    const bodies = [0, 1, 2].flatMap((n) => this.#rows[first + n]?.querySelector(".body") ?? []);
    return bodies.map((body) => ({ body, top: topOf(body) }));
  }

  #restore(anchors) {
    const anchor = anchors.find(({ body }) => body.isConnected);
    const moved = anchor ? topOf(anchor.body) - anchor.top : 0;
    // Any write to scrollTop would stop a scroll that is under way.
    if (moved) this.#scroll.scrollTop += moved;
  }

  #scrollToEnd() {
    this.#scroll.scrollTop = this.#scroll.scrollHeight;
    this.#endTop = this.#scroll.scrollTop;
  }

  // The row of that message, or else of the next one, or else the last row.
  #rowFrom(id) {
    const rows = [...this.#rows];
    return rows.find(({ dataset }) => Number(dataset.id) >= id) ?? rows.at(-1);
  }

  // offset: as in a `Place`.
  #scrollToRow(row, offset) {
    const top = offset === undefined ? topOf(row) - this.#scroll.clientHeight * TARGET_AT : topOf(row.querySelector(".body")) - offset;
    this.#scroll.scrollTop += top - topOf(this.#scroll);
  }

  // A hidden view has no positions, so the place is noted whenever it changes.
  #notePlace() {
    if (this.#store.shown !== "room" || this.#timeline.show) return;
    const top = topOf(this.#scroll);
    const row = this.#rows[this.#rowsAbove(top)];
    const isScrolled = this.#scroll.scrollTop !== this.#placedTop;
    if (row?.dataset.id) this.#timeline.place = { id: Number(row.dataset.id), offset: topOf(row.querySelector(".body")) - top, isScrolled };
  }

  #scrollTo({ id, offset }) {
    const row = this.#rowFrom(id);
    if (row) this.#scrollToRow(row, offset);
    // The keyboard follows a quote to its message.
    if (id === this.#markedID && this.#scroll.matches(":focus-within")) row?.focus({ preventScroll: true });
    this.#updateFollowing();
  }

  #jumpToEnd() {
    // The button is about to be hidden.
    this.#scroll.focus({ preventScroll: true });
    this.#timeline.toEnd();
  }

  #updateFollowing() {
    const timeline = this.#timeline;
    const { scrollTop } = this.#scroll;
    const isAtEnd = this.#fromEnd < END_PX;
    if (isAtEnd) this.#endTop = scrollTop;
    // Only a scroll upwards leaves the end. A view that shrinks, or a row that grows, does not.
    const stays = timeline.following && scrollTop >= this.#endTop;
    const following = this.#isEndDrawn && !timeline.window.hasNewer && (isAtEnd || stays);
    const isFar = this.#fromEnd > FAR_PX;
    if (following) timeline.below = 0;
    if (following !== timeline.following || isFar !== this.#isFar) this.#drawSoon();
    timeline.following = following;
    this.#isFar = isFar;
  }

  #loadMore() {
    const { loading, window } = this.#timeline;
    if (this.#store.shown !== "room" || loading || !this.#rows.length) return;
    this.#loadQuotes();
    this.#loadLinked();
    if (!this.#timeline.thread) this.#app.threads.want(window.messages);
    if (window.hasOlder && this.#scroll.scrollTop < PRELOAD_PX) this.#timeline.loadOlder();
    else if (window.hasNewer && this.#fromEnd < PRELOAD_PX) this.#timeline.loadNewer();
  }

  // Only for the rows in view: each quote from outside the window costs a request.
  #loadQuotes() {
    if (!this.#scroll.querySelector("[data-quotes]")) return;
    const [first, last] = [topOf(this.#scroll), bottomOf(this.#scroll)].map((y) => this.#rowsAbove(y));
    for (let n = last; n >= first; n--) {
      const id = Number(this.#rows[n]?.dataset.quotes);
      if (id) this.#timeline.quotes.want(id);
    }
  }

  #loadLinked() {
    const { messages } = this.#timeline.window;
    if (!messages.some((message) => linksOf(message).length)) return;
    const [first, last] = [topOf(this.#scroll), bottomOf(this.#scroll)].map((y) => this.#rowsAbove(y));
    const near = messages.slice(Math.max(0, first - LINKED_AHEAD), last + LINKED_AHEAD);
    for (const link of near.reverse().flatMap(linksOf)) this.#app.linked.want(link);
  }

  get #isSeen() {
    return attention.isAttentive && !this.#isCovered && this.#store.shown === "room";
  }

  // Everything up to the last row that ends in view counts as read, unless that would pass an unseen mention.
  #reportRead() {
    const { following, window } = this.#timeline;
    if (!this.#isSeen || !window.messages.length) return;
    const [top, bottom] = [topOf(this.#scroll), bottomOf(this.#scroll) - (this.#offersEnd ? NEWEST_PX : 0)];
    const [first, count] = [this.#rowsAbove(top + GLIMPSE_PX), this.#rowsAbove(bottom)];
    // A row may be higher than the view.
    const isCut = this.#rows[count] && topOf(this.#rows[count]) < bottom - GLIMPSE_PX;
    const idsIn = (end) => Array.prototype.slice.call(this.#rows, first, end).map(({ dataset }) => Number(dataset.id)).filter(Boolean);
    const [shown, whole] = [idsIn(count + Number(Boolean(isCut))), idsIn(count)];
    const reached = following && !window.hasNewer ? window.last : (whole.at(-1) ?? 0);
    const before = JSON.stringify(this.#unseen.next);
    const id = this.#unseen.look(shown[0] ?? Infinity, shown.at(-1) ?? 0, reached);
    if (id) this.#timeline.read(id);
    if (JSON.stringify(this.#unseen.next) !== before) this.#drawSoon();
  }

  // ---- events

  #onScroll() {
    // Until the next draw, the position belongs to rows that are being replaced.
    if (this.#timeline.show || this.#timeline.history.isReplacing) return;
    this.#updateFollowing();
    this.#notePlace();
    this.#reportRead();
    this.#loadMore();
  }

  // Messages that arrive while nobody looks at the room get the line "New".
  #onVisibility() {
    const timeline = this.#timeline;
    const { last } = timeline.window;
    if (this.#isSeen === this.#wasSeen) return;
    this.#wasSeen = this.#isSeen;
    if (this.#isSeen) {
      if (this.#hiddenAfter && timeline.divider === this.#hiddenAfter) {
        // What the user wrote meanwhile, in a thread or on another device, is not new to them.
        for (const { ID, User } of timeline.window.messages.filter((each) => each.ID > this.#hiddenAfter)) {
          if (User !== this.#store.name) break;
          timeline.divider = ID;
        }
      }
      this.#hiddenAfter = 0;
      if (last && timeline.divider === last) timeline.divider = null;
      this.#drawSoon();
    } else if (timeline.following && last && (timeline.thread || !this.#store.rooms.get(timeline.room)?.unread)) {
      timeline.divider = last;
      this.#hiddenAfter = last;
    }
  }

  // The notice of an empty room depends on the list, and so do the links to other rooms.
  #onRooms() {
    const { size } = this.#store.rooms;
    const { archived = false, retention = null } = this.#store.rooms.get(this.#timeline.room) ?? {};
    const settings = JSON.stringify([archived, retention, this.#store.titleChanges, mayCurate(this.#store, this.#timeline.room)]);
    if (!this.#rows.length || this.#unseen.next || this.#timeline.below || size !== this.#roomCount || settings !== this.#settings) this.#drawSoon();
    [this.#roomCount, this.#settings] = [size, settings];
  }

  #onFocus({ target }) {
    const key = target.closest(".message")?.dataset.key;
    if (!key || key === this.#currentKey) return;
    this.#currentKey = key;
    this.#drawSoon();
  }

  #onHover({ target, pointerType }) {
    const key = target.closest(".message")?.dataset.key;
    if (!key || key === this.#hoveredKey || pointerType === "touch") return;
    this.#hoveredKey = key;
    this.#drawSoon();
  }

  #onKey(event) {
    const { key, target } = event;
    // Tab can come before the frame that would have drawn this row's tab stops.
    if (key === "Tab") this.#draw();
    if (event.altKey || (target !== this.#scroll && !target.matches(".message, [data-act], .when"))) return;
    if (key === "ArrowUp" || key === "ArrowDown") {
      if (!moveFocus(this.#scroll, target.closest(".message"), key === "ArrowUp")) return;
      this.#updateFollowing();
    } else if (key === "End" || key === "Escape") {
      if (key === "Escape") this.#options.composer?.focus();
      this.#timeline.toEnd();
    } else {
      return;
    }
    event.preventDefault();
  }
}
