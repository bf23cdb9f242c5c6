// The parts that the inbox's rows have in common.

import { excerpt } from "../text/excerpt.js";
import { t, tc } from "../text/i18n.js";
import { briefText, fullText } from "../ui/element.js";
import { guestTag } from "../ui/guest-tag.js";
import { icon } from "../ui/icons.js";
import { authorView } from "../ui/person-name.js";
import { html } from "../ui/render.js";
import { singleClick } from "../ui/single-click.js";

const EXCERPT_MAX = 160; // characters
const WHOLE_MAX = 500;

/** @typedef {import("../protocol.js").Message} Message */

/** @type {WeakMap<Message, string>} Parsing all rows' messages at each change of a room would be slow. */
const excerpts = new WeakMap();

/** Whether its line can have all of a request to confirm. Nobody should confirm what they have not seen. @param {Message} message */
export const isConfirmedInLine = ({ Confirm, Message, Files, Layout }) => Boolean(Confirm) && Message.length < WHOLE_MAX && !Files && !Layout;

/** @param {Message} message */
function textView(message) {
  if (message.Call) return html`<span>📞 ${tc("noun", "Call")}</span>`; // Its address is long, and cannot be followed here.
  if (!excerpts.has(message)) excerpts.set(message, excerpt(/** @type {any} */ (message), isConfirmedInLine(message) ? WHOLE_MAX : EXCERPT_MAX));
  return html`<bdi>${excerpts.get(message) || "…"}</bdi>`;
}

/** A message in one line. @param {Message} message */
export const lineView = (message, hasAuthor = true) =>
  html`${hasAuthor && html`<b>${guestTag(message)}${authorView(message)}</b> `}${textView(message)}`;

/** The first message of a thread in one line. @param {Message} message */
export const questionView = (message) => html`<span class="question">${textView(message)}</span> `;

/** @param {Message} message */
export function timeView({ PostedAt }) {
  const posted = new Date(PostedAt);
  return html`<time datetime=${PostedAt} title=${fullText(posted)}>${briefText(posted)}</time>`;
}

/** @param {import("./ranks.js").Sign} sign */
export const signView = ({ icon: name, text, tone, isWritten }) =>
  html`<span class="why" data-tone=${tone} title=${text}>${icon(name)}<span class=${isWritten ? null : "hidden"}>${text}</span></span>`;

/** @param {string} titleID Of the row's heading. @param {() => unknown} run */
export const doneButton = (titleID, run) => html`
  <button class="done" type="button" title=${t("Mark these messages as read")} aria-describedby=${titleID} aria-keyshortcuts="E"
    @click=${singleClick(run)}>${icon("check")}<span>${t("Done")}</span></button>`;
