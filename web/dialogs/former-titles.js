// The former titles of a room in its settings, each with the button that frees it.

import { t, tc } from "../text/i18n.js";
import { formerTitles } from "../text/room-addresses.js";
import { html } from "../ui/render.js";

/**
 * @param {import("../app.js").App} app @param {string} room
 * @param {((texts: object, send: () => Promise<unknown>) => unknown) | false} change Asks, and then sends. False: this person may not.
 */
export function formerTitlesView({ store, chat }, room, change) {
  const titles = formerTitles(store.rooms, room).reverse();
  if (!titles.length || !change) return null;
  const free = (/** @type {string} */ title) => change({
    question: t("Free “{title}”?", { title }),
    explain: t("Links and programs that use this title no longer reach this room, and another room can take it."),
    yes: tc("verb", "Free title"),
    danger: true,
    done: t("“{title}” is free.", { title }),
  }, () => chat.freeTitle(room, title.replaceAll("/", "-")));
  return html`<section id="settings-former">
    <h3>${t("Former titles")}</h3>
    <p class="help">${t("They still lead here, so no other room can have them.")}</p>
    ${titles.map((title) => html`<div class="section-head">
      <bdi>${title}</bdi>
      <button type="button" aria-label=${tc("verb", "Free title: {title}", { title })} @click=${() => free(title)}>${tc("verb", "Free title")}</button>
    </div>`)}
  </section>`;
}
