// <audio-player>: plays a voice note or another sound. It downloads nothing until it is played.

import { locale, t, tc } from "../text/i18n.js";
import { sizeText } from "../text/units.js";
import { html, render } from "../ui/render.js";
import { shownName } from "./kinds.js";
import { keepPlaying } from "./playing.js";

/**
 * @typedef {object} Sound
 * @property {Pick<import("../protocol.js").File, "Name" | "Size" | "Alt" | "DurationMs" | "Waveform">} file One with `Waveform` is a voice note.
 * @property {string} url
 * @property {import("../app.js").App} [app] Given for a posted sound, which plays on when its row goes.
 * @property {string} [failure] Why it cannot be played.
 * @property {() => unknown} [recover] Called when the browser cannot load it.
 * @property {number} [tabIndex]
 * @property {unknown} [button] Stands at the end.
 */

const SPEEDS = [1, 1.5, 2];
const BARS_MAX = 34; // more would touch
const SIGNS = { play: "M8 5.5v13l11-6.5z", pause: "M7 5.5h3v13H7zM14 5.5h3v13h-3z" };

const digits = (/** @type {number} */ count, minimumIntegerDigits = 1) => count.toLocaleString(locale, { minimumIntegerDigits, useGrouping: false });

/** Returns "1:05", or "1:02:05". @param {number} seconds */
export function clock(seconds) {
  const [hours, minutes, rest] = [seconds / 3600, (seconds / 60) % 60, seconds % 60].map(Math.floor);
  return `${hours ? `${digits(hours)}:${digits(minutes, 2)}` : digits(minutes)}:${digits(rest, 2)}`;
}

/** Returns at most `BARS_MAX` levels, each the loudest of its neighbours. @param {number[]} levels */
function thinned(levels) {
  const step = Math.ceil(levels.length / BARS_MAX);
  return levels.flatMap((_, n) => (n % step ? [] : Math.max(...levels.slice(n, n + step))));
}

/** @param {number[] | undefined} levels From 0 to 100. Without them, it is a line. @param {string} style */
const bars = (levels, style) => html`
  <svg viewBox="0 -56 ${levels?.length ?? 1} 112" preserveAspectRatio="none" aria-hidden="true" .style=${style}>
    <path d=${levels?.map((level, n) => `M${n + 0.5} ${-level / 2}v${level || 1}`).join("") ?? /* untranslated */ "M0 0h1"}></path>
  </svg>`;

class AudioPlayer extends HTMLElement {
  #sound = /** @type {Sound} */ ({});
  #speed = 1;
  /** @type {(() => void) | undefined} */
  #onRemoval;

  /** @param {Sound} sound */
  set sound(sound) {
    this.#sound = sound;
    this.#draw();
  }

  disconnectedCallback() {
    // A row that is only moved is connected again by now.
    if (!this.isConnected) this.#onRemoval?.();
  }

  #played = () => {
    const { app } = this.#sound;
    const row = /** @type {HTMLElement | null} */ (this.closest("[data-id]"));
    if (app && row) this.#onRemoval = keepPlaying(app, this, Number(row.dataset.id));
    this.#draw();
  };

  #toggle = () => {
    const audio = /** @type {HTMLAudioElement} */ (this.querySelector("audio"));
    if (!audio.paused) return audio.pause();
    for (const other of document.querySelectorAll("audio")) other.pause();
    if (audio.error) audio.load();
    // A failure also comes as the event "error".
    audio.play().catch(() => {});
  };

  #changeSpeed = () => {
    this.#speed = SPEEDS[(SPEEDS.indexOf(this.#speed) + 1) % SPEEDS.length];
    this.#draw();
  };

  #failed = (/** @type {{ target: HTMLAudioElement }} */ { target }) => {
    target.pause();
    this.#sound.recover?.();
  };

  #draw = () => {
    const { file, url, failure, tabIndex, button } = this.#sound;
    const audio = this.querySelector("audio");
    // A recording of Firefox does not tell its length.
    const length = file.DurationMs ? file.DurationMs / 1000 : ([audio?.duration].find(Number.isFinite) ?? 0);
    const [isPlaying, at] = [audio?.paused === false, audio?.ended ? 0 : (audio?.currentTime ?? 0)];
    const name = file.Alt || (file.Waveform ? t("Voice note") : shownName(file));
    const levels = file.Waveform && thinned(file.Waveform);
    const action = isPlaying ? tc("a sound", "Pause") : tc("a sound", "Play");
    const [total, speed] = [clock(length && Math.max(1, Math.round(length))), `${this.#speed.toLocaleString(locale)}×`];
    const seek = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
      if (audio) audio.currentTime = Number(target.value);
      this.#draw();
    };
    render(html`
      <div class="file-card" role="group" aria-label=${name}>
        <audio preload="none" src=${url} .defaultPlaybackRate=${this.#speed} .playbackRate=${this.#speed} @error=${this.#failed}
          @play=${this.#played} @pause=${this.#draw} @timeupdate=${this.#draw} @durationchange=${this.#draw} @emptied=${this.#draw}></audio>
        <button class="yes play" type="button" tabindex=${tabIndex} aria-label=${action} title=${action} @click=${this.#toggle}>
          <svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${isPlaying ? SIGNS.pause : SIGNS.play}></path></svg>
        </button>
        <span class="file-label">
          ${!file.Waveform && html`<bdi title=${name}>${name}</bdi>`}
          ${failure ? html`<small role="alert">${failure}</small>` : html`
            <span class="track" dir="ltr">
              ${bars(levels, "")}${bars(levels, /* untranslated */ `clip-path: inset(0 ${100 - (length && (100 * at) / length)}% 0 0)`)}
              <input type="range" max=${Math.ceil(length)} .value=${String(at)} tabindex=${tabIndex} ?disabled=${!length} aria-label=${tc("in a sound", "Position")}
                aria-valuetext=${t("{number} of {total}", { number: clock(at), total })} @input=${seek} />
            </span>`}
        </span>
        <small dir="auto">${isPlaying || at ? clock(at) : length ? total : sizeText(file.Size)}</small>
        <button class="icon-button alt-text" type="button" tabindex=${tabIndex} aria-label=${t("Speed: {speed}", { speed })} dir="ltr"
          ?hidden=${!audio?.played.length} @click=${this.#changeSpeed}>${speed}</button>
        ${button}
      </div>`, this);
  };
}

customElements.define("audio-player", AudioPlayer);

/** @param {Sound} sound */
export const playerView = (sound) => html`<audio-player .sound=${sound}></audio-player>`;
