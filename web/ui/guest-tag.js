// Marks the author of a message that was posted without a login. Where a line can be cut off, the tag goes before the
// name, so that a long name cannot push it out of sight.

import { t } from "../text/i18n.js";
import { html } from "./render.js";

const MEANING = t("Posted without an account: anyone can choose this name");

/** @param {{ Guest?: boolean }} message */
export const guestTag = ({ Guest }, className = "guest-tag") =>
  Guest && html`<span class=${className} title=${MEANING}>${/* Translators: A tag beside a name. */ t("guest")}</span> `;
