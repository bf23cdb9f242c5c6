// Another participant: keeps a connection to them alive, and reports its state.
//
// Each new connection of a pair has the next *generation*. Either side may begin one, and the other follows.

import { now } from "./clock.js";
import { Connection } from "./connection.js";
import { failureOf, urlsOf } from "./servers.js";
import { isCount } from "./signals.js";
import { SpeechDetector } from "./sound.js";

const FAILED_MS = 11_000;
const RESTART_MS = 1000; // "disconnected" often passes by itself
const REBUILD_MS = 8000; // after an ICE restart that did not help
const RETRY_MS = 20_000;
const POLITE_DELAY_MS = 2000; // mostly spares both sides a collision
const FOLLOW_PAUSE_MS = 1000; // browsers allow a page only some hundred connections
const SILENT_MS = 3000; // even in a pause, Opus sends a packet every 400 ms
const MEASURE_MS = 3000;
const LINGER_MS = 300;

/** @typedef {import("./servers.js").Settings} Settings */
/** @typedef {import("./connection.js").Outgoing} Outgoing */
/**
 * @typedef {object} PeerView
 * @property {string} id
 * @property {string} user
 * @property {boolean} isMuted
 * @property {boolean} hasLostVoice Their microphone has stopped, and not by their choice.
 * @property {boolean} isSpeaking
 * @property {MediaStream | null} camera
 * @property {MediaStream | null} screen
 * @property {"connecting" | "connected" | "reconnecting" | "failed"} connection
 * @property {boolean} isRelayed
 * @property {boolean} isPoor
 * @property {import("./servers.js").Failure | null} failure
 */
/**
 * @typedef {object} Owner
 * @property {(signal: object) => void} signal
 * @property {() => void} changed
 * @property {() => void} failed Called at most once.
 * @property {(hungUp: boolean) => void} left
 */

export class Peer {
  generation = 0;
  #isPolite;
  #settings;
  #outgoing;
  #owner;
  /** @type {Connection | null} null if the browser refused to make one. */
  #connection = null;
  /** @type {{ camera: MediaStream | null, screen: MediaStream | null }} */
  #streams = { camera: null, screen: null };
  #isMuted = false;
  #hasLostVoice = false;
  #isSpeaking = false;
  #speech = new SpeechDetector();
  #lastPacket = 0;
  #lastPacketAt = now();
  /** @type {number | null} */
  #downSince = now();
  /** Since when it is down although signals could pass. */
  #tryingSince = now();
  #attemptedAt = 0;
  #followedAt = -Infinity;
  #measuredAt = -Infinity;
  /** @type {"restart" | "rebuild" | "retry"} What to do next if it is down. */
  #remedy = "retry";
  #mayRestart = true;
  #wasConnected = false;
  #hasReported = false;
  /** @type {PeerView["failure"]} */
  #failure = null;

  /**
   * @param {{ id: string, user: string, isPolite: boolean, generation: number, player: import("./sound.js").Player }} who
   * @param {Settings} settings @param {Outgoing} outgoing @param {Owner} owner
   */
  constructor({ id, user, isPolite, generation, player }, settings, outgoing, owner) {
    this.id = id;
    this.user = user;
    this.player = player;
    this.#isPolite = isPolite;
    this.#settings = settings;
    this.#outgoing = outgoing;
    this.#owner = owner;
    this.#build(generation);
  }

  get isConnected() {
    return Boolean(this.#connection?.isConnected);
  }

  get downMs() {
    return this.#downSince === null ? 0 : now() - this.#downSince;
  }

  /** It worked, and nothing arrives any more. The voice shows that seconds before ICE does. */
  get isInterrupted() {
    if (this.isConnected) return !this.#isMuted && this.#lastPacket !== 0 && now() - this.#lastPacketAt >= SILENT_MS;
    return this.#wasConnected && now() - this.#lastPacketAt >= SILENT_MS;
  }

  /** @returns {PeerView} */
  get view() {
    const { id, user, isConnected } = this;
    const { isRelayed = false, isPoor = false } = (isConnected && this.#connection?.reading) || {};
    const connection = isConnected ? "connected" : this.#failure ? "failed" : this.#wasConnected ? "reconnecting" : "connecting";
    const failure = isConnected ? null : this.#failure;
    const voice = { isMuted: this.#isMuted, hasLostVoice: this.#hasLostVoice, isSpeaking: this.#isSpeaking };
    return { id, user, ...voice, ...this.#streams, connection, isRelayed, isPoor, failure };
  }

  /** @param {Record<string, unknown>} signal Untrusted. */
  receive(signal) {
    const { generation } = signal;
    if (signal.bye) return this.#noted(signal);
    if (!isCount(generation)) return;
    if (generation > this.generation && now() - this.#followedAt >= FOLLOW_PAUSE_MS) {
      this.#followedAt = now();
      this.#build(generation);
    }
    if (generation === this.generation) this.#connection?.receive(signal);
  }

  /** @param {Outgoing} outgoing */
  send(outgoing) {
    this.#outgoing = outgoing;
    this.#connection?.send(outgoing);
  }

  /** @param {Settings} settings */
  configure(settings) {
    const before = this.#settings;
    this.#settings = settings;
    if (JSON.stringify(before) === JSON.stringify(settings)) return;
    // An ICE restart would keep the direct path until the relay works, and repeat the old candidates.
    const isPolicyNew = Boolean(before.RelayOnly) !== Boolean(settings.RelayOnly);
    const mayHelp = !this.isConnected && (this.#failure !== null || String(urlsOf(before)) !== String(urlsOf(settings)));
    if (isPolicyNew || mayHelp) this.#build(this.generation + 1);
    else this.#mayRestart = Boolean(this.#connection?.setServers(settings));
  }

  /** @param {boolean} canSignal Whether both are on a node's list. */
  tick(canSignal) {
    this.#followState();
    this.#listen();
    if (canSignal) this.#connection?.repeatSignals();
    else this.#tryingSince = now();
    if (this.isConnected) this.#measure();
    else if (canSignal) this.#recover();
  }

  /** Announces the departure by data channel and by signalling, since either may be down. @param {boolean} hungUp */
  leave(hungUp) {
    const bye = { bye: true, hungUp };
    this.#connection?.note(bye);
    this.#owner.signal(bye);
    this.close(LINGER_MS);
  }

  /** @param {number} [lingerMs] */
  close(lingerMs) {
    this.#connection?.close(lingerMs);
    this.#connection = null;
    this.#streams = { camera: null, screen: null };
    this.player.play(null);
  }

  /** @param {number} generation */
  #build(generation) {
    this.close();
    this.generation = generation;
    this.#attemptedAt = now();
    this.#remedy = "retry";
    this.#mayRestart = true;
    try {
      this.#connection = new Connection(this.#settings, this.#isPolite, this.#outgoing, {
        signal: (batch) => this.#owner.signal({ generation, ...batch }),
        noted: (note) => this.#noted(note),
        changed: () => {
          this.#followState();
          this.#owner.changed();
        },
      });
    } catch {
      // It is shown as failed, and tried again.
    }
  }

  #followState() {
    if (this.isConnected) {
      this.player.play(this.#connection?.receiver("voice")?.track ?? null);
      this.#downSince = this.#failure = null;
      this.#wasConnected = true;
      this.#remedy = "restart";
    } else if (this.#downSince === null) {
      this.#downSince = this.#tryingSince = this.#attemptedAt = now();
    }
  }

  #recover() {
    const connection = this.#connection;
    if (!this.#failure && now() - this.#tryingSince >= FAILED_MS) this.#fail();
    const isBroken = connection?.isBroken && !this.#failure;
    const pause = isBroken ? RESTART_MS : { restart: RESTART_MS, rebuild: REBUILD_MS, retry: RETRY_MS }[this.#remedy];
    if (now() - this.#attemptedAt < pause + (this.#isPolite ? POLITE_DELAY_MS : 0)) return;
    if (this.#failure) this.#fail(); // the reason may have changed
    if (this.#remedy !== "restart" || isBroken || !this.#mayRestart) return this.#build(this.generation + 1);
    this.#attemptedAt = now();
    this.#remedy = "rebuild";
    connection?.restartIce();
  }

  #fail() {
    // If they have not even answered, the team's servers are not to blame.
    const connection = this.#connection?.hasHeard ? this.#connection : null;
    this.#failure = connection ? failureOf(this.#settings, connection.gathered) : "unreachable";
    if (!connection || this.#hasReported) return;
    this.#hasReported = true;
    this.#owner.failed();
  }

  #listen() {
    const [{ audioLevel = 0, rtpTimestamp = 0 } = {}] = this.#connection?.receiver("voice")?.getSynchronizationSources?.() ?? [];
    // The last packet's level stays for ten seconds.
    this.#isSpeaking = this.#speech.hear(rtpTimestamp === this.#lastPacket ? 0 : audioLevel) && !this.#isMuted;
    if (rtpTimestamp !== this.#lastPacket) this.#lastPacketAt = now();
    this.#lastPacket = rtpTimestamp;
  }

  #measure() {
    if (now() - this.#measuredAt < MEASURE_MS) return;
    this.#measuredAt = now();
    this.#connection?.measure();
  }

  /** @param {Record<string, unknown>} note Untrusted. */
  #noted(note) {
    if (note.bye) return this.#owner.left(note.hungUp === true);
    this.#isMuted = note.isMuted === true;
    this.#hasLostVoice = note.hasLostVoice === true;
    for (const source of /** @type {const} */ (["camera", "screen"])) {
      const track = note[source] === true && this.#connection?.receiver(source)?.track;
      this.#streams[source] = track ? (this.#streams[source] ?? new MediaStream([track])) : null;
    }
    this.#owner.changed();
  }
}
