// A built-in call, as the page sees it: a mesh with one connection to each other participant. Nodes only do the
// signalling, so a connection that works is never closed because a node or its list is gone. No DOM.

import { stayAwake } from "../../ui/stay-awake.js";
import { Capture } from "./capture.js";
import { now } from "./clock.js";
import { Participation } from "./participation.js";
import { Peer } from "./peer.js";
import { encodingsFor } from "./quality.js";
import { leaveFromNextPage } from "./reload.js";
import { parseObject } from "./signals.js";
import { Players } from "./sound.js";

// Browsers slow a background tab's timers to one a second, but no further while it has the microphone. So all that
// follows goes by the clock, and never counts ticks.
const TICK_MS = 200;
const DRAW_MS = 100;
const LOST_MS = 30_000;
const UNLISTED_MS = 2000; // how long a peer stays that is neither connected nor listed
const UNLISTED_WITHOUT_NODE_MS = 15_000;

/** @typedef {import("./peer.js").PeerView} PeerView */

/** @param {Record<string, unknown>[]} some @param {Record<string, unknown>[]} others */
const areEqual = (some, others) =>
  some.length === others.length && some.every((one, index) => Object.keys(one).every((key) => one[key] === others[index][key]));

export class Call {
  /** @type {"joining" | "joined" | "ended"} */
  state = "joining";
  /** @type {{ code: string, detail: string } | null} */
  ended = null;
  /** @type {{ user: string, hungUp: boolean } | null} The last peer that went. `hungUp`: by their own click. */
  lastDeparture = null;
  #chat;
  #changed;
  #capture = new Capture(() => this.#update());
  #players = new Players();
  /** @type {Participation | null} */
  #participation = null;
  /** @type {import("./servers.js").Settings} */
  #settings = {};
  /** @type {Map<string, Peer>} */
  #peers = new Map();
  /** @type {Map<string, number>} The last generation with each peer that was lost, and may come back. */
  #generations = new Map();
  /** @type {Set<string>} Participations that are over. */
  #departed = new Set();
  /** @type {Record<string, unknown>[]} What the peers were last told to send. */
  #sent = [];
  /** @type {Record<string, unknown>[]} What the page was last told. */
  #drawn = [];
  #drawTimer = 0;
  #awakeAt = 0;
  #inTouchAt = 0;
  #hasDoubtedSocket = false;
  /** @type {(() => void)[]} */
  #cleanups = [];

  /** @param {{ chat: import("./participation.js").Chat, room: string, changed: () => void }} options */
  constructor({ chat, room, changed }) {
    this.room = room;
    this.#chat = chat;
    this.#changed = changed;
  }

  /** False while no node is reached: the call goes on, but nobody can join. */
  get isSignalling() {
    return Boolean(this.#participation?.isConfirmed);
  }

  /** What has failed without ending the call. */
  get trouble() {
    return this.#capture.trouble ?? this.#players.trouble;
  }

  get chosen() {
    return this.#capture.chosen;
  }

  get self() {
    const { isMuted, hasVoice, isSpeaking, isCameraOn, streams } = this.#capture;
    const isSilent = isMuted || (this.state === "joined" && !hasVoice);
    return { isMuted, isSilent, isSpeaking, isCameraOn, camera: streams.camera, screen: streams.screen };
  }

  /** @returns {PeerView[]} */
  get peers() {
    return [...this.#peers.values()].map((peer) => peer.view);
  }

  /** Only from a click. Never rejects: see `ended` and `trouble`. @param {{ camera?: boolean }} [options] */
  async join({ camera = false } = {}) {
    if (this.ended || this.#cleanups.length) return;
    if (!globalThis.isSecureContext) return this.#end("insecure");
    if (!globalThis.RTCPeerConnection || !navigator.mediaDevices) return this.#end("unsupported");
    this.#watchPage();
    const reason = await this.#capture.openVoice();
    if (reason) this.#end(`microphone_${reason}`);
    if (this.ended) return;
    this.#participate();
    if (camera) await this.setCamera(true);
  }

  leave() {
    this.#end("left", "", true);
  }

  /** @param {boolean} isOn */
  setMuted(isOn) {
    this.#capture.setMuted(isOn);
  }

  /** @param {boolean} isOn */
  setCamera(isOn) {
    return this.#capture.setCamera(isOn);
  }

  /** @param {boolean} isOn */
  setScreen(isOn) {
    return this.#capture.setScreen(isOn);
  }

  /** @param {MediaDeviceKind} kind @param {string} deviceId */
  chooseDevice(kind, deviceId) {
    return this.#capture.choose(kind, deviceId);
  }

  /** Those that can be chosen. */
  async devices() {
    const all = (await navigator.mediaDevices?.enumerateDevices().catch(() => [])) ?? [];
    return all.filter(({ kind, deviceId }) => deviceId && (kind !== "audiooutput" || "setSinkId" in HTMLMediaElement.prototype));
  }

  #watchPage() {
    const listen = (/** @type {EventTarget} */ target, /** @type {string} */ type, /** @type {() => void} */ listener) => {
      target.addEventListener(type, listener, { capture: true });
      this.#cleanups.push(() => target.removeEventListener(type, listener, { capture: true }));
    };
    const accountId = this.#chat.account?.ID;
    this.#cleanups.push(
      this.#chat.on("account", (account) => (account && account.ID === accountId) || this.#end("logged_out")),
      this.#chat.on("state", ({ name }) => name === "login" && this.#end("logged_out")),
    );
    listen(window, "pagehide", () => {
      if (this.#participation?.id) leaveFromNextPage(this.#participation.id);
      this.#end("left");
    });
    listen(window, "click", () => this.#players.resume());
    listen(navigator.mediaDevices, "devicechange", () => this.#capture.followDevices());
    const awake = new AbortController();
    stayAwake(awake.signal);
    this.#cleanups.push(() => awake.abort());
  }

  #participate() {
    this.#awakeAt = this.#inTouchAt = now();
    const timer = setInterval(() => this.#tick(), TICK_MS);
    this.#cleanups.push(() => clearInterval(timer));
    this.#participation = new Participation(this.#chat, this.room, {
      isAwake: () => this.#checkAwake(),
      peers: () => [...this.#peers.keys()],
      joined: (settings) => {
        this.state = "joined";
        this.#settings = settings;
        for (const peer of this.#peers.values()) peer.configure(settings);
        this.#update();
      },
      changed: () => this.#update(),
      dropped: (ids) => ids.forEach((id) => this.#dismiss(id, false)),
      signalled: (from, data) => this.#peers.get(from)?.receive(parseObject(data)),
      ended: (code, detail) => this.#end(code, detail),
    });
  }

  /** Whoever opens their laptop hours later does not expect the room to hear them. */
  #checkAwake() {
    if (now() - this.#awakeAt > LOST_MS) this.#end("lost");
    this.#awakeAt = now();
    return !this.ended;
  }

  #tick() {
    if (!this.#checkAwake()) return;
    this.#participation?.tick();
    this.#capture.tick();
    for (const peer of this.#peers.values()) {
      const isListed = this.#isListed(peer.id);
      peer.tick(isListed && this.isSignalling);
      if (!isListed && peer.downMs >= (this.isSignalling ? UNLISTED_MS : UNLISTED_WITHOUT_NODE_MS)) this.#remove(peer, false);
    }
    this.#checkNetwork();
    this.#update();
  }

  #checkNetwork() {
    const peers = [...this.#peers.values()];
    const hasPeer = peers.some((peer) => peer.isConnected);
    if (hasPeer || this.isSignalling) this.#inTouchAt = now();
    if (now() - this.#inTouchAt > LOST_MS) return this.#end("lost");
    // After a change of network the socket looks open for longer than the nodes keep a silent participant.
    const isCutOff = peers.some((peer) => peer.isInterrupted) && peers.every((peer) => peer.isInterrupted || !peer.isConnected);
    if (isCutOff && !this.#hasDoubtedSocket) this.#chat.wake(true);
    this.#hasDoubtedSocket = isCutOff;
  }

  /** @param {string} id */
  #isListed(id) {
    return Boolean(this.#participation?.listed.some(({ ID }) => ID === id));
  }

  #update() {
    if (!this.ended) {
      this.#followList();
      this.#followCapture();
    }
    this.#drawSoon();
  }

  #followList() {
    const participation = this.#participation;
    const own = participation?.isConfirmed ? participation.listed.findIndex(({ ID }) => ID === participation.id) : -1;
    if (!participation || own < 0) return;
    for (const [place, { ID: id, User: user }] of participation.listed.entries()) {
      if (place === own || this.#peers.has(id) || this.#departed.has(id)) continue;
      // They have reloaded, or moved to another device.
      for (const old of this.#peers.values()) if (old.user === user && !this.#isListed(old.id)) this.#remove(old, false);
      const who = { id, user, isPolite: own > place, generation: (this.#generations.get(id) ?? 0) + 1, player: this.#players.take() };
      const peer = new Peer(who, this.#settings, this.#outgoing(this.#peers.size + 1), {
        signal: (signal) => participation.signal(id, signal),
        changed: () => this.#update(),
        failed: () => participation.reportFailure(),
        left: (hungUp) => this.#dismiss(id, hungUp),
      });
      this.#peers.set(id, peer);
    }
  }

  /** @param {number} peers @returns {import("./connection.js").Outgoing} */
  #outgoing(peers) {
    const { tracks, isMuted, hasVoice, hasPicture } = this.#capture;
    const isScreenShown = Boolean(tracks.screen) || this.peers.some(({ screen }) => screen);
    return { tracks, isMuted, hasVoice, hasPicture, encodings: encodingsFor(peers, tracks.camera?.getSettings() ?? {}, isScreenShown) };
  }

  #followCapture() {
    this.#players.setOutput(this.chosen.audiooutput);
    const outgoing = this.#outgoing(this.#peers.size);
    const { tracks, encodings, ...flags } = outgoing;
    const sent = [{ ...tracks, ...flags, encodings: JSON.stringify(encodings), peers: this.#peers.size }];
    if (areEqual(sent, this.#sent)) return;
    this.#sent = sent;
    for (const peer of this.#peers.values()) peer.send(outgoing);
  }

  /** Their participation is over, whatever a late list or signal says. @param {string} id @param {boolean} hungUp */
  #dismiss(id, hungUp) {
    const peer = this.#peers.get(id);
    this.#departed.add(id);
    if (peer) this.#remove(peer, hungUp);
    this.#update();
  }

  /** @param {Peer} peer @param {boolean} hungUp */
  #remove(peer, hungUp) {
    peer.close();
    this.#players.giveBack(peer.player);
    this.#peers.delete(peer.id);
    this.#generations.set(peer.id, peer.generation);
    this.lastDeparture = { user: peer.user, hungUp };
  }

  /** @param {string} code */
  #end(code, detail = "", hungUp = false) {
    if (this.ended) return;
    this.state = "ended";
    this.ended = { code, detail };
    try {
      // These come first, because a tab that is closed may be stopped at any line.
      for (const peer of this.#peers.values()) peer.leave(hungUp);
      this.#participation?.leave();
    } finally {
      this.#capture.stop();
      for (const cleanup of this.#cleanups) cleanup();
      this.#peers.clear();
      this.#drawSoon();
    }
  }

  #drawSoon() {
    if (this.#drawTimer) return;
    this.#drawTimer = setTimeout(() => {
      this.#drawTimer = 0;
      const { state, trouble, isSignalling, lastDeparture } = this;
      const shown = [{ state, trouble, isSignalling, lastDeparture }, this.chosen, this.self, ...this.peers];
      if (areEqual(shown, this.#drawn)) return;
      this.#drawn = shown;
      this.#changed();
    }, DRAW_MS);
  }
}
