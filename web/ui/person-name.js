// A person's name in a line that may be cut off. The name is shortened first, so the `@User` beside it stays in sight.

import { people } from "../state/people.js";
import { t } from "../text/i18n.js";
import { statusEmoji } from "../text/profile.js";
import { externalTag } from "./external.js";
import { html } from "./render.js";

/** @typedef {import("../state/people.js").Person} Person */

/** @param {{ name: string, note: string }} parts */
const view = ({ name, note }) =>
  note
    ? html`<span class="noted"><bdi>${name}</bdi> <bdi class="name-note">${note}</bdi></span>`
    : html`<bdi>${name}</bdi>`;

/** @param {string} user */
export const nameView = (user) => view(people.parts(user));

/** @param {import("../state/people.js").Signed} message */
export const authorView = (message) => view(people.authorParts(message));

/** What follows a name: that the person has left or is external, and the emoji of their status. @param {Person | undefined} person */
export function statusView(person) {
  if (person?.Disabled) return html`<span class="left-tag">${/* Translators: A tag beside a name. */ t("deactivated")}</span>`;
  const status = person?.Status;
  const emoji = statusEmoji(status);
  return [externalTag(person), emoji && html`<span class="status-emoji" role="img" aria-label=${status} title=${status}>${emoji}</span>`];
}
