// The dialog that lists what is written and not sent in this browser, in rooms and in threads.

import { Dialog } from "../dialogs/dialog.js";
import { shownName } from "../files/kinds.js";
import { allDrafts } from "../state/draft-marks.js";
import { excerpt } from "../text/excerpt.js";
import { soon } from "../ui/element.js";
import { html, keyed } from "../ui/render.js";
import { goTo, roomIcon } from "./parts.js";
import { roomOf, titleOf } from "./rooms.js";

/** @typedef {import("../state/draft-marks.js").Draft} Draft */

/** Returns the function that opens it. @param {import("../app.js").App} app */
export function mountDrafts(app) {
  const { store } = app;
  const open = (/** @type {Draft} */ { room, thread }) => {
    dialog.close();
    goTo(store, room);
    if (thread) app.beside.open(thread);
    else app.find("message").focus();
  };
  const row = (/** @type {Draft} */ draft) => html`<li>
    <button class="draft" type="button" @click=${() => open(draft)}>
      <strong>${roomIcon(store, roomOf(store, draft.room))}${draft.thread > 0 && "Thread in "}
        <bdi>${titleOf(store, draft.room)}</bdi></strong>
      <span dir="auto">${excerpt({ Message: draft.text }, 140) || draft.files.map(shownName).join(", ")}</span>
    </button>
  </li>`;
  const view = () => html`
    ${dialog.heading("Drafts")}
    <p class="help" id="drafts-about">What you write in this browser and do not send waits here.</p>
    <ul class="drafts">${keyed(allDrafts(store.owner), (/** @type {Draft} */ { place }) => place, row)}</ul>`;
  const dialog = new Dialog({ name: "drafts", aboutID: "drafts-about", view });
  store.on("owner", () => dialog.close());
  store.on("presence", soon(() => dialog.open && dialog.draw()));
  return () => dialog.show(".draft");
}
