// The header's button for a room's files, and their list, which is loaded when it is first opened.

import { isOutOfReach } from "../frame/rooms.js";
import { t } from "../text/i18n.js";
import { iconButton } from "../ui/controls.js";
import { notLoadedText } from "../ui/not-loaded.js";

/** @param {import("../app.js").App} app */
export function filesButton({ store, beside }) {
  const run = () => (beside.shown === "files" ? beside.close() : beside.open("files"));
  return iconButton({ id: "to-files", sign: "file", label: t("Files in this room"), run, hidden: store.shown !== "room" || isOutOfReach(store, store.room) });
}

export class LazyFilesView {
  /** @type {{ destroy(): void } | null} */
  #view = null;
  #isDestroyed = false;

  /** @param {HTMLElement} parent @param {import("../app.js").App} app */
  constructor(parent, app) {
    import("./files-view.js").then(
      ({ FilesView }) => this.#isDestroyed || (this.#view = new FilesView(parent, app)),
      () => {
        if (!this.#isDestroyed) app.beside.close();
        app.notice(notLoadedText(t("The list of files could not be loaded. Reload the page, and try again.")));
      },
    );
  }

  destroy() {
    this.#isDestroyed = true;
    this.#view?.destroy();
  }
}
