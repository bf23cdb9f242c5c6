// The question "Only invited people?", for setup and for the team's page.

import { html } from "../ui/render.js";

const HINT = "If not, anyone who reaches this server can read the public rooms, post as a guest and create an account.";
const BY_FLAG = "The servers run with --auth required, so only invited people get in either way.";

/** @param {{ id: string, closed: boolean, nodeAuth: string, warning?: string }} options */
export const closedChoice = ({ id, closed, nodeAuth, warning }) => html`
  <div class="form-field">
    <label class="form-check">
      <input id=${id} name="closed" type="checkbox" ?checked=${closed} aria-describedby="${id}-note" />
      Only invited people?
    </label>
    <small id="${id}-note">
      ${nodeAuth === "required" ? BY_FLAG : HINT} ${warning && html`<span class="form-error">${warning}</span>`}
    </small>
  </div>`;
