// The view beside the open room: one thread, or a list such as the pins. On narrow screens it covers the room.
// The browser's history entry remembers it, so it survives a reload, and a phone's Back closes it.

import { titleOf } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { setOverlay, updateEntry } from "../ui/back.js";
import { element, hasMouse, soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { isComposed } from "../ui/keys.js";
import { html, render } from "../ui/render.js";
import { Composer } from "./composer.js";
import { FILES_LIST } from "./files.js";
import { LazyList } from "./lazy-list.js";
import { PinsView } from "./pins.js";
import { threadTitle } from "./thread-title.js";
import { RoomView } from "./view.js";

const PINS_LIST = { name: "pins", title: t("Pinned messages"), closeLabel: t("Close pinned messages") };
const listNamed = (shown) => [PINS_LIST, FILES_LIST, ...slots.sideLists.items].find(({ name }) => name === shown);

class ThreadView {
  #view;
  #unsubscribe;

  constructor(parent, app, thread, target) {
    const prefix = "thread-";
    const { session, threads, store: { room } } = app;
    const readMark = { start: () => threads.start(room, thread), read: (...seen) => threads.read(room, thread, ...seen) };
    this.timeline = session.openTimeline(room, target, thread, readMark);
    this.composer = new Composer(parent, app, this.timeline, { prefix });
    const empty = () => t("The messages of this thread were removed or moved.");
    const options = { prefix, label: t("Replies"), composer: this.composer, empty };
    this.#view = new RoomView(parent, app, this.timeline, options);
    this.#unsubscribe = app.store.on("thread-unread", (back) => back.thread === thread && this.timeline.history.hold(back.readID));
  }

  show(id) {
    this.timeline.history.load(id);
  }

  destroy() {
    this.#unsubscribe();
    this.#view.destroy();
    this.composer.destroy();
    this.timeline.close();
  }
}

export class SideView {
  #root = element("section", { className: "beside", id: "beside", tabindex: "-1", "aria-labelledby": "beside-title" });
  #narrow = matchMedia("(max-width: 1060px)"); // as in conversation.css
  #app;
  #page;
  #roomView;
  #content = null;
  #room = "";
  #opener = null;
  shown = null; // a thread's ID, a list's name, or null

  constructor(page, app, roomView) {
    const { store } = app;
    this.#app = app;
    this.#page = page;
    this.#roomView = roomView;
    this.#narrow.addEventListener("change", () => this.#cover());
    this.#root.addEventListener("keydown", (event) => this.#onKey(event));
    addEventListener("popstate", () => this.#followHistory());
    store.on("room", () => this.#followHistory());
    store.on("thread", ({ thread, id }) => this.open(thread, id));
    const drawHead = () => this.shown && render(this.#view(), this.#root);
    store.on("threads", drawHead);
    for (const topic of ["rooms", "people"]) store.on(topic, soon(drawHead));
    store.on("page", () => this.#cover());
    store.on("chosen", () => (this.covers ? this.close() : this.shown && updateEntry({ room: this.#room, shown: this.shown })));
    store.on("rooms", () => (store.barred || store.timeline.refused) && this.close());
  }

  get composer() {
    return this.#content?.composer;
  }

  get timeline() {
    return this.#content?.timeline;
  }

  get covers() {
    return this.shown !== null && this.#narrow.matches;
  }

  // target: the ID of a reply that is to be seen.
  open(shown, target = 0) {
    if (!this.#root.contains(document.activeElement)) this.#opener = document.activeElement;
    updateEntry({ room: this.#app.store.room, shown });
    if (target && shown === this.shown) this.#content.show(target);
    this.#show(shown, target);
    // On a touch screen, the keyboard would cover what is to be read.
    ((hasMouse() && this.composer) || this.#root).focus();
  }

  close() {
    if (!this.shown) return;
    updateEntry({ room: null, shown: null });
    this.#show(null);
  }

  // Shows a message among the others of the room.
  showInRoom(id) {
    const { session, store } = this.#app;
    if (this.covers) this.close();
    session.open(store.room, id);
  }

  #cover() {
    this.#page.classList.toggle("covered", this.covers);
    const isOnTop = this.covers && this.#app.store.shown === "room";
    this.#app.find("head").classList.toggle("replaced", isOnTop);
    setOverlay(this.#root, isOnTop, () => this.close());
    this.#roomView.setCovered(this.covers);
  }

  #followHistory() {
    this.#show(history.state?.room === this.#app.store.room ? history.state.shown : null);
  }

  #show(shown, target = 0) {
    const [app, root] = [this.#app, this.#root];
    if (shown === this.shown && (!shown || this.#room === app.store.room)) return;
    const hadFocus = root.contains(document.activeElement);
    this.#content?.destroy();
    [this.shown, this.#room, this.#content] = [shown, app.store.room, null];
    this.#roomView.keepingPlace(() => (shown ? this.#page.append(root) : root.remove()));
    if (shown) {
      render(this.#view(), root);
      const body = root.querySelector(".beside-body");
      const list = listNamed(shown);
      if (list) this.#content = list === PINS_LIST ? new PinsView(body, app) : new LazyList(body, app, list);
      else this.#content = new ThreadView(body, app, shown, target);
      this.timeline?.on(soon(() => this.shown && render(this.#view(), root)));
      this.timeline?.on(() => app.store.changed("thread-shown", this.timeline?.quotes.get(shown)));
    }
    this.#cover();
    if (!shown && hadFocus) (this.#opener?.isConnected ? this.#opener : app.find("scroll")).focus({ preventScroll: true });
  }

  #view() {
    const { title, closeLabel = t("Close thread") } = listNamed(this.shown) ?? {};
    return html`
      <div class="beside-head">
        ${title ? html`<h2 id="beside-title">${title}</h2>
          <bdi class="beside-room">${titleOf(this.#app.store, this.#room)}</bdi>` : threadTitle(this.#app.store, this.timeline)}
        ${this.#followButton()}
        <button class="icon-button" id="beside-close" type="button" aria-label=${closeLabel}
          title=${t("Close")} aria-keyshortcuts="Escape" @click=${() => this.close()}>${icon("close")}</button>
      </div>
      <div class="beside-body"></div>`;
  }

  // Guests have no following.
  #followButton() {
    const { threads } = this.#app;
    const following = listNamed(this.shown) ? undefined : threads.follows(this.shown);
    const toggle = () =>
      threads.follow(this.#room, this.shown, !following).catch((problem) => this.composer?.showError(errorText(problem)));
    return following !== undefined && html`
      <button id="follow" type="button" title=${following ? t("Stop following this thread") : t("Notify me of replies")}
        @click=${toggle}>${icon(following ? "bell" : "bell-off")}${following ? /* Translators: you follow this thread */ t("Following") : t("Follow")}</button>`;
  }

  #onKey(event) {
    const { key, target } = event;
    if (event.defaultPrevented || isComposed(event) || event.ctrlKey || event.metaKey || event.altKey) return;
    if (key === "Escape") this.close();
    // Text typed in a thread must not go to the room's composer.
    else if (/^\S$/.test(key) && !target.matches("input, textarea")) this.composer?.focus();
  }
}
