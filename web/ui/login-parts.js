// What the forms share in which people prove who they are.

import { t } from "../text/i18n.js";
import { html } from "./render.js";

export const PASSWORD = { type: "password", autocomplete: "current-password", codes: /^login_failed/ };

export const OR = html`<p class="or">${/* Translators: Stands between two ways to log in. */ t("or")}</p>`;

/** Throws the problem again, in words for somebody who typed only a password. @param {{ code?: string }} problem @returns {never} */
export function asOwnPassword(problem) {
  throw problem.code === "login_failed" ? { code: "login_failed_own" } : problem;
}
