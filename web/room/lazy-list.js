// Stands in for a list beside the room, whose code is loaded when it is first opened.

import { notLoadedText } from "../ui/not-loaded.js";

export class LazyList {
  /** @type {{ destroy(): void } | null} */
  #view = null;
  #isDestroyed = false;

  /** @param {HTMLElement} parent @param {import("../app.js").App} app @param {import("../slot-items.js").SideList} list */
  constructor(parent, app, { load, notLoaded }) {
    load().then(
      (View) => this.#isDestroyed || (this.#view = new View(parent, app)),
      () => {
        if (!this.#isDestroyed) app.beside.close();
        app.notice(notLoadedText(notLoaded));
      },
    );
  }

  destroy() {
    this.#isDestroyed = true;
    this.#view?.destroy();
  }
}
