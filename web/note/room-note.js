// One room's note as this tab knows it, with the draft of its editor. Does not know the document.

import { coalesced } from "../state/coalesce.js";
import { read, write } from "../state/storage.js";
import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { withBox } from "./checklist.js";

/** @typedef {{ text: string, original: string }} Draft `original` is the note's text that it began with. */
/** @typedef {"with_both" | "with_yours" | "with_theirs"} Choice */
/** @typedef {Record<Choice | "their_lines" | "your_lines" | "current", string>} Conflict */
/** @typedef {import("../client.js").Problem} Problem */

/** @type {Record<string, string>} */
const REFUSALS = {
  announcements_only: t("In this room, only owners and administrators change the note."),
  note_conflict: t("Somebody has just changed this line. Check it, and try again."),
};

/** @param {unknown} problem */
const refusalText = (problem) => REFUSALS[/** @type {Problem} */ (problem).code] ?? errorText(problem);

export class RoomNote {
  /** @type {import("../protocol.js").Note | null} Null until it is loaded. */
  note = null;
  /** @type {Draft | null} */
  draft = null;
  /** @type {Conflict | null} Why the draft was not saved. */
  conflict = null;
  isSaving = false;
  /** Why the last change failed. */
  error = "";
  /** Why the note may be missing or out of date. */
  loadError = "";
  #chat;
  #room;
  #changed;
  #storedAs;
  /** @type {string | null} The text with the ticks that are under way. */
  #ticked = null;
  #ticking = Promise.resolve();

  /** @param {Pick<import("../app.js").Chat, "note" | "setNote">} chat @param {number} owner @param {string} room @param {() => void} changed */
  constructor(chat, owner, room, changed) {
    this.#chat = chat;
    this.#room = room;
    this.#changed = changed;
    // Named like a message's unsaved edit, so a logout asks before it erases the draft.
    this.#storedAs = `edit.${owner}/${room}/note`;
    const stored = read(this.#storedAs, null);
    if (typeof stored?.text === "string" && typeof stored.original === "string") this.draft = stored;
  }

  get text() {
    return this.#ticked ?? this.note?.Text ?? "";
  }

  /** Whether somebody has changed the note since the draft began. */
  get isOvertaken() {
    return Boolean(this.draft && this.note && ![this.draft.original, this.draft.text.trimEnd()].includes(this.text));
  }

  load = coalesced(async () => {
    try {
      [this.note, this.loadError] = [await this.#chat.note(this.#room), ""];
      if (this.draft && this.draft.text === this.draft.original) this.draft = { text: this.text, original: this.text };
    } catch (problem) {
      // A room that has had no message yet does not exist.
      if (/** @type {Problem} */ (problem).code === "room_not_found") this.note = null;
      else this.loadError = errorText(problem);
    }
    this.#changed();
  });

  /** Opens the editor. @param {Draft} draft */
  edit(draft = { text: this.text, original: this.text }) {
    this.error = "";
    this.#keep(draft);
  }

  /** @param {string} text */
  type(text) {
    if (this.draft) this.#keep({ ...this.draft, text });
  }

  /** Closes the editor, and forgets its draft. */
  close() {
    [this.conflict, this.error] = [null, ""];
    this.#keep(null);
  }

  /** @param {Draft | null} draft */
  #keep(draft) {
    const isChanged = draft && draft.text !== draft.original;
    // Another tab may have stored a draft of its own since.
    if (isChanged || read(this.#storedAs, null)?.text === this.draft?.text) write(this.#storedAs, isChanged ? draft : null);
    this.draft = draft;
    this.#changed();
  }

  /**
   * Saves the draft, and resolves to whether that has closed the editor.
   * @param {Choice} [choice] Decides the conflict that is shown. Any other one is shown first.
   */
  async save(choice) {
    const { draft, conflict: shown } = this;
    if (!draft || this.isSaving) return false;
    [this.isSaving, this.error] = [true, ""];
    this.#changed();
    try {
      // The draft or the note may have changed since the conflict was shown, so the server merges again.
      this.conflict = await this.#send(draft.text, draft.original);
      if (choice && this.conflict && this.conflict.their_lines === shown?.their_lines) {
        this.conflict = await this.#send(this.conflict[choice], this.conflict.current);
      }
      if (!this.conflict) this.#keep(null);
    } catch (problem) {
      this.error = refusalText(problem);
    }
    this.isSaving = false;
    this.#changed();
    return !this.draft;
  }

  /** Resolves to the conflict that kept the change from being saved, or null. @param {string} text @param {string} base */
  async #send(text, base) {
    try {
      this.note = await this.#chat.setNote(this.#room, text, { base });
      return null;
    } catch (problem) {
      const { code, values } = /** @type {Problem} */ (problem);
      if (code === "note_conflict") return /** @type {Conflict} */ (values);
      throw problem;
    } finally {
      this.load(); // The answer may be older than a change that came meanwhile.
    }
  }

  /** Shows the box as ticked or cleared at once, and saves that after earlier ticks. @param {number} box @param {boolean} isTicked */
  tick(box, isTicked) {
    const base = this.text;
    const text = (this.#ticked = withBox(base, box, isTicked));
    this.error = "";
    this.#changed();
    const ticking = this.#ticking
      .then(() => this.#send(text, base))
      .then((conflict) => conflict && REFUSALS.note_conflict, refusalText)
      .then((error) => {
        this.error ||= error ?? "";
        if (ticking === this.#ticking) this.#ticked = null;
        this.#changed();
      });
    return (this.#ticking = ticking);
  }
}
