// Plays a peer's voice, and tells who is speaking.

import { now } from "./clock.js";

const SPEECH_LEVEL = 0.02; // of full scale: -34 dB
const SPEECH_HOLD_MS = 700; // bridges the pauses between words

export class SpeechDetector {
  #heardAt = -Infinity;

  /** Returns whether somebody speaks. @param {number} level From 0 to 1. */
  hear(level) {
    if (level >= SPEECH_LEVEL) this.#heardAt = now();
    return now() - this.#heardAt < SPEECH_HOLD_MS;
  }
}

export class Player {
  /** The browser wants a click before it plays. */
  isBlocked = false;
  #audio = new Audio();
  /** @type {MediaStreamTrack | null} */
  #track = null;
  #output = "";

  /** @param {MediaStreamTrack | null} track */
  play(track) {
    if (track === this.#track) return;
    this.#track = track;
    this.#audio.srcObject = track && new MediaStream([track]);
    this.isBlocked = false;
    this.resume();
  }

  resume() {
    if (!this.#track || !this.#audio.paused) return;
    this.isBlocked = false;
    this.#audio.play().catch(({ name }) => (this.isBlocked = name === "NotAllowedError"));
  }

  /** @param {string} deviceId Empty for the system's default, which is all that Safari has. */
  setOutput(deviceId) {
    if (deviceId === this.#output) return;
    this.#output = deviceId;
    this.#audio.setSinkId?.(deviceId).catch(() => {});
  }
}

/** The level of one's own microphone, which has no RTP header to read it from. */
export class Meter {
  #context = new AudioContext();
  #analyser = new AnalyserNode(this.#context, { fftSize: 4096 });
  #samples = new Float32Array(4096);
  #source;

  /** @param {MediaStreamTrack} track */
  constructor(track) {
    this.#source = this.#context.createMediaStreamSource(new MediaStream([track]));
    this.#source.connect(this.#analyser);
  }

  get level() {
    this.#analyser.getFloatTimeDomainData(this.#samples);
    return Math.sqrt(this.#samples.reduce((sum, sample) => sum + sample * sample, 0) / this.#samples.length);
  }

  close() {
    this.#source.disconnect();
    this.#context.close().catch(() => {});
  }
}
