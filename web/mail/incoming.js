// A mail that an incoming hook has posted: its heading, its text, its folded history, and a note for those who reply.

import { richText } from "../room/rich.js";
import { t } from "../text/i18n.js";
import { html, memo } from "../ui/render.js";

// A stranger's text mentions nobody and links no room. Its quotes are no cards, as those of other hooks are.
const textView = (/** @type {string[]} */ lines) =>
  lines.length > 0 && memo(lines, () => richText(lines.join("\n"), { mentioned: [] }));

/** @param {Partial<import("../protocol.js").Message>} message @param {number} tabIndex */
export function mailView({ Hook, Message = "" }, tabIndex) {
  if (!Hook?.Mail) return null;
  const lines = Message.split("\n");
  const quoted = lines.splice(lines.length - (Hook.Mail.QuotedLines ?? 0));
  // The subject is drawn by itself, or its direction would reorder the line with the sender.
  const heading = lines.splice(0, [...lines, ""].indexOf(""));
  // Translators: What a mail repeats of earlier mails.
  const label = t("Quoted text");
  return html`
    <div class="mail-text">
      <div class="mail-heading">${textView(heading.slice(0, 1))}${textView(heading.slice(1))}</div>
      ${textView(lines)}
      ${quoted.length > 0 && html`<details><summary tabindex=${tabIndex}>${label}</summary>${textView(quoted)}</details>`}
    </div>`;
}

/** @type {import("../slot-items.js").ComposerPart} */
export const notMailedNote = ({ destination, timeline }) => ({
  view() {
    const { replyTo, thread } = destination();
    const answersMail = [replyTo, thread].some((id) => id && timeline.quotes.get(id)?.Hook?.Mail);
    return answersMail && html`<p class="note not-mailed">${t("Replies are not mailed to the sender.")}</p>`;
  },
});
