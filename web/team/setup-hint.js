// Says where the setup link is, as long as the chat has no administrator.

import { people } from "../state/people.js";
import { t, tx } from "../text/i18n.js";
import { html } from "../ui/render.js";

/** @param {import("../state/store.js").Store} store */
const needsSetup = ({ account, guestAdmin }) => (account ? people.size > 0 && !people.hasAdmin : guestAdmin !== "");

/** @param {import("../state/store.js").Store} store */
export const setupHint = (store) => needsSetup(store) && html`
  <p class="setup-hint"><strong>${t("This chat is not set up yet.")}</strong>${" "}
    ${tx("If it is yours, open the setup link in the server's output, or in {command}. It makes you the administrator.", {
      command: html`<code>journalctl -u raft-chat</code>`,
    })}</p>`;
