// Plays a peer's voice, and tells who is speaking.

import { now } from "./clock.js";

const SPEECH_LEVEL = 0.02; // of full scale: -34 dB
const SPEECH_HOLD_MS = 700; // bridges the pauses between words
const PEERS_MAX = 7;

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
  /** The browser wants a click before it plays on the chosen speaker. */
  isMisrouted = false;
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
    if (this.isMisrouted) this.#route();
    if (!this.#track || !this.#audio.paused) return;
    this.isBlocked = false;
    this.#audio.play().catch(({ name }) => (this.isBlocked = name === "NotAllowedError"));
  }

  /** @param {string} deviceId Empty for the system's default. */
  setOutput(deviceId) {
    if (deviceId === this.#output) return;
    this.#output = deviceId;
    this.#route();
  }

  #route() {
    this.isMisrouted = false;
    this.#audio.setSinkId?.(this.#output).catch(({ name }) => (this.isMisrouted = name === "NotAllowedError"));
  }
}

/** The players of a call. Safari lets only a click choose a speaker, so the players of later joiners are made with that click. */
export class Players {
  /** @type {Player[]} */
  #all = [];
  /** @type {Set<Player>} */
  #used = new Set();
  #output = "";

  get trouble() {
    const used = [...this.#used];
    return used.some(({ isBlocked }) => isBlocked) ? "playback_blocked" : used.some(({ isMisrouted }) => isMisrouted) ? "speaker_blocked" : null;
  }

  take() {
    const player = this.#all.find((each) => !this.#used.has(each)) ?? this.#add();
    this.#used.add(player);
    return player;
  }

  /** @param {Player} player */
  giveBack(player) {
    this.#used.delete(player);
  }

  /** After a click. */
  resume() {
    for (const player of this.#all) player.resume();
  }

  /** @param {string} deviceId Empty for the system's default. */
  setOutput(deviceId) {
    this.#output = deviceId;
    while (deviceId && this.#all.length < PEERS_MAX) this.#add();
    for (const player of this.#all) player.setOutput(deviceId);
  }

  #add() {
    const player = new Player();
    player.setOutput(this.#output);
    this.#all.push(player);
    return player;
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
