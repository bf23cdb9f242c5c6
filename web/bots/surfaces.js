// Where layouts are shown: in messages, in a stack of forms, and as a bot's home.

import { Dialog } from "../dialogs/dialog.js";
import { shownName } from "../state/people.js";
import { postRefusal } from "../state/room-settings.js";
import { newTrigger } from "../state/triggers.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { html } from "../ui/render.js";
import { LayoutView } from "./layout.js";

/** @typedef {import("../protocol.js").View} View */
/** @typedef {import("./layout.js").Shown} Shown */
/** @typedef {{ view: View, drawn: LayoutView, problem: string, isBusy: boolean }} Open */
/** @typedef {import("../slot-items.js").Placed} Placed */

const KEPT_MAX = 100; // in one timeline, besides those that are in the document
const HOME_WAIT_MS = 5000;

export class Surfaces {
  /** @type {WeakMap<object, Map<string | number, LayoutView>>} By timeline and row. */
  #inRows = new WeakMap();
  /** @type {Open[]} The last is shown. */
  #forms = [];
  /** @type {{ bot: string, open?: Open, problem?: string } | null} */
  #home = null;
  #formDialog = new Dialog({ name: "bot-form", aboutID: null, view: () => this.#formView(), closed: () => this.#cancel(true) });
  #homeDialog = new Dialog({ name: "bot-home", aboutID: null, view: () => this.#homeView(), closed: () => void (this.#home = null) });
  #app;

  /** @param {import("../app.js").App} app */
  constructor(app) {
    this.#app = app;
  }

  /** @param {Placed} placed */
  layoutOf({ timeline, key, message: { ID = 0, Layout = [], Mentions, Thread }, offer, tabIndex }) {
    const { store, chat } = this.#app;
    const { room } = timeline;
    const code = offer ? "" : postRefusal(store, room, Boolean(Thread));
    /** @type {Shown} */
    const shown = {
      layout: Layout,
      tabIndex,
      mentions: offer ? undefined : (Mentions ?? []),
      refusal: store.account ? code && t("Only those who may post here can use this.") : t("Log in to use this."),
      send: (use) => (offer ? chat.useOffer({ offer, ...use }) : chat.click({ room, id: ID, ...use })),
    };
    const rows = this.#inRows.get(timeline) ?? new Map();
    if (!rows.has(key)) {
      if (rows.size >= KEPT_MAX) queueMicrotask(() => rows.forEach((each, old) => each.element.isConnected || rows.delete(old)));
      this.#inRows.set(timeline, rows.set(key, new LayoutView(this.#app, shown)));
    }
    return rows.get(key).update(shown);
  }

  /** @param {View} view */
  show(view) {
    const isSame = (/** @type {Open | undefined} */ open) => open?.view.ID === view.ID && open.view.User === view.User;
    if (view.Operation === "home" && this.#home?.bot === view.User) {
      this.#home = { bot: view.User, open: this.#opened(view, this.#home.open) };
      this.#homeDialog.draw();
    } else if (view.Operation === "update" && this.#forms.some(isSame)) {
      this.#opened(view, this.#forms.find(isSame));
      this.#formDialog.draw();
    } else if (view.Operation === "open" || (view.Operation === "push" && this.#forms.length)) {
      this.#forms = [...(view.Operation === "push" ? this.#forms : []), this.#opened(view)];
      this.#showTop();
    }
  }

  /** @param {string} bot */
  async openHome(bot) {
    /** @type {{ bot: string, problem?: string }} */
    const home = (this.#home = { bot });
    const fail = (/** @type {string} */ problem) => {
      home.problem = problem;
      this.#homeDialog.draw();
    };
    this.#homeDialog.show();
    await this.#app.chat.openBotHome(bot).then(
      () => setTimeout(fail, HOME_WAIT_MS, t("{bot} has not shown its home page.", { bot: shownName(bot) })),
      (problem) => fail(errorText(problem)),
    );
  }

  closeAll() {
    this.#forms = [];
    this.#formDialog.close();
    this.#homeDialog.close();
  }

  /** @param {View} view @param {Open} [open] What it replaces. */
  #opened(view, open) {
    /** @type {Shown} */
    const shown = { layout: view.Layout, send: (use) => this.#app.chat.useOffer({ offer: view.Offer, ...use }) };
    const opened = Object.assign(open ?? { drawn: new LayoutView(this.#app, shown), problem: "", isBusy: false }, { view });
    opened.drawn.update(shown);
    return opened;
  }

  #showTop() {
    if (this.#forms.length) this.#formDialog.show(/* untranslated */ "form :is(input, select, textarea, button)");
    else this.#formDialog.close();
  }

  /** @param {boolean} isAll Not only the form on top. */
  #cancel(isAll) {
    const [top] = this.#forms.slice(-1);
    if (!top) return;
    const closesAll = isAll || top.view.ClosesAll;
    const { view, drawn } = closesAll ? this.#forms[0] : top;
    this.#forms = closesAll ? [] : this.#forms.slice(0, -1);
    // The form is gone for the user, whether or not the bot learns of it.
    if (view.TellsOfClosing) this.#app.chat.useOffer({ offer: view.Offer, operation: "close", state: drawn.state }).catch(() => {});
    this.#showTop();
  }

  /** @param {Open} open */
  async #submit(open) {
    if (open.isBusy || !open.view.Submit || !open.drawn.isValid()) return;
    Object.assign(open, { isBusy: true, problem: "" });
    this.#formDialog.draw();
    try {
      const use = { offer: open.view.Offer, state: open.drawn.state, trigger: newTrigger() };
      const { Mistakes, Closes } = await this.#app.chat.useOffer({ ...use, operation: "submit" });
      open.drawn.showMistakes(Mistakes);
      if (Closes && this.#forms.includes(open)) {
        this.#forms = Closes === "all" ? [] : this.#forms.filter((each) => each !== open);
        this.#showTop();
      }
    } catch (problem) {
      open.problem = errorText(problem);
    }
    open.isBusy = false;
    this.#formDialog.draw();
  }

  /** @returns {unknown} */
  #formView() {
    const [open] = this.#forms.slice(-1);
    if (!open) return null;
    const { Title, User, Submit, Close } = open.view;
    const submit = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.#submit(open);
    };
    return html`
      ${this.#formDialog.heading(html`<bdi>${Title}</bdi>`)}
      <p class="help">${t("What you enter in this form is sent to the bot {bot}.", { bot: shownName(User) })}</p>
      <form class="form" novalidate @submit=${submit}>
        ${open.drawn.element}
        <p class="status-line bad" id="bot-form-status" role="status">${open.problem}</p>
        <div class="buttons trailing">
          ${(Close || this.#forms.length > 1) && html`<button type="button" dir="auto" @click=${() => this.#cancel(false)}>${Close || t("Back")}</button>`}
          ${Submit && html`<button class="yes" type="submit" dir="auto" aria-disabled=${open.isBusy}>${Submit}</button>`}
        </div>
      </form>`;
  }

  /** @returns {unknown} */
  #homeView() {
    const { bot = "", open, problem } = this.#home ?? {};
    return html`
      ${this.#homeDialog.heading(html`<bdi>${shownName(bot)}</bdi>`)}
      ${open?.drawn.element ?? html`<p class=${problem ? "status-line bad" : "help"} role="status">${problem ?? t("Loading…")}</p>`}`;
  }
}
