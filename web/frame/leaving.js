// The question before leaving a room, if joining it again would not bring everything back.

import { t } from "../text/i18n.js";
import { isExternal } from "../ui/external.js";
import { roomOf, titleOf } from "./rooms.js";

/** @typedef {Pick<import("../app.js").App, "store" | "inbox" | "ask">} App */

/** Returns what leaving costs, or "". @param {App} app @param {string} name */
function lossOf({ store, inbox }, name) {
  const { role, direct } = roomOf(store, name);
  if (direct) return "";
  if (role) return t("This room is private. You cannot read it again until an owner adds you.");
  if (isExternal(store.account)) return t("You cannot read it again until an administrator adds you.");
  return inbox.messagesIn(name).length ? t("This room has unread messages for you. You also leave its threads, and their replies leave your inbox.") : "";
}

/** @param {App} app @param {string} name */
export async function mayLeave(app, name) {
  const explain = lossOf(app, name);
  return !explain || app.ask(t("Leave {room}?", { room: titleOf(app.store, name) }), { explain, yes: t("Leave"), danger: true });
}
