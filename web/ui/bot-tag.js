// Marks what a program posted, through a hook, with a bot's account, or as a person's assistant.

import { people } from "../state/people.js";
import { t } from "../text/i18n.js";
import { html } from "./render.js";

/** @param {import("../state/people.js").Signed} message Or just { User }. */
export const isByProgram = (message) => Boolean(message.Hook || message.Bot || people.authorOf(message)?.Bot);

/** @param {import("../state/people.js").Signed} message */
export const botTag = (message, className = "bot") =>
  isByProgram(message) && html`<span class=${className} title=${t("A program")}>${/* Translators: A tag beside a name. */ t("bot")}</span>`;

/** @param {import("../state/people.js").Signed} message */
export const assistantTag = (message, className = "bot") =>
  message.ByAssistant && !isByProgram(message) &&
  html`<span class=${className} title=${t("Posted by this person's AI assistant")}>${/* Translators: A tag beside a person's name: their AI assistant posted the message. */ t("via assistant")}</span>`;
