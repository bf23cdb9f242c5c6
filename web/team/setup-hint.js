// Says where the setup link is, as long as the chat has no administrator.

import { people } from "../state/people.js";
import { html } from "../ui/render.js";

/** @param {import("../state/store.js").Store} store */
const needsSetup = ({ account, guestAdmin }) => (account ? people.size > 0 && !people.hasAdmin : guestAdmin !== "");

/** @param {import("../state/store.js").Store} store */
export const setupHint = (store) => needsSetup(store) && html`
  <p class="setup-hint"><strong>This chat is not set up yet.</strong> If it is yours, open the setup link in the server's
    output, or in <code>journalctl -u raft-chat</code>. It makes you the administrator.</p>`;
