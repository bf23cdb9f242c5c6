// A message as one of the lines below a row's heading. A short request to confirm has its button there.

import { CONFIRMED } from "../text/confirmation.js";
import { t, tc } from "../text/i18n.js";
import { permalink } from "../ui/element.js";
import { html } from "../ui/render.js";
import { isConfirmedInLine, lineView, signView, timeView } from "./lines.js";

/**
 * @typedef {import("../protocol.js").Message} Message
 * @typedef {{ app: import("../app.js").App, room: string, id: string, draw: () => void }} Row `id`: of its heading.
 */

/** @type {WeakSet<Message>} Those that were confirmed here. The lists do not follow reactions. */
const confirmed = new WeakSet();

/** @param {Row} row @param {Message} message @param {string} lineID */
function confirmButton({ app, room, draw }, message, lineID) {
  const { store, session } = app;
  const isDone = confirmed.has(message) || Boolean(message.Reactions?.some(({ Emoji, Users }) => Emoji === CONFIRMED && Users?.includes(store.name)));
  const confirm = async () => {
    const whyNot = await session.conversation.react(room, message.ID, CONFIRMED, true);
    if (!whyNot) confirmed.add(message);
    app.notice(whyNot);
    draw();
  };
  return html`<button class="confirm" type="button" aria-describedby=${lineID} aria-disabled=${isDone} ?disabled=${store.rooms.get(room)?.archived}
    @click=${() => isDone || confirm()}>${isDone ? t("You confirmed") : tc("a message", "Confirm")}</button>`;
}

/** @param {Row} row @param {Message} message @param {import("./ranks.js").Sign} [sign] */
export function messageLine(row, message, sign) {
  const [id, href, isWhole] = [`${row.id}-line-${message.ID}`, permalink(row.room, message.ID), isConfirmedInLine(message)];
  const toRoom = () => html`<a class="to-confirm" href=${href} aria-describedby=${id}>${t("Read and confirm")}</a>`;
  return html`<li class="message-line ${isWhole && "is-whole"}">
    <a class="line" id=${id} href=${href}>
      ${sign && signView(sign)}
      <span class="lead"><span>${lineView(message)}</span></span>
      <small>${timeView(message)}</small>
    </a>
    ${message.Confirm && (isWhole ? confirmButton(row, message, id) : toRoom())}
  </li>`;
}
