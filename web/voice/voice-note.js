// The dialog that records a voice note, plays it, and sends it.
// Only "Discard" loses a recording. Closed in any other way, it stays in the draft where it was begun.

import { Dialog } from "../dialogs/dialog.js";
import { clock, playerView } from "../files/player.js";
import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { offerUndo } from "../ui/snackbar.js";
import { BYTES_PER_SECOND_MAX, record } from "./recorder.js";
import { measure } from "./waveform.js";

/** @typedef {{ isShown(): boolean, attach(file: File, members: object): void, send(file: File, members: object): void }} Draft The draft that gets the recording. */

const SECONDS_MAX = 10 * 60;

/** One attempt at a recording. */
class Take {
  stop = new AbortController();
  /** @type {number | null} The recording's length so far. Null until the microphone is on. */
  seconds = null;
  url = "";
  /** @type {{ DurationMs?: number, Waveform?: number[] }} */
  sound = {};
  problem = "";

  /** @param {Draft} draft @param {number} secondsMax @param {() => void} changed */
  constructor(draft, secondsMax, changed) {
    this.draft = draft;
    this.secondsMax = secondsMax;
    this.file = this.#record(changed);
  }

  /** @param {() => void} changed */
  async #record(changed) {
    let timer = 0;
    const tick = (startedAt = performance.now()) => {
      this.seconds = Math.floor((performance.now() - startedAt) / 1000);
      if (this.seconds >= this.secondsMax) this.stop.abort();
      timer = setTimeout(tick, 250, startedAt);
      changed();
    };
    const file = await record(this.stop.signal, tick).catch(({ message }) => void (this.problem = message));
    clearTimeout(timer);
    if (file) this.sound = await measure(file, this.seconds ?? 0);
    if (file) this.url = URL.createObjectURL(file);
    else this.problem ||= t("Nothing was recorded.");
    changed();
    return file;
  }
}

export class VoiceNote {
  #app;
  /** @type {Take | null} */
  #take = null;
  /** @type {Dialog} */
  #dialog = new Dialog({ name: "voice", aboutID: null, view: () => this.#take && this.#view(this.#take), closed: () => void this.#end("attach") });

  /** @param {import("../app.js").App} app */
  constructor(app) {
    this.#app = app;
    addEventListener("hashchange", () => this.#take?.draft.isShown() || this.#end("attach"));
    app.store.on("owner", () => this.#end("attach"));
    addEventListener("beforeunload", (event) => this.#take?.seconds && event.preventDefault());
  }

  /** @param {Draft} draft */
  begin(draft) {
    if (this.#take && !this.#take.problem) return;
    const secondsMax = Math.min(SECONDS_MAX, Math.ceil(this.#app.files.maxUpload / BYTES_PER_SECOND_MAX));
    this.#take = new Take(draft, secondsMax, () => this.#dialog.draw());
    if (this.#dialog.open) this.#dialog.draw();
    else this.#dialog.show(".yes");
  }

  /** Closes the dialog, and attaches, sends or discards the recording. @param {"attach" | "send" | "discard"} fate */
  async #end(fate) {
    const take = this.#take;
    if (!take) return;
    this.#take = null;
    this.#dialog.close();
    take.stop.abort();
    const file = await take.file;
    URL.revokeObjectURL(take.url);
    if (!file) return;
    if (fate === "discard") offerUndo(t("The recording was discarded."), () => take.draft.attach(file, take.sound));
    else take.draft[fate](file, take.sound);
  }

  /** Returns what the dialog shows now, and its main button. @param {Take} take */
  #step({ problem, url, sound, seconds, secondsMax, draft, stop }) {
    if (problem) return { body: html`<p class="bad" role="alert">${problem}</p>`, label: t("Try again"), run: () => this.begin(draft) };
    if (seconds === null) return { body: html`<p class="help">${t("Waiting for the microphone…")}</p>`, label: t("Stop") };
    // Translators: is under way
    const timer = html`<p class="recording" role="timer" aria-label=${t("Recording")}>${icon("microphone")}${clock(seconds)}</p>`;
    if (!url) return { body: timer, label: t("Stop"), run: () => stop.abort() };
    const player = html`
      ${playerView({ url, file: { Name: t("Your recording"), Alt: t("Your recording"), Size: 0, ...sound } })}
      ${seconds >= secondsMax && html`<p class="help" role="alert">${t("The recording stopped at the limit of {duration}.", { duration: clock(secondsMax) })}</p>`}`;
    // A double click on "Stop" must not send it unheard.
    return { body: player, label: t("Send"), run: (/** @type {MouseEvent} */ { detail }) => detail > 1 || this.#end("send") };
  }

  /** @param {Take} take */
  #view(take) {
    const { body, label, run } = this.#step(take);
    return html`
      ${this.#dialog.heading(t("Voice note"))}
      ${body}
      <div class="buttons trailing">
        <button type="button" ?hidden=${take.problem} @click=${() => this.#end("discard")}>${t("Discard")}</button>
        <button class="yes" type="button" aria-disabled=${!run} @click=${run}>${label}</button>
      </div>`;
  }
}
