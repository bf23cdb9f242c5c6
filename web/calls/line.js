// The line that a built-in call leaves in its room. Its stored text is English, so the page builds a translated one.

import { authorName, shownName } from "../state/people.js";
import { listText, t, tc } from "../text/i18n.js";
import { durationText } from "../text/units.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

/** @typedef {Partial<import("../protocol.js").Message>} Message */

/** @param {string[]} users */
export const namesText = (users) => listText(users.map(shownName));

/** @param {number} seconds */
function lengthText(seconds) {
  if (seconds < 60) return durationText(seconds, "second");
  const minutes = Math.round(seconds / 60);
  const [hours, rest] = [Math.floor(minutes / 60), minutes % 60];
  return [hours && durationText(hours, "hour"), rest && durationText(rest, "minute")].filter(Boolean).join(" ");
}

/** The heading, and what is known besides. @param {Message} message @param {string} me */
function wordsOf({ ID, User, BuiltInCall }, me) {
  const { State, People = [], Seconds, Declined } = BuiltInCall ?? {};
  if (State === "missed" && !Declined?.includes(me)) return [User === me ? t("Call not answered") : t("Missed call")];
  if (State === "missed" || State === "declined") return [t("Call declined")];
  if (State !== "ended") return [tc("noun", "Call")];
  // Like an author, a deleted participant must not get the display name of whoever has the name now.
  const names = listText(People.map((user) => authorName({ User: user, ID })));
  return [t("Call ended"), typeof Seconds === "number" ? lengthText(Seconds) : "", names].filter(Boolean);
}

/** @param {Message} message @param {string} me */
export const lineText = (message, me) => `📞 ${wordsOf(message, me).join(" · ")}`;

/** @param {string} kind @param {string[]} words @param {unknown} [button] */
export const lineCard = (kind, [heading, ...facts], button) => html`<div class="call" data-call=${kind}>
  ${icon("phone")}
  <span><strong>${heading}</strong>${facts.length > 0 && html`<small>${facts.join(" · ")}</small>`}</span>
  ${button}
</div>`;

/** @param {Message} message @param {string} me */
export const lineView = (message, me) => lineCard(message.BuiltInCall?.State ?? "", wordsOf(message, me));
