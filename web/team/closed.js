// The question "Only invited people?", for setup and for the team's page.

import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

const HINT = t("If not, anyone who reaches this server can read the public rooms, post as a guest and create an account.");
const BY_FLAG = t("The servers run with {flag}, so only invited people get in either way.", { flag: /* untranslated */ "--auth required" });

/** @param {{ id: string, closed: boolean, nodeAuth: string }} options */
export const closedChoice = ({ id, closed, nodeAuth }) => html`
  <div class="form-field">
    <label class="form-check">
      <input id=${id} name="closed" type="checkbox" ?checked=${closed} aria-describedby="${id}-note" />
      ${/* Translators: A checkbox: whether only invited people can join the team. */ t("Only invited people?")}
    </label>
    <small id="${id}-note">${nodeAuth === "required" ? BY_FLAG : HINT}</small>
  </div>`;
