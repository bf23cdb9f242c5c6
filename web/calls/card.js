// The card of a message that invites to a call.

import { tc } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

/** The meeting of a message, or null. @param {{ Call?: string }} message */
export const callOf = ({ Call }) => (Call?.startsWith("https://") ? Call : null);

/** @param {string} url @param {number} tabIndex */
export const callView = (url, tabIndex) => html`<div class="call">
  ${icon("video")}
  <span><strong>${tc("noun", "Call")}</strong><small>${url.split(/[/?#]/)[2]}</small></span>
  <a class="button yes" href=${url} target="_blank" rel="noopener noreferrer" tabindex=${tabIndex} data-act="call">${tc("a call", "Join")}</a>
</div>`;
