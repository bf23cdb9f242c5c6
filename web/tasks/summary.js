// A task's message in a list: its first line, the beginning of the rest, and who wrote it.

import { roomOf, titleOf } from "../frame/rooms.js";
import { excerpt, translatedStart } from "../text/excerpt.js";
import { t, tn, tx } from "../text/i18n.js";
import { plainText } from "../text/markdown.js";
import { authorAvatar } from "../ui/avatar.js";
import { isByProgram } from "../ui/bot-tag.js";
import { briefText, fullText } from "../ui/element.js";
import { guestTag } from "../ui/guest-tag.js";
import { authorView } from "../ui/person-name.js";
import { html } from "../ui/render.js";

const TEXT_MAX = 300; // characters
const ORIGINAL_NAME = "original.eml";

/** @typedef {import("../protocol.js").Message} Message */
/** @typedef {{ title: string, rest: string, sender?: string }} Summary `sender`: a mail's line "From". */

/** @type {WeakMap<Message, Summary>} Parsing all rows' messages at each draw would be slow. */
const summaries = new WeakMap();

/** @param {string} markdown */
const linesOf = (markdown) => plainText(markdown).split("\n").map((/** @type {string} */ line) => line.trim()).filter(Boolean);
/** @param {string[]} lines */
const inOneLine = (lines) => [...lines.join(" ")].slice(0, TEXT_MAX).join("");

/** @param {Message} message @returns {Summary} */
export function summaryOf(message) {
  const { Message: text, Hook, Poll, Call } = message;
  if (Hook?.Mail) {
    const lines = text.split("\n");
    lines.splice(lines.length - (Hook.Mail.QuotedLines ?? 0));
    const [title = "", sender] = linesOf(lines.splice(0, [...lines, ""].indexOf("")).join("\n"));
    return { title, sender, rest: inOneLine(linesOf(lines.join("\n"))) };
  }
  const [first, ...rest] = Call || message.BuiltInCall ? [] : linesOf(Poll ? translatedStart(text) : text);
  return { title: first ? inOneLine([first]) : excerpt(/** @type {any} */ (message), TEXT_MAX), rest: inOneLine(rest) };
}

/** Says how many files it has, or is empty. A mail's original is no attachment. @param {Message} message */
export function filesText({ Files = [], Hook }) {
  const count = Files.length - Number(Boolean(Hook?.Mail) && Files.at(-1)?.Name === ORIGINAL_NAME);
  return count > 0 ? tn("{count} file", "{count} files", count) : "";
}

/** @param {import("../app.js").App["store"]} store @param {string} name */
function placeView(store, name) {
  const { direct, isNotes } = roomOf(store, name);
  const title = html`<bdi>${direct ? "" : "#"}${titleOf(store, name)}</bdi>`;
  return direct && !isNotes ? tx("with {names}", { names: title }) : tx("in {room}", { room: title });
}

/** @param {import("../app.js").App["store"]} store @param {Message} message @param {string} [room] Names its room too. */
export function summaryView(store, message, room) {
  const summary = summaries.get(message) ?? summaryOf(message);
  summaries.set(message, summary);
  const { title, rest, sender } = summary;
  const posted = new Date(message.PostedAt);
  const tag = isByProgram(message) ? t("(bot)") : message.ByAssistant && t("(via assistant)");
  return html`${authorAvatar(message)}<div>
    <p dir="auto">${title}</p>
    <small class="task-origin">
      ${sender ? html`<bdi>${sender}</bdi>` : html`<span>${guestTag(message)}${authorView(message)} ${tag}</span>`}
      ${room && html`<span>${placeView(store, room)}</span>`}
      <time datetime=${message.PostedAt} title=${fullText(posted)}>${briefText(posted)}</time>
    </small>
    ${rest && html`<div class="task-rest" dir="auto">${rest}</div>`}
  </div>`;
}
