// What a line says, in a room and about one's own account.

import { titleOf } from "../frame/rooms.js";
import { shownName } from "../state/people.js";
import { listText, t, tn, tx, txn } from "../text/i18n.js";
import { permalink } from "../ui/element.js";
import { html } from "../ui/render.js";

/**
 * @typedef {import("../protocol.js").Line} Line
 * @typedef {import("../app.js").App["store"]} Store
 */

export const NAMES_MAX = 5;
const ICONS = /** @type {Record<string, string>} */ ({
  added: "plus", invited: "plus", left: "leave", removed: "leave", made_public: "hash", restored: "retry", moved: "forward", merged: "forward",
  entered: "eye", token: "eye", password: "eye", hook: "link", bot: "bot", mail_server: "mail",
});

/** @param {Line} line */
export const iconOf = ({ Kind }) => ICONS[Kind] ?? "lock";

/** Whether the line reports that an administrator has gained access to the room. @param {Line} line */
export const isAlarming = ({ Kind }) => ["entered", "token", "password"].includes(Kind);

/** @param {Line} line */
const actorOf = ({ By, AsAdmin }) => (By ? shownName(By) : AsAdmin ? t("An administrator") : t("Somebody"));

/** @param {(string | null)[]} users @param {number} most */
export function namesText(users, most = NAMES_MAX) {
  const names = users.map((user) => (user ? shownName(user) : /* Translators: in place of a name in a sentence */ t("somebody")));
  return listText(names.length > most ? [...names.slice(0, most - 1), tn("{count} other", "{count} others", names.length - most + 1)] : names);
}

/** @param {Store} store @param {Line} line */
const targetOf = (store, { Target, TargetID }) =>
  Target && html`<a href=${permalink(Target, TargetID)}><bdi>#${titleOf(store, Target)}</bdi></a>`;

/** @param {Store} store @param {string} here @param {Line} line */
export function roomText(store, here, line) {
  const { Kind, AsAdmin, By, Users = [], Count = 0, Target } = line;
  const [name, names, room] = [actorOf(line), namesText(Users), targetOf(store, line)];
  switch (Kind) {
    case "entered": return t("{name} entered this room as an administrator.", { name });
    case "added": return AsAdmin && By ? t("{name} added {names}, as an administrator.", { name, names }) : t("{name} added {names}.", { name, names });
    case "left": return t("{name} left.", { name });
    case "removed": return t("{name} removed {names}.", { name, names });
    case "invited": return t("{name} brought in {names} with an invite.", { name, names });
    case "made_private": return t("{name} made this room private.", { name });
    case "made_public": return t("{name} made this room public.", { name });
    case "restored": return t("{name} restored this room from the trash.", { name });
    case "hook": return t("{name} added a webhook that sends messages from here to another server.", { name });
    case "token": return t("{name} made a token that can read here as {names}.", { name, names });
    case "password": return t("{name} set the password of {names}.", { name, names });
    case "reset": return AsAdmin ? t("{name} made a reset link for {names}, which was used.", { name, names }) : t("The password of {names} was reset by mail.", { names });
    case "known_password": return t("{name} chose a password for {names}, and may still have a way in.", { name, names });
    case "bot": return t("{name} set the tokens or addresses of the bot {names}.", { name, names });
    case "merged": return room ? tx("This room was merged into {room}.", { room }) : t("This room was merged into another one.");
    case "moved":
      if (Target === here) {
        const link = (/** @type {unknown} */ content) => html`<a href=${permalink(here, line.TargetID)}>${content}</a>`;
        return txn("{name} moved {count} message <link>within this room</link>.", "{name} moved {count} messages <link>within this room</link>.", Count, { name, link });
      }
      if (room) return txn("{name} moved {count} message to {room}.", "{name} moved {count} messages to {room}.", Count, { name, room });
      return tn("{name} moved {count} message to another room.", "{name} moved {count} messages to another room.", Count, { name });
    default: return t("{name} changed something here that this page does not know. Reload it.", { name });
  }
}

/** @param {Store} store @param {Line} line */
export function ownText(store, line) {
  const [name, room] = [actorOf(line), targetOf(store, line)];
  switch (line.Kind) {
    case "entered":
      return room ? tx("{name} entered your private room {room} as an administrator.", { name, room }) : t("{name} entered a private room of yours as an administrator.", { name });
    case "token": return t("{name} made a token that can read as you.", { name });
    case "password": return t("{name} set your password.", { name });
    case "reset_link": return t("{name} made a reset link for your account.", { name });
    case "reset": return line.AsAdmin ? t("{name} made a reset link for your account, which was used.", { name }) : t("Your password was reset by mail.");
    case "room_lost": return t("You have lost a private room or conversation. Shortly before, {name} had a way in or let somebody in.", { name });
    case "mail_server": return t("{name} chose the team’s mail server. It sees the missed messages that it mails.", { name });
    default: return roomText(store, "", line);
  }
}
