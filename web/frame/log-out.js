// Logging out, and leaving the pages that are about the account.

import { roomsWithUnsent } from "../state/erasing.js";
import { listText, t } from "../text/i18n.js";
import { permalink } from "../ui/element.js";
import { titleOf } from "./rooms.js";

const NAMED_MAX = 5; // rooms

/** @param {import("../state/store.js").Store} store @param {number} [id] Of a message there. */
export function backToRoom(store, id) {
  if (store.page === "account" || store.page === "profile") location.hash = permalink(store.room || "general", id);
}

/** Logs out and erases what the browser has of the account. Asks first if something is unsent. Rejects with a Problem. @param {import("../app.js").App} app */
export async function logOut({ store, chat, ask }) {
  // A browser without storage has its unsent messages only in memory.
  const rooms = [...new Set([...roomsWithUnsent(store.owner), ...[...store.outbox.values()].map(({ room }) => room)])];
  const titles = rooms.map((room, n) => (n < NAMED_MAX ? titleOf(store, room) : "…")).slice(0, NAMED_MAX + 1);
  // Translators: {rooms} is a list of rooms and people.
  const explain = t("Logging out erases your drafts and unsent messages from this browser. You have some in: {rooms}", { rooms: listText(titles) });
  if (rooms.length && !(await ask(t("Log out now?"), { explain, yes: t("Erase and log out"), danger: true }))) return;
  await chat.logout();
  store.changed("logout");
  backToRoom(store);
}
