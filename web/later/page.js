// The page Later: what is saved, drafted or scheduled, one list at a time.

import { badgeText } from "../frame/rooms.js";
import { t, tc, tn, tx } from "../text/i18n.js";
import { soon } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { DraftList } from "./drafts.js";
import { SavedList } from "./saved.js";
import { ScheduledList } from "./scheduled.js";

/** @typedef {"saved" | "drafts" | "scheduled"} ListName */

/** @type {Record<ListName, { label: string, sign: string, none: string, help: string }>} */
const LISTS = {
  saved: {
    label: tc("list of messages", "Saved"), sign: "bookmark", none: t("Nothing saved yet"),
    help: t("Choose “Save for later” in a message's menu to keep it here. Only you see this list."),
  },
  drafts: { label: t("Drafts"), sign: "edit", none: t("No drafts"), help: t("Messages that you start in this browser and do not send are kept here.") },
  scheduled: {
    label: tc("list of messages", "Scheduled"), sign: "clock", none: t("Nothing is scheduled"),
    help: t("To schedule a message, use the clock in the message box. For a reminder, use a message's menu or type {command}.", { command: "/remind" }),
  },
};

export class LaterPage {
  #app;
  #chosen;
  #redraw;
  #lists;
  #isShown = false;

  /** @param {import("../app.js").App} app @param {() => void} redraw @param {{ list: ListName }} chosen The list to show. The sidebar sets it too. */
  constructor(app, redraw, chosen) {
    this.#app = app;
    this.#redraw = redraw;
    this.#chosen = chosen;
    const draw = () => this.#draw();
    this.#lists = { saved: new SavedList(app, draw), drafts: new DraftList(app), scheduled: new ScheduledList(app, draw) };
    const drawSoon = soon(draw);
    const follow = () => this.#isShown && drawSoon();
    for (const topic of ["chosen", "drafts", "linked", "presence", "rooms", "uploads"]) app.store.on(topic, follow);
    addEventListener("storage", follow);
  }

  enter() {
    this.#isShown = true;
    if (this.#app.store.account) for (const list of [this.#lists.saved, this.#lists.scheduled]) list.enter();
    this.#draw();
  }

  leave() {
    this.#isShown = false;
    for (const list of [this.#lists.saved, this.#lists.scheduled]) list.leave();
    this.#redraw();
  }

  #rows() {
    return [...this.#app.find("later-page").querySelectorAll("li")];
  }

  /** Focuses the row's first control, which is never the one that removes it. @param {number} at */
  #focusRow(at) {
    /** @type {HTMLElement | null | undefined} */ (this.#rows()[at]?.querySelector("a, button"))?.focus();
  }

  #focusedRow() {
    return this.#rows().findIndex((row) => row.contains(document.activeElement));
  }

  // If the focused row goes, the one in its place takes the focus.
  #draw() {
    if (!this.#isShown) return;
    const [focused, at] = [document.activeElement, this.#focusedRow()];
    this.#redraw();
    if (!focused?.isConnected) this.#focusRow(Math.min(at, this.#rows().length - 1));
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step || event.altKey || event.defaultPrevented) return;
    event.preventDefault();
    this.#focusRow(this.#focusedRow() + step);
  }

  /** @param {ListName} name */
  #tab(name, count = 0, failed = 0) {
    const choose = () => {
      this.#chosen.list = name;
      this.#draw();
    };
    return html`<button id="later-${name}" type="button" aria-pressed=${name === this.#chosen.list} @click=${choose}>
      ${LISTS[name].label} ${failed ? html`<span class="tag bad">${tn("{count} not sent", "{count} not sent", failed, { count: badgeText(failed) })}</span>` : count > 0 && html`<small>${badgeText(count)}</small>`}
    </button>`;
  }

  view() {
    if (!this.#isShown) return null;
    const link = (/** @type {unknown} */ words) => html`<a href="#//account">${words}</a>`;
    if (!this.#app.store.account) return html`<p class="help">${tx("<link>Log in</link> to see what you have saved, drafted or scheduled.", { link })}</p>`;
    const [{ drafts, scheduled }, { sign, none, help }] = [this.#lists, LISTS[this.#chosen.list]];
    return html`<div class="later" @keydown=${(/** @type {KeyboardEvent} */ event) => this.#onKey(event)}>
      <div class="tabs" role="group" aria-label=${t("Show")}>
        ${this.#tab("saved")}${this.#tab("drafts", drafts.all().length)}${this.#tab("scheduled", scheduled.items?.length, scheduled.failedCount)}
      </div>
      ${this.#lists[this.#chosen.list].view(html`<div class="empty"><span class="emblem">${icon(sign)}</span><h2>${none}</h2><p>${help}</p></div>`)}
    </div>`;
  }
}
