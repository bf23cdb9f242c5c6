// The page Tasks: those that the user has, and those that they wait for.

import { badgeText } from "../frame/rooms.js";
import { keepThroughReload } from "../state/reload.js";
import { t, tx } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { TaskList } from "./list.js";

/** @typedef {keyof import("./counts.js").MyCounts} ListName */

/** @type {Record<ListName, { id: string, by?: "me", label: string, none: string, help: string }>} */
const LISTS = {
  ForMe: {
    id: "tasks-for-me", label: t("For me"), none: t("No open tasks for you"),
    help: t("Tasks that you take or are assigned appear here. To begin one, choose “Make a task” in a message's menu."),
  },
  Waiting: {
    id: "tasks-waiting", by: "me", label: t("Waiting for others"), none: t("You are not waiting for anybody"),
    help: t("Tasks that you asked for or made appear here until they are done."),
  },
};

export class TasksPage {
  #app;
  #draw;
  #counts;
  /** @type {ListName} */
  #chosen;
  /** @type {TaskList | null} Null while the page is hidden, and for a guest. */
  #list = null;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {import("./counts.js").MyCounts} counts */
  constructor(app, draw, counts) {
    this.#app = app;
    this.#draw = draw;
    this.#counts = counts;
    this.#chosen = keepThroughReload(app.store, "tasks", /** @returns {ListName} */ () => this.#chosen) ?? "ForMe";
    app.find("tasks-page").addEventListener("keydown", (event) => this.#list?.onKey(event));
  }

  enter() {
    const [{ store, chat, find }, { by }] = [this.#app, LISTS[this.#chosen]];
    /** @type {import("./list.js").Read} */
    const read = async (query) => {
      const page = await chat.myTasks({ by, ...query });
      // So the stream brings their edits and replies, also from rooms that the user has not joined.
      for (const room of new Set(page.results.map(({ RoomName }) => RoomName))) store.changed("shown", room);
      return page;
    };
    this.#list?.close();
    this.#list = store.account ? new TaskList(this.#app, { root: find("tasks-page"), read, redraw: this.#draw }) : null;
    this.#draw();
  }

  leave() {
    this.#list?.close();
    this.#list = null;
    this.#draw();
  }

  /** @param {ListName} name */
  #tab(name) {
    const [{ id, label }, count] = [LISTS[name], this.#counts[name]];
    const choose = () => {
      this.#chosen = name;
      this.enter();
    };
    return html`<button id=${id} type="button" aria-pressed=${name === this.#chosen} @click=${choose}>
      ${label} ${count > 0 && html`<small>${badgeText(count)}</small>`}</button>`;
  }

  view() {
    const link = (/** @type {unknown} */ words) => html`<a href="#//account">${words}</a>`;
    if (!this.#app.store.account) return html`<p class="help">${tx("<link>Log in</link> to see your tasks.", { link })}</p>`;
    const { none, help } = LISTS[this.#chosen];
    return this.#list && html`<div class="tasks">
      <div class="tabs" role="group" aria-label=${t("Show")}>${/** @type {ListName[]} */ (Object.keys(LISTS)).map((name) => this.#tab(name))}</div>
      ${this.#list.view(none, help)}
    </div>`;
  }
}
