// One RTCPeerConnection, by "perfect negotiation". Voice, camera and screen each have a transceiver from the start, and
// a data channel says which are on. So only an ICE restart needs a node again.

import { readStats, withDtx } from "./quality.js";
import { configurationOf, isRefusal, partsOf } from "./servers.js";
import { parseObject, SignalStream } from "./signals.js";

const SOURCES = /** @type {const} */ (["voice", "camera", "screen"]);
const SECTIONS = "m=audio,m=video,m=video,m=application";
const CANDIDATES_MAX = 100; // for each description
const NOTE_LENGTH_MAX = 1000;

/** @typedef {import("./quality.js").Tracks} Tracks */
/** @typedef {{ tracks: Tracks, encodings: import("./quality.js").Encodings, isMuted: boolean, hasVoice: boolean, hasPicture: boolean }} Outgoing */
/**
 * @typedef {object} Owner
 * @property {(batch: import("./signals.js").Batch) => void} signal
 * @property {(note: Record<string, unknown>) => void} noted Gets what comes over the data channel.
 * @property {() => void} changed
 */

export class Connection {
  gathered = { hasRelay: false, wasRefused: false };
  /** @type {import("./quality.js").Reading | null} */
  reading = null;
  /** The connection has failed beyond what an ICE restart can repair. */
  isBroken = false;
  #rtc;
  #channel;
  #signals;
  #isPolite;
  #owner;
  #outgoing;
  /** @type {RTCRtpTransceiver[]} In the order of SOURCES. */
  #transceivers = [];
  #steps = Promise.resolve();
  #isIgnoringOffer = false;
  #candidates = 0;
  #lastNote = "";
  #isClosed = false;

  /** @param {import("./servers.js").Settings} settings @param {boolean} isPolite @param {Outgoing} outgoing @param {Owner} owner */
  constructor(settings, isPolite, outgoing, owner) {
    this.#isPolite = isPolite;
    this.#outgoing = outgoing;
    this.#owner = owner;
    this.#signals = new SignalStream(owner.signal, (item) => this.#step(() => this.#take(item ?? {})));
    const rtc = (this.#rtc = new RTCPeerConnection(configurationOf(settings)));
    rtc.onconnectionstatechange = () => owner.changed();
    rtc.onicecandidateerror = (event) => (this.gathered.wasRefused ||= isRefusal(event));
    rtc.onicecandidate = ({ candidate }) => {
      if (!candidate?.candidate) return;
      this.gathered.hasRelay ||= partsOf(candidate).type === "relay";
      // As a step, so that it cannot overtake its description.
      this.#step(async () => this.#signals.push({ candidate: candidate.toJSON() }));
    };
    const channel = (this.#channel = rtc.createDataChannel("call", { negotiated: true, id: 0 }));
    channel.onopen = () => this.#noteSources();
    channel.onmessage = ({ data }) => this.#isClosed || data.length > NOTE_LENGTH_MAX || owner.noted(parseObject(data));
    channel.onclose = () => this.#break();
    // First offers would always collide, so the polite side only says that it is there.
    if (isPolite) this.#signals.push({});
    else this.#step(() => this.#offerFirst());
  }

  get isConnected() {
    return !this.isBroken && this.#rtc.connectionState === "connected";
  }

  /** Whether the other side's signals have arrived. */
  get hasHeard() {
    return this.#signals.hasHeard;
  }

  /** @param {keyof Tracks} source @returns {RTCRtpReceiver | undefined} */
  receiver(source) {
    return this.#transceivers[SOURCES.indexOf(source)]?.receiver;
  }

  /** @param {Record<string, unknown>} batch */
  receive(batch) {
    this.#signals.receive(batch);
  }

  repeatSignals() {
    this.#signals.tick();
  }

  /** @param {Outgoing} outgoing */
  send(outgoing) {
    this.#outgoing = outgoing;
    this.#noteSources();
    this.#step(() => this.#applyOutgoing());
  }

  /** @param {object} note */
  note(note) {
    if (this.#channel.readyState === "open") this.#channel.send(JSON.stringify(note));
  }

  /** For the next ICE restart. Returns false if the browser cannot change them. @param {import("./servers.js").Settings} settings */
  setServers(settings) {
    try {
      this.#rtc.setConfiguration({ ...this.#rtc.getConfiguration(), ...configurationOf(settings) });
      return true;
    } catch {
      return false;
    }
  }

  restartIce() {
    this.#step(async () => {
      if (this.#rtc.signalingState !== "stable" || !this.#rtc.remoteDescription) return;
      this.gathered = { hasRelay: false, wasRefused: false };
      this.#rtc.restartIce();
      await this.#describe();
    });
  }

  async measure() {
    const report = await this.#rtc.getStats().catch(() => null);
    if (report) this.reading = readStats(report, this.reading);
  }

  /** @param {number} [lingerMs] Time for the last note to leave. */
  close(lingerMs = 0) {
    this.#isClosed = true;
    this.#signals.close();
    this.#rtc.onconnectionstatechange = null;
    if (lingerMs) setTimeout(() => this.#rtc.close(), lingerMs);
    else this.#rtc.close();
  }

  /** Steps run one at a time, so an offer is never half made when the other side's arrives. @param {() => Promise<void>} step */
  #step(step) {
    this.#steps = this.#steps.then(() => (this.#isClosed || this.isBroken ? undefined : step())).catch((error) => {
      if (!this.#isClosed) console.warn("A call's connection is replaced:", error);
      this.#break();
    });
  }

  #break() {
    this.isBroken = true;
    if (!this.#isClosed) this.#owner.changed();
  }

  async #offerFirst() {
    this.#transceivers = SOURCES.map((source) => this.#rtc.addTransceiver(source === "voice" ? "audio" : "video"));
    await this.#describe();
  }

  /** Makes the offer or the answer that is due. */
  async #describe() {
    await this.#rtc.setLocalDescription();
    const { type, sdp } = /** @type {RTCSessionDescription} */ (this.#rtc.localDescription);
    this.#signals.push({ description: { type, sdp } });
    await this.#applyOutgoing();
  }

  /** @param {{ description?: any, candidate?: any }} item Untrusted. */
  async #take({ description, candidate }) {
    if (description) return this.#takeDescription(description);
    if (!candidate || this.#isIgnoringOffer || (this.#candidates += 1) > CANDIDATES_MAX) return;
    // One candidate that this browser cannot use says nothing about the others. Resolving its name may take long.
    this.#rtc.addIceCandidate(candidate).catch(() => {});
  }

  /** @param {{ type: unknown, sdp: string }} description */
  async #takeDescription({ type, sdp }) {
    if ((type !== "offer" && type !== "answer") || String(sdp.match(/^m=\w*/gm)) !== SECTIONS) throw new Error(/* untranslated */ "not a call's description");
    this.#isIgnoringOffer = type === "offer" && this.#rtc.signalingState !== "stable";
    // The polite side gives way with a new connection, since this one is down anyway. After the rollback of an ICE
    // restart, Firefox says "connected" and receives nothing, and Chromium does not recover either.
    if (this.#isIgnoringOffer) return this.#isPolite ? this.#break() : undefined;
    this.#candidates = 0;
    await this.#rtc.setRemoteDescription({ type, sdp: withDtx(sdp) });
    if (type === "answer") return this.#applyOutgoing();
    this.#transceivers = this.#rtc.getTransceivers();
    for (const transceiver of this.#transceivers) transceiver.direction = "sendrecv";
    await this.#describe();
  }

  async #applyOutgoing() {
    for (const [index, { sender }] of this.#transceivers.entries()) {
      const [track, wanted] = [this.#outgoing.tracks[SOURCES[index]], this.#outgoing.encodings[SOURCES[index]]];
      const parameters = sender.getParameters();
      if (track && parameters.encodings?.length) {
        Object.assign(parameters.encodings[0], wanted);
        // Firefox ignores the track's `contentHint`, and would blur the text.
        if (SOURCES[index] === "screen") parameters.degradationPreference = "maintain-resolution";
        // A browser that refuses a limit still adapts to the network by itself.
        await sender.setParameters(parameters).catch(() => {});
      }
      if (sender.track !== track) await sender.replaceTrack(track);
    }
  }

  #noteSources() {
    const { tracks, isMuted, hasVoice, hasPicture } = this.#outgoing;
    const note = { isMuted: isMuted || !hasVoice, hasLostVoice: !isMuted && !hasVoice, camera: hasPicture, screen: Boolean(tracks.screen) };
    if (this.#channel.readyState !== "open" || JSON.stringify(note) === this.#lastNote) return;
    this.#lastNote = JSON.stringify(note);
    this.note(note);
  }
}
