// Follows moved messages: an old link leads to the new place, and so does a thread that is open while it moves.

import { goToThread } from "../frame/parts.js";
import { readDraft, writeDraft } from "../state/drafts.js";
import { t } from "../text/i18n.js";
import { updateEntry } from "../ui/back.js";
import { permalink } from "../ui/element.js";
import { snackbar } from "../ui/snackbar.js";

/** @param {import("../app.js").App} app */
export function followMoves(app) {
  const { store, chat } = app;
  const placeOf = (/** @type {string} */ room, /** @type {number} */ id) => chat.moved(room, id).catch(() => null);

  /** @param {string} room @param {number} id */
  async function followThread(room, id) {
    const isOpen = () => store.shown === "room" && store.room === room && app.beside.shown === id;
    const there = isOpen() && (await placeOf(room, id));
    if (!there || !isOpen()) return;
    app.beside.close();
    const [from, to] = [`${room}//thread-${id}`, `${there.RoomName}//thread-${there.Thread}`];
    const draft = [readDraft(store.owner, to), readDraft(store.owner, from)].filter(Boolean).join("\n");
    writeDraft(store.owner, from, "");
    writeDraft(store.owner, to, draft);
    goToThread(app, there.RoomName, there.Thread);
    snackbar(t("This thread was moved here."));
  }

  /** @param {string} room @param {number} id */
  async function followLink(room, id) {
    const there = await placeOf(room, id);
    if (!there || store.shown !== "room" || store.room !== room) return;
    // In place of the old address, or Back would lead here again.
    updateEntry({ room: null, shown: null }, permalink(there.RoomName, there.ID));
    dispatchEvent(new HashChangeEvent("hashchange"));
  }

  chat.on("deleted", (room, id, isMoved) => isMoved && followThread(room, id));
  store.on("not-found", (/** @type {{ room: string, id: number, isThread: boolean }} */ { room, id, isThread }) =>
    (isThread ? followThread : followLink)(room, id));
}
