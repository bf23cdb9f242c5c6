// The list of the open room's pinned messages, and the header's button for it.

import { isOutOfReach } from "../frame/rooms.js";
import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { Pins } from "../state/pins.js";
import { mayCurate } from "../state/room-settings.js";
import { iconButton } from "../ui/controls.js";
import { briefText, element, fullText } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed, render } from "../ui/render.js";
import { offerUndo } from "../ui/snackbar.js";
import { savedView, saveLabel } from "./conversation.js";
import { messageContent } from "./rows.js";
import { keepingFocus } from "./walk.js";

export function pinsButton({ store, beside }) {
  const run = () => (beside.shown === "pins" ? beside.close() : beside.open("pins"));
  return iconButton({ id: "to-pins", sign: "pin", label: t("Pinned messages"), run, hidden: store.shown !== "room" || isOutOfReach(store, store.room) });
}

export class PinsView {
  #root = element("div", { className: "scroll pins", id: "pins", tabindex: "-1" });
  #app;
  #pins;
  #cleanups;
  #error = "";
  #closing = new AbortController();

  constructor(parent, app) {
    const draw = () => this.#draw();
    this.#app = app;
    this.#pins = new Pins(app.store, (room) => app.session.conversation.pins(room), draw);
    this.#cleanups = [app.store.on("account", draw), app.store.on("saved", draw), app.store.on("people", draw)];
    parent.append(this.#root);
    slots.pinsHeads.all(this.#root.appendChild(element("div")), this.#closing.signal);
    draw();
  }

  destroy() {
    this.#pins.close();
    this.#closing.abort();
    for (const cleanup of this.#cleanups) cleanup();
    this.#root.remove();
  }

  #draw() {
    const { messages, problem } = this.#pins;
    const error = this.#error || problem;
    const none = html`
      <span class="emblem">${icon("pin")}</span>
      <h3>${t("No pinned messages")}</h3>
      <p>${t("Pin a message from its menu to keep it here for everyone in this room.")}</p>`;
    const view = html`
      <p class="bad" role="alert" ?hidden=${!error}>${error}</p>
      <div class="empty" ?hidden=${problem || messages?.length}>
        ${messages ? none : html`<span class="loading">${t("Loading…")}</span>`}
      </div>
      <ol>${keyed(messages ?? [], ({ ID }) => ID, (message) => this.#row(message))}</ol>`;
    keepingFocus(this.#root, () => render(view, this.#root));
  }

  #row(message) {
    const { store, beside, saved } = this.#app;
    const { ID, PostedAt } = message;
    const posted = new Date(PostedAt);
    const isSaved = saved.has(ID);
    const time = html`
      <time class="when" datetime=${PostedAt} title=${fullText(posted)}>${briefText(posted)}</time>
      ${isSaved && savedView()}`;
    return html`
      <li class="message" tabindex="-1">
        ${messageContent(message, time, false, { me: store.name, rooms: store.rooms })}
        <p class="delivery">
          <button type="button" @click=${() => beside.showInRoom(ID)}>${t("Show in room")}</button>
          <button type="button" ?hidden=${!mayCurate(store, store.room)} @click=${() => this.#unpin(ID)}>${t("Unpin")}</button>
          <button type="button" ?hidden=${!store.account} @click=${() => this.#save(ID, !isSaved)}>
            ${saveLabel(isSaved)}
          </button>
        </p>
      </li>`;
  }

  async #save(id, on) {
    const { saved, store } = this.#app;
    this.#error = await saved.set(store.room, id, on);
    this.#draw();
  }

  async #unpin(id) {
    const { session, store, notice } = this.#app;
    const { room } = store;
    this.#error = await session.conversation.pin(room, id, false);
    // An old message is hard to find again.
    if (!this.#error) offerUndo(t("The message was unpinned."), async () => notice(await session.conversation.pin(room, id, true)));
    this.#draw();
  }
}
