// The editor of a room's note, and both versions of the lines that somebody else has changed too.

import { shownName } from "../state/people.js";
import { t } from "../text/i18n.js";
import { isComposed } from "../ui/keys.js";
import { html } from "../ui/render.js";

/** @typedef {import("./room-note.js").RoomNote} RoomNote */
/** @typedef {{ save(choice?: import("./room-note.js").Choice): unknown, cancel(): unknown }} Actions */

const ROWS_MIN = 6;
const ROWS_MAX = 16;

/** @param {string} title @param {string} lines */
const versionView = (title, lines) => html`<dt>${title}</dt>
  <dd>${lines.trim() ? html`<p dir="auto">${lines}</p>` : html`<i>${t("These lines were deleted.")}</i>`}</dd>`;

/** Names the note's last writer, if the note is known as the conflict has it. @param {RoomNote} model */
const conflictTitle = ({ note, conflict }) => note?.User && note.Text === conflict?.current
  ? t("{name} has changed the note, and some lines conflict with yours. Your text is not saved yet.", { name: shownName(note.User) })
  : t("Somebody else has changed the same lines, so your text is not saved yet.");

/** @param {import("./room-note.js").Conflict} conflict @param {string} title */
const conflictView = (conflict, title) => html`<div id="note-conflict" role="group" aria-labelledby="note-conflict-title" tabindex="-1">
  <p id="note-conflict-title">${title}</p>
  <dl>${versionView(t("Now in the note"), conflict.their_lines)}${versionView(t("Your version"), conflict.your_lines)}</dl>
</div>`;

/** @param {string} text */
const mentionsIn = (text) => text.split(/(?<!\S)@\S/).length - 1;

/** @param {RoomNote} model */
function hint({ isOvertaken, conflict, note, draft }) {
  if (conflict) return "";
  if (!isOvertaken && draft && mentionsIn(draft.text) > mentionsIn(draft.original)) return t("Mentions in a note notify nobody.");
  if (!isOvertaken) return t("Markdown. For a checklist, begin lines with {mark}", { mark: "- [ ]" });
  return note?.User
    ? t("{name} has changed the note meanwhile. Saving keeps those changes too.", { name: shownName(note.User) })
    : t("The note has changed meanwhile. Saving keeps those changes too.");
}

/** @param {RoomNote} model @param {string} text The draft's. @param {Actions} actions */
export function editorView(model, text, { save, cancel }) {
  const { conflict, isSaving } = model;
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey) || isComposed(event)) return;
    event.preventDefault();
    save();
  };
  /** @param {string} id @param {string} kind @param {string} label @param {() => unknown} run */
  const button = (id, kind, label, run) =>
    html`<button id=${id} class=${kind} type="button" aria-disabled=${isSaving} @click=${() => isSaving || run()}>${label}</button>`;
  // Translators: "both", "mine" and "theirs" are versions of some lines.
  const choices = [
    button("note-both", "yes", t("Keep both"), () => save("with_both")),
    button("note-mine", "", t("Keep mine"), () => save("with_yours")),
    button("note-theirs", "", t("Keep theirs"), () => save("with_theirs")),
  ];
  const rows = Math.min(ROWS_MAX, Math.max(ROWS_MIN, text.split("\n").length + 1));
  return html`
    <textarea id="note-text" dir="auto" rows=${rows} aria-labelledby="note-title" aria-describedby="note-hint" ?readonly=${isSaving}
      placeholder=${t("A status, a checklist or links for everyone in this room")} .value=${text}
      @input=${(/** @type {any} */ { target }) => model.type(target.value)} @keydown=${onKey}></textarea>
    <p class="note" id="note-hint" role="status">${hint(model)}</p>
    ${conflict && conflictView(conflict, conflictTitle(model))}
    <div class="note-buttons">
      ${conflict ? choices : button("note-save", "yes", t("Save"), () => save())}
      ${button("note-cancel", "", t("Cancel"), cancel)}
    </div>`;
}
