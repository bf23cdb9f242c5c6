// The files of one composer's draft: the ＋ button, and the list above the text.

import { sentences, t, tc, tn } from "../text/i18n.js";
import { sizeText } from "../text/units.js";
import { hasMouse } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { offerUndo } from "../ui/snackbar.js";
import { fileButton, unsentCard } from "./cards.js";
import { chooseFiles } from "./choose.js";
import { shownName } from "./kinds.js";

const FILES_MAX = 10; // as the server has it

// The tray of a composer's form.
export const trayOf = (form) => form.querySelector(".attach").tray;

export class Tray {
  #files;
  #composer;
  #place;

  // files: `app.files`. place(): the key of the composer's draft.
  constructor(files, composer, place) {
    [this.#files, this.#composer, this.#place] = [files, composer, place];
  }

  get #draft() {
    return this.#files.unsent.draft(this.#place());
  }

  set #draft(files) {
    this.#files.unsent.setDraft(this.#place(), files);
  }

  get isEmpty() {
    return this.#draft.length === 0;
  }

  // Takes what it can, and says why not the rest.
  add(blobs) {
    const draft = this.#draft;
    const refusals = new Set();
    for (const blob of blobs) {
      const refusal = this.#refusal(blob, draft.length);
      if (refusal) refusals.add(refusal);
      else draft.push(this.#files.unsent.add(blob));
    }
    this.#draft = draft;
    this.#composer.showError(sentences(...refusals));
    this.#focus();
  }

  #refusal({ name, size }, count) {
    const { maxUpload } = this.#files;
    if (this.#composer.editedID) return t("You cannot add files while editing. Save or cancel the edit first.");
    if (count >= FILES_MAX) return tn("A message can have at most {count} file.", "A message can have at most {count} files.", FILES_MAX);
    return size > maxUpload && t("{file} is larger than {size}, the limit here.", { file: shownName({ Name: name }), size: sizeText(maxUpload) });
  }

  // A phone's keyboard would cover the files.
  #focus() {
    if (hasMouse()) this.#composer.focus();
  }

  // Empties the tray, and returns the members of an outbox entry.
  take() {
    const local = this.#draft;
    if (!local.length) return {};
    this.#draft = [];
    return { local, waiting: true };
  }

  takeBack({ local }) {
    if (local) this.#draft = [...local, ...this.#draft];
  }

  // The present draft, for a file that takes a while to make: the composer may have moved on by then.
  pinned(form) {
    const { unsent } = this.#files;
    const [place, owner] = [this.#place(), unsent.owner];
    const isShown = () => form.isConnected && place === this.#place() && owner === unsent.owner;
    const attach = (blob, more) => {
      // Its account has logged out meanwhile.
      if (owner && owner !== unsent.owner) return;
      unsent.setDraft(place, [...unsent.draft(place, owner), unsent.add(blob, more, owner)], owner);
    };
    const send = (blob, more) => {
      attach(blob, more);
      if (isShown()) form.requestSubmit();
    };
    return { isShown, attach, send };
  }

  button() {
    return html`<button class="icon-button attach" type="button" aria-label=${t("Attach files")} title=${t("Attach files")} .tray=${this}
      @click=${() => chooseFiles({ multiple: true }, (blobs) => this.add(blobs))}>${icon("plus")}</button>`;
  }

  view() {
    const draft = this.#draft;
    return draft.length > 0 && html`<ul class="files tray" aria-label=${t("Attached files")}>
      ${keyed(draft, ({ Local }) => Local, (file) => this.#card(file))}
    </ul>`;
  }

  #card(file) {
    const upload = this.#files.unsent.uploadOf(file);
    const replace = (...files) => {
      this.#draft = this.#draft.flatMap((each) => (each.Local === file.Local ? files : each));
      this.#focus();
    };
    const describe = () => this.#files.describe(file, upload.thumbnail, (Alt) => replace({ ...file, Alt }));
    const toggle = () => replace(this.#files.unsent.add(upload.located, { ...file, KeepsLocation: !file.KeepsLocation }));
    // A recording or a pasted picture exists nowhere else.
    const remove = async () => {
      const { attach } = this.pinned();
      replace();
      const blob = await upload.original;
      if (blob) offerUndo(t("{file} was removed.", { file: shownName(file) }), () => attach(blob, file));
    };
    return unsentCard(file, upload, html`
      ${upload.located && html`
        <button class="icon-button alt-text ${file.KeepsLocation && "given"}" type="button"
          aria-pressed=${Boolean(file.KeepsLocation)} aria-label=${t("GPS: keep the location in {file}", { file: shownName(file) })}
          title=${t("Send the original, with its location")} @click=${toggle}>${t("GPS")}</button>`}
      ${upload.thumbnail && html`
        <button class="icon-button alt-text ${file.Alt && "given"}" type="button" aria-haspopup="dialog"
          aria-label=${t("Alt text of {file}", { file: shownName(file) })} title=${file.Alt ?? t("Add a description")}
          @click=${describe}>${/* Translators: A tiny button: at most four letters. */ tc("alternative text", "Alt")}</button>`}
      ${fileButton("close", t("Remove {file}", { file: shownName(file) }), remove)}`);
  }
}
