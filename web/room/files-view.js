// The list of the open room's files.

import { filesView } from "../files/list.js";
import { RoomFiles } from "../state/room-files.js";
import { t } from "../text/i18n.js";
import { briefText, element, fullText } from "../ui/element.js";
import { guestTag } from "../ui/guest-tag.js";
import { icon } from "../ui/icons.js";
import { authorView } from "../ui/person-name.js";
import { html, keyed, render } from "../ui/render.js";

export class FilesView {
  #root = element("div", { className: "scroll pins room-files", id: "room-files", tabindex: "-1" });
  #app;
  #files;

  /** @param {HTMLElement} parent @param {import("../app.js").App} app */
  constructor(parent, app) {
    this.#app = app;
    this.#files = new RoomFiles(app.store, app.chat, () => this.#draw());
    parent.append(this.#root);
    this.#files.more();
  }

  destroy() {
    this.#files.close();
    this.#root.remove();
  }

  #draw() {
    const { messages, problem, hasMore, loading } = this.#files;
    const hadFocus = this.#root.contains(document.activeElement);
    const none = html`
      <span class="emblem">${icon("file")}</span>
      <h3>${t("No files")}</h3>
      <p>${t("Files that are posted in this room are listed here.")}</p>`;
    const row = (/** @type {any} */ message) => this.#row(message);
    const more = html`<button class="more-files" type="button" aria-disabled=${loading}
      @click=${() => this.#files.more()}>${problem ? t("Try again") : t("Show older files")}</button>`;
    const view = html`
      <p class="bad" role="alert" ?hidden=${!problem}>${problem}</p>
      <div class="empty" ?hidden=${problem || messages.length}>
        ${hasMore ? html`<span class="loading">${t("Loading…")}</span>` : none}
      </div>
      <ol class="log">${keyed(messages, (/** @type {any} */ { ID }) => ID, row)}</ol>
      ${hasMore && Boolean(problem || messages.length) && more}`;
    render(view, this.#root);
    if (hadFocus && !this.#root.contains(document.activeElement)) this.#root.focus({ preventScroll: true });
  }

  /** @param {any} message */
  #row(message) {
    const { ID, PostedAt, Files } = message;
    const posted = new Date(PostedAt);
    return html`
      <li>
        <p class="posted-by">
          <b>${authorView(message)}</b>${guestTag(message)}
          <time datetime=${PostedAt} title=${fullText(posted)}>${briefText(posted)}</time>
          <button type="button" @click=${() => this.#app.beside.showInRoom(ID)}>${t("Show in room")}</button>
        </p>
        ${filesView(Files, 0)}
      </li>`;
  }
}
