// Logging out, and leaving the pages that are about the account.

import { isBorrowed, write } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { permalink } from "../ui/element.js";

/** @param {import("../state/store.js").Store} store @param {number} [id] Of a message there. */
export function backToRoom(store, id) {
  if (store.page === "account" || store.page === "profile") location.hash = permalink(store.room || "general", id);
}

/** Logs out, after a question if messages are unsent. Rejects with a Problem. @param {import("../app.js").App} app */
export async function logOut({ store, chat, ask }) {
  const explain = isBorrowed() ? t("Your unsent messages will be lost.") : t("Your unsent messages stay in this browser until you log in here again.");
  if (store.outbox.size && !(await ask(t("Log out now?"), { explain, yes: t("Log out") }))) return;
  const { owner } = store;
  await chat.logout();
  for (const name of ["room", "emoji", `rooms.seen.${owner}`]) write(name, null);
  store.changed("logout");
  backToRoom(store);
}
