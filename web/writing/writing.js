// What a composer's field does beyond taking text: pasting, marks, lists, fences and emoji codes, and the hint above it.

import { people, shownName } from "../state/people.js";
import { asMention } from "../text/escaping.js";
import { t, tc } from "../text/i18n.js";
import { byteLength, sizeText } from "../text/units.js";
import { iconButton } from "../ui/controls.js";
import { isMac, letterOf } from "../ui/keys.js";
import { notLoadedText } from "../ui/not-loaded.js";
import { html } from "../ui/render.js";
import { codeAt, codeIn } from "./code.js";
import { asTyped, toggling } from "./dialect.js";
import { asCode, continued, edited, isURL, linked, toggled } from "./edits.js";
import { emojiEdit, emojiNames, mayHaveCodes } from "./emoji-codes.js";
import { FieldHistory, stateOf } from "./history.js";
import { missedMention } from "./mention-hint.js";

/** @typedef {import("./edits.js").Edit} Edit */
/** @typedef {import("../slot-items.js").Dialect} Dialect */
/** @typedef {{ before: import("./history.js").State, html: string, language?: string, isPlain: boolean }} Paste */
/**
 * @typedef {object} Host The composer.
 * @property {() => HTMLTextAreaElement} field
 * @property {(start: number, end: number, text: string) => void} replace
 * @property {() => Dialect} dialect The marks in which the field's text is written.
 * @property {() => void} draw
 * @property {(text: string) => void} showError
 * @property {(file: File, rest: string) => void} sendFile
 * @property {{ toned(emoji: string): string, named(code: string): string | null | undefined, load(): Promise<unknown> }} emoji The emoji picker's skin tone and names.
 */

export const TEXT_MAX_BYTES = 32 * 1024;
const CONVERT_WITHIN_MS = 10_000; // sending waits for a paste's conversion
const EMOJI_WITHIN_MS = 3000; // sending waits for the names of typed emoji codes

/** @type {Map<string, (field: HTMLTextAreaElement, dialect: Dialect) => Edit>} */
const SHORTCUTS = new Map([
  ["b", toggling("bold")],
  ["i", (field) => toggled(field, "_")],
  ["e", asCode],
]);

// Without the network, a paste stays plain.
const converter = () => import("./pasting.js").catch(() => null);

/** What VS Code says of the copied text. @param {DataTransfer} data */
const languageOf = (data) => /"mode":"([^"]*)"/.exec(data.getData("vscode-editor-data"))?.[1];

export class Writing {
  #host;
  #history = new FieldHistory();
  #isOwnInput = false;
  #isComposing = false;
  #wantsPlain = false;
  /** @type {Paste | null} Between the events "paste" and "input". */
  #paste = null;
  /** @type {{ value: string, start: number, end: number, undo?: Edit, escape?: Edit } | null} With the edit that the hint offers. */
  #pasted = null;
  /** @type {Promise<boolean> | null} */
  #converting = null;
  /** @type {{ start: number, before: string } | null} Emoji codes that wait for their names: where they start, and the text up to their end. */
  #pendingCodes = null;
  /** @type {Set<string>} */
  #meant = new Set();
  /** @type {{ text: string, revision: number, hint: unknown } | null} */
  #hinted = null;

  /** @param {Host} host */
  constructor(host) {
    this.#host = host;
  }

  // The field has another text.
  reset() {
    this.#pasted = this.#hinted = this.#converting = this.#pendingCodes = null;
    this.#meant.clear();
    this.#history = new FieldHistory();
  }

  // Whether Enter begins a line.
  get isInFence() {
    const { value, selectionStart } = this.#host.field();
    return Boolean(codeAt(value, selectionStart)?.fence);
  }

  async showHelp() {
    const help = await import("./help.js").catch(() => null);
    if (help) help.showHelp(this.#host.dialect());
    else this.#host.showError(notLoadedText(t("The help could not be loaded. Reload the page to try again.")));
  }

  /** @param {(field: HTMLTextAreaElement, dialect: Dialect) => Edit} edit */
  format(edit) {
    this.#apply(edit(this.#host.field(), this.#host.dialect()));
  }

  /** Returns whether the key was a shortcut. @param {KeyboardEvent} event */
  press(event) {
    // On a Mac, Ctrl+B and Ctrl+E move the caret. Windows reports AltGr as Ctrl and Alt.
    const letter = (isMac() ? event.metaKey : event.ctrlKey) && !event.altKey ? letterOf(event) : "";
    this.#wantsPlain = event.shiftKey && (event.ctrlKey || event.metaKey) && event.code === "KeyV";
    const shortcut = !event.shiftKey && SHORTCUTS.get(letter);
    if (shortcut) this.format(shortcut);
    else if (letter === "/") this.showHelp();
    else return (letter === "z" || letter === "y") && this.#travel(letter === "y" || event.shiftKey);
    return true;
  }

  /** Not by the key: the keyboards of phones do not name theirs. @param {InputEvent} event */
  beforeInput(event) {
    if (event.inputType.startsWith("history") && this.#travel(event.inputType === "historyRedo")) event.preventDefault();
    if (this.#isOwnInput || event.isComposing || !/^insert(LineBreak|Paragraph)$/.test(event.inputType)) return;
    const edit = event.cancelable && continued(this.#host.field());
    if (!edit) return;
    event.preventDefault();
    this.#apply(edit);
  }

  /** The browser pastes the plain text, which is converted afterwards. So one undo leads back to it. @param {ClipboardEvent} event */
  paste(event) {
    const [field, data, isPlain] = [this.#host.field(), event.clipboardData, this.#wantsPlain];
    this.#wantsPlain = false;
    if (!data) return;
    const link = !isPlain && linked(field, data.getData("text/plain"));
    this.#paste = link ? null : { before: stateOf(field), html: data.getData("text/html"), language: languageOf(data), isPlain };
    if (!link) return;
    event.preventDefault();
    this.#apply(link);
  }

  /** Also takes the event "compositionend". @param {{ type?: string, inputType?: string, data?: string | null, isComposing?: boolean }} event */
  input({ type, inputType, data, isComposing }) {
    if (this.#isOwnInput) return;
    const paste = this.#paste;
    this.#paste = this.#pasted = null;
    this.#isComposing = Boolean(isComposing);
    if (isComposing) return;
    if (paste && inputType === "insertFromPaste") this.#follow(paste);
    else if (data && (inputType === "insertText" || type === "compositionend")) this.#typed(data);
  }

  /** @param {string} data */
  async #typed(data) {
    const field = this.#host.field();
    const [end, before] = [field.selectionEnd, field.value.slice(0, field.selectionEnd)];
    if (!mayHaveCodes(before.slice(-data.length - 90))) return;
    const { toned, named, load } = this.#host.emoji;
    // The picker's names are preloaded, so they are available while the node is down.
    const loads = [emojiNames.load(), load()];
    const names = (/** @type {string} */ name) => toned(emojiNames.known?.get(name) ?? named(`${name.replace(/^_/, "-")}:`) ?? "");
    if (!data.includes(":")) return;
    // One edit converts all pending codes, because converting one moves the others.
    const earlier = this.#pendingCodes;
    const codes = { start: earlier && before.startsWith(earlier.before) ? earlier.start : end - data.length, before };
    const convert = () => field.value.startsWith(before) && this.#applyBehind(emojiEdit(field.value, codes.start, end, names));
    if (convert()) return;
    this.#pendingCodes = codes;
    const conversions = loads.map((loaded) => loaded.then(() => this.#pendingCodes === codes && convert()));
    const timeout = new Promise((resolve) => setTimeout(resolve, EMOJI_WITHIN_MS));
    const paste = this.#converting ?? true;
    this.#deferSending(Promise.race([...conversions, timeout]).then(() => paste));
    await Promise.all(conversions);
    if (this.#pendingCodes === codes) this.#pendingCodes = null;
  }

  /** Resolves to false if the converter did not come in time. @param {Paste} paste */
  async #convert({ before, html, language, isPlain }) {
    const [field, start, history] = [this.#host.field(), before.selectionStart, this.#history];
    const { value, selectionEnd: end } = field;
    this.#pasted = { value, start, end };
    if (isURL(value.slice(start, end).trim()) || byteLength(value) > TEXT_MAX_BYTES) return true;
    const typed = (/** @type {string} */ markdown) => asTyped(markdown, this.#host.dialect());
    const edits = converter().then((module) => module?.pasteEdits(value, { start, end, html, language, isPlain }, typed));
    /** @type {Awaited<typeof edits>} */
    const found = await Promise.race([edits, new Promise((resolve) => setTimeout(resolve, CONVERT_WITHIN_MS))]);
    // Meanwhile the user may have changed the text, or gone to another room. What is typed after it does no harm.
    if (history !== this.#history || !field.value.startsWith(value.slice(0, found?.edit?.end ?? end))) return true;
    const { edit, escape } = found ?? {};
    if (!found && html && !isPlain) this.#host.showError(t("The pasted text has lost its formatting. Check it before you send it."));
    if (!edit) {
      this.#pasted = { value, start, end, escape };
      this.#host.draw();
      return Boolean(found);
    }
    const undo = { start: edit.start, end: edit.start + edit.text.length, text: value.slice(edit.start, edit.end) };
    this.#pasted = { value: edited(value, edit), start: undo.start, end: undo.end, undo };
    history.add(before, stateOf(field));
    // The edit may include the backticks after the caret.
    if (field.selectionStart === end && edit.end > end) field.setSelectionRange(edit.end, edit.end);
    if (!this.#applyBehind(edit)) this.#pasted = { value, start, end };
    return true;
  }

  /** Returns true if rich text or an emoji code is still being converted. Then it calls `send` afterwards, unless that fails. @param {() => void} send */
  defers(send) {
    const history = this.#history;
    this.#converting?.then((isDone) => isDone && history === this.#history && send());
    return Boolean(this.#converting);
  }

  /** @param {Paste} paste */
  #follow(paste) {
    const conversion = this.#convert(paste);
    if (paste.html && !paste.isPlain) this.#deferSending(conversion);
  }

  /** @param {Promise<boolean>} conversion Resolves to whether the text may be sent. */
  #deferSending(conversion) {
    const converting = conversion.finally(() => {
      if (this.#converting === converting) this.#converting = null;
    });
    this.#converting = converting;
  }

  /** @param {Edit} edit What the hint about a paste offers. */
  #repaste(edit) {
    this.#pasted = null;
    this.#apply(edit);
  }

  /** @param {Edit} edit */
  #apply(edit) {
    const { start, end, text, select: [from, to] = [text.length, text.length] } = edit;
    const field = this.#host.field();
    const after = { value: edited(field.value, edit), selectionStart: start + from, selectionEnd: start + to };
    if ((field.value.slice(start, end) + text).split("\n", 3).length > 2) {
      this.#history.add(stateOf(field), after);
      return this.#show(after);
    }
    this.#isOwnInput = true;
    this.#host.replace(start, end, text);
    this.#isOwnInput = false;
    field.setSelectionRange(after.selectionStart, after.selectionEnd);
  }

  /** @param {import("./history.js").State} state */
  #show({ value, selectionStart, selectionEnd }) {
    const field = this.#host.field();
    field.focus();
    field.value = value;
    field.setSelectionRange(selectionStart, selectionEnd);
    this.#isOwnInput = true;
    field.dispatchEvent(new Event("input"));
    this.#isOwnInput = false;
    if (selectionEnd === value.length) field.scrollTop = field.scrollHeight;
  }

  /** Returns false if the step is one of the browser's. @param {boolean} isRedo */
  #travel(isRedo) {
    const { value } = this.#host.field();
    const state = isRedo ? this.#history.redo(value) : this.#history.undo(value);
    if (state) this.#show(state);
    return Boolean(state);
  }

  /** Changes text before the caret, unless the user has gone elsewhere. Returns whether it did. @param {Edit | null} edit */
  #applyBehind(edit) {
    const field = this.#host.field();
    if (!edit || field.selectionStart < edit.end || document.activeElement !== field || this.#isComposing) return false;
    const shift = edit.text.length - edit.end;
    this.#apply({ ...edit, select: [field.selectionStart + shift, field.selectionEnd + shift] });
    return true;
  }

  // A long paste becomes the file, and what was written around it stays the message.
  #sendFile() {
    const { value } = this.#host.field();
    const { start, end } = this.#pasted?.value === value ? this.#pasted : { start: 0, end: value.length };
    const around = value.slice(0, start) + value.slice(end);
    const [text, rest] = byteLength(around) <= TEXT_MAX_BYTES ? [value.slice(start, end), around.trim()] : [value, ""];
    this.#host.sendFile(new File([text], "message.txt", { type: "text/plain" }), rest);
  }

  /**
   * At most one hint.
   * @param {string} text
   * @param {{ isEdit: boolean, isTouch: boolean, isCompleting: boolean }} state
   */
  view(text, { isEdit, isTouch, isCompleting }) {
    if (byteLength(text) > TEXT_MAX_BYTES) {
      const limit = t("A message can have up to {size} of text.", { size: sizeText(TEXT_MAX_BYTES) });
      return hint(limit, !isEdit && button(t("Send as a file"), () => this.#sendFile()));
    }
    const { undo, escape } = this.#pasted?.value === text ? this.#pasted : {};
    if (undo) return hint(t("Pasted with formatting."), button(t("Use plain text"), () => this.#repaste(undo)));
    if (escape) return hint(t("The pasted text will be read as Markdown."), button(/* Translators: Shows characters such as * instead of formatting with them. */ t("Keep every character"), () => this.#repaste(escape)));
    if (!isTouch && text.length > 2 && codeIn(text).some(({ fence, isOpen }) => fence && isOpen)) {
      return hint(t("In a code block, Enter starts a new line. End the block with {backticks}, or send with {key}+Enter.",
        { backticks: "```", key: isMac() ? "⌘" : tc("key", "Ctrl") }));
    }
    if (isCompleting) return null;
    const { revision } = people;
    if (this.#hinted?.text !== text || this.#hinted.revision !== revision) this.#hinted = { text, revision, hint: this.#mentionHint(text) };
    return this.#hinted.hint;
  }

  /** @param {string} text */
  #mentionHint(text) {
    const missed = missedMention(text, people, this.#meant);
    if (!missed) return null;
    const { start, end, users, notified } = missed;
    const typed = text.slice(start, end);
    const mention = (/** @type {string} */ user) => () => {
      const field = this.#host.field();
      const caret = Math.max(field.selectionEnd, end) - end + asMention(user).length;
      this.#apply({ start, end, text: asMention(user), select: [caret, caret] });
    };
    const keep = () => {
      this.#meant.add(typed.split(" ")[0]);
      this.#hinted = null;
      this.#host.field().focus();
      this.#host.draw();
    };
    const offers = users.map((user) => button(/* Translators: A button. */ t("Mention {name}", { name: shownName(user) }), mention(user)));
    const why = notified ? t("{mention} notifies {name}.", { mention: typed, name: shownName(notified) }) : t("{mention} notifies nobody.", { mention: typed });
    return hint(why, offers, iconButton({ id: null, sign: "close", label: t("Leave it as it is"), run: keep }));
  }
}

/** @param {unknown} text @param {unknown} [buttons] @param {unknown} [close] Stays beside them when they wrap. */
const hint = (text, buttons, close) => html`<div class="hint"><div><span>${text}</span>${buttons}</div>${close}</div>`;

/** A press leaves a phone's keyboard as it is. @param {string} label @param {() => void} run */
const button = (label, run) =>
  html`<button type="button" @mousedown=${(/** @type {Event} */ event) => event.preventDefault()} @click=${run}>${label}</button>`;
