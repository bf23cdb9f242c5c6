// Marks what a program posted, through a hook or with a bot's account.

import { people } from "../state/people.js";
import { t } from "../text/i18n.js";
import { html } from "./render.js";

/** @param {import("../state/people.js").Signed} message Or just { User }. */
export const isByProgram = (message) => Boolean(message.Hook || people.authorOf(message)?.Bot);

/** @param {import("../state/people.js").Signed} message */
export const botTag = (message, className = "bot") =>
  isByProgram(message) && html`<span class=${className} title=${t("A program")}>${/* Translators: A tag beside a name. */ t("bot")}</span>`;
