// One's own microphone, camera and screen.

import { Meter, SpeechDetector } from "./sound.js";

const VOICE = { echoCancellation: true, noiseSuppression: true, autoGainControl: true, channelCount: 1 };
const CAMERA = { width: { ideal: 1280 }, height: { ideal: 720 }, frameRate: { ideal: 30 } };
// Sharing the call's own tab would show a hall of mirrors.
const SCREEN = { video: { frameRate: { ideal: 15 }, width: { max: 2560 }, height: { max: 1600 } }, selfBrowserSurface: "exclude" };

/** @typedef {"voice" | "camera" | "screen"} Source */
/** @typedef {"refused" | "missing" | "busy"} Reason */

/** @param {any} error @returns {Reason} */
function reasonOf({ name }) {
  if (name === "NotAllowedError" || name === "SecurityError") return "refused";
  return name === "NotFoundError" || name === "OverconstrainedError" ? "missing" : "busy";
}

/** A track's `muted` is the system's doing. One's own choice is `enabled`. @param {MediaStreamTrack | null} track */
const delivers = (track) => Boolean(track && !track.muted);

export class Capture {
  /** @type {Record<Source, MediaStream | null>} */
  streams = { voice: null, camera: null, screen: null };
  /** Empty for the system's default. */
  chosen = { audioinput: "", videoinput: "", audiooutput: "" };
  isMuted = false;
  isSpeaking = false;
  /** True from the request on, so that a click can turn the camera off while it starts. */
  isCameraOn = false;
  /** @type {string | null} The last request's fault. */
  #fault = null;
  #isVoiceLost = false;
  /** Each rises when its source is opened or closed, which makes a request under way stale. */
  #turns = { voice: 0, camera: 0, screen: 0 };
  /** @type {Meter | null} */
  #meter = null;
  #speech = new SpeechDetector();
  #isStopped = false;
  #changed;

  /** @param {() => void} changed */
  constructor(changed) {
    this.#changed = changed;
  }

  /** @returns {import("./quality.js").Tracks} */
  get tracks() {
    const trackOf = (/** @type {Source} */ source) => this.streams[source]?.getTracks()[0] ?? null;
    return { voice: trackOf("voice"), camera: trackOf("camera"), screen: trackOf("screen") };
  }

  /** False while the microphone is gone, or the system has taken it away, as for a phone call or with the screen off. */
  get hasVoice() {
    return delivers(this.tracks.voice);
  }

  get hasPicture() {
    return delivers(this.tracks.camera);
  }

  get trouble() {
    if (this.#isVoiceLost) return "microphone_lost";
    return this.tracks.voice?.muted && !this.isMuted ? "microphone_taken" : this.#fault;
  }

  /** Resolves to why it failed, or to null. */
  openVoice() {
    return this.#open("voice", () => this.#ask("audioinput", "audio", VOICE));
  }

  /** @param {boolean} isOn */
  setMuted(isOn) {
    this.isMuted = isOn;
    if (this.tracks.voice) this.tracks.voice.enabled = !isOn;
    // Only at a click: the person may have paused the microphone with the browser's own button.
    if (!isOn && (this.#isVoiceLost || this.tracks.voice?.muted)) this.openVoice();
    this.#changed();
  }

  /** @param {boolean} isOn */
  async setCamera(isOn) {
    // Phones open only one camera at a time.
    this.#close("camera");
    this.isCameraOn = isOn && !this.#isStopped;
    const reason = isOn && (await this.#open("camera", () => this.#ask("videoinput", "video", CAMERA)));
    if (reason) this.isCameraOn = false;
    this.#setFault(reason ? `camera_${reason}` : null);
  }

  /** @param {boolean} isOn */
  async setScreen(isOn) {
    if (!isOn) this.#close("screen");
    const reason = isOn && (await this.#open("screen", () => navigator.mediaDevices.getDisplayMedia(SCREEN)));
    this.#setFault(reason ? "screen_refused" : null);
  }

  /** Opens no device of a kind that is off. @param {MediaDeviceKind} kind @param {string} deviceId */
  async choose(kind, deviceId) {
    const before = this.chosen[kind];
    this.chosen = { ...this.chosen, [kind]: deviceId };
    if (kind === "videoinput" && this.isCameraOn) await this.setCamera(true);
    const isVoiceWanted = kind === "audioinput" && (this.streams.voice || this.#isVoiceLost);
    if (!isVoiceWanted) return this.#changed();
    const reason = await this.openVoice();
    if (reason) this.chosen = { ...this.chosen, audioinput: before };
    this.#setFault(reason && this.streams.voice ? "microphone_kept" : null);
  }

  /** A device was plugged in or out. */
  async followDevices() {
    if (this.#isVoiceLost) this.openVoice();
    const devices = await navigator.mediaDevices.enumerateDevices().catch(() => []);
    const isThere = devices.some(({ kind, deviceId }) => kind === "audiooutput" && deviceId === this.chosen.audiooutput);
    if (!isThere) this.chosen = { ...this.chosen, audiooutput: "" };
    this.#changed();
  }

  tick() {
    this.isSpeaking = this.#speech.hear(this.#meter?.level ?? 0) && !this.isMuted;
  }

  stop() {
    this.#isStopped = true;
    this.#isVoiceLost = this.isSpeaking = false;
    for (const source of /** @type {const} */ (["voice", "camera", "screen"])) this.#close(source);
  }

  /** @param {string | null} fault */
  #setFault(fault) {
    this.#fault = fault;
    this.#changed();
  }

  /** The chosen device, or the default if it is gone. @param {MediaDeviceKind} kind @param {"audio" | "video"} media @param {MediaTrackConstraints} wishes */
  async #ask(kind, media, wishes) {
    const exact = this.chosen[kind];
    try {
      return await navigator.mediaDevices.getUserMedia({ [media]: { ...wishes, ...(exact && { deviceId: { exact } }) } });
    } catch (error) {
      if (!exact || reasonOf(error) !== "missing" || this.#isStopped) throw error;
      this.chosen = { ...this.chosen, [kind]: "" };
      return navigator.mediaDevices.getUserMedia({ [media]: wishes });
    }
  }

  /** @param {Source} source @param {() => Promise<MediaStream>} ask @returns {Promise<Reason | null>} */
  async #open(source, ask) {
    if (this.#isStopped) return null;
    const turn = (this.#turns[source] += 1);
    let stream;
    try {
      stream = await ask();
    } catch (error) {
      return turn === this.#turns[source] ? reasonOf(error) : null;
    }
    if (turn === this.#turns[source]) this.#adopt(source, stream);
    else for (const track of stream.getTracks()) track.stop();
    return null;
  }

  /** @param {Source} source @param {MediaStream} stream */
  #adopt(source, stream) {
    const [track] = stream.getTracks();
    this.#release(source);
    this.streams[source] = stream;
    track.onended = () => this.#lose(source);
    track.onmute = track.onunmute = () => this.#changed();
    if (source === "screen") track.contentHint = "detail";
    if (source === "voice") {
      track.enabled = !this.isMuted;
      this.#isVoiceLost = false;
      try {
        this.#meter = new Meter(track);
      } catch {
        // Without Web Audio, only one's own sign of speaking is missing.
      }
    }
    this.#changed();
  }

  /** It was unplugged, its permission was withdrawn, or the browser's own "Stop sharing" was pressed. @param {Source} source */
  async #lose(source) {
    this.#close(source);
    if (source === "camera") this.#setFault("camera_missing");
    if (source !== "voice") return;
    await this.openVoice();
    this.#isVoiceLost = !this.streams.voice && !this.#isStopped;
    this.#changed();
  }

  /** @param {Source} source */
  #close(source) {
    this.#turns[source] += 1;
    if (source === "camera") this.isCameraOn = false;
    this.#release(source);
    this.#changed();
  }

  /** @param {Source} source */
  #release(source) {
    for (const track of this.streams[source]?.getTracks() ?? []) track.stop();
    this.streams[source] = null;
    if (source !== "voice") return;
    this.#meter?.close();
    this.#meter = null;
  }
}
