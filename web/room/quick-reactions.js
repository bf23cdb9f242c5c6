// The three reactions that need no picker: in a message's bar, and in its menu where there is no bar.

import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";
import { toned } from "./emoji.js";

const QUICK = ["👍", "✅", "👀"];

/** As items of a menu. @param {any} message @param {any} actions */
export const quickReactions = (message, actions) =>
  QUICK.map((plain) => {
    const emoji = toned(plain);
    const checked = actions.hasReacted(message, emoji);
    return { sign: emoji, label: t("React with {emoji}", { emoji }), checked, run: () => actions.toggleReaction(message, emoji) };
  });

/** @param {any} message @param {any} actions @param {number} tabIndex */
export const quickReactionsView = (message, actions, tabIndex) =>
  quickReactions(message, actions).map(({ sign, label, checked, run }) => html`
    <button class="icon-button act" type="button" data-act="quick" data-sign=${sign} tabindex=${tabIndex}
      aria-label=${label} title=${label} aria-pressed=${checked} @click=${run}></button>`);
