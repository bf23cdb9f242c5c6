// The list of the open room's tasks, beside the room.

import { t } from "../text/i18n.js";
import { element } from "../ui/element.js";
import { render } from "../ui/render.js";
import { TaskList } from "./list.js";

export class RoomTasks {
  #root = element("div", { className: "scroll tasks", id: "room-tasks", tabindex: "-1" });
  #list;
  #lifetime = new AbortController();

  /** @param {HTMLElement} parent @param {import("../app.js").App} app */
  constructor(parent, app) {
    const { room } = app.store;
    /** @type {import("./list.js").Read} */
    const read = async (query) => {
      const { results, next } = await app.chat.roomTasks(room, query);
      return { results: results.map((Post) => ({ RoomName: room, Post })), next };
    };
    const redraw = () => render(this.#list.view(t("No open tasks"), t("Choose “Make a task” in a message's menu.")), this.#root);
    this.#list = new TaskList(app, { root: this.#root, room, read, redraw });
    // The view around the list has the focus at first.
    app.find("beside").addEventListener("keydown", (event) => this.#list.onKey(event), { signal: this.#lifetime.signal });
    parent.append(this.#root);
    redraw();
  }

  destroy() {
    this.#lifetime.abort();
    this.#list.close();
    this.#root.remove();
  }
}
