// A browser's WebRTC and devices, and a node's side of built-in calls, in simulated time. It replaces globals.

import { mock } from "node:test";

import { Call } from "../../web/calls/engine/call.js";

const SECTIONS = "m=audio 9\r\na=rtpmap:111 opus/48000/2\r\na=fmtp:111 minptime=10\r\nm=video 9\r\nm=video 9\r\nm=application 9\r\n";
const STEP_MS = 100;

/** @type {World} */
let world;

class Track {
  enabled = true;
  readyState = "live";

  constructor(kind, deviceId = "") {
    Object.assign(this, { kind, deviceId });
  }

  getSettings = () => ({ width: 1280, height: 720 });

  stop() {
    this.readyState = "ended";
  }

  /** As when the system takes its device away, or gives it back. */
  setMuted(isOn) {
    this.muted = isOn;
    this[isOn ? "onmute" : "onunmute"]?.();
  }

  /** As when its device is unplugged. */
  end() {
    this.stop();
    this.onended();
  }
}

class Stream {
  constructor(tracks) {
    this.getTracks = () => tracks;
  }
}

function newTransceiver(kind) {
  const sender = { track: null, encodings: [{}], getParameters: () => ({ encodings: structuredClone(sender.encodings) }) };
  sender.setParameters = async ({ encodings }) => void (sender.encodings = encodings);
  sender.replaceTrack = async (track) => void (sender.track = track);
  const receiver = { track: new Track(kind), sources: [], getSynchronizationSources: () => receiver.sources };
  return { sender, receiver };
}

/** Two of them connect once each has the other's latest description and a candidate for it, from the current network. */
class Rtc {
  signalingState = "stable";
  connectionState = "new";
  transceivers = [];
  candidates = [];
  rollbacks = 0;
  #round = 0;

  constructor(configuration) {
    this.configuration = configuration;
    this.number = world.connections.push(this) - 1;
  }

  getConfiguration = () => this.configuration;
  setConfiguration = (configuration) => void (this.configuration = configuration);
  getTransceivers = () => this.transceivers;
  getStats = async () => new Map();
  addTransceiver = (kind) => this.transceivers[this.transceivers.push(newTransceiver(kind)) - 1];
  addIceCandidate = async ({ candidate }) => void this.candidates.push(candidate);
  restartIce() {}

  createDataChannel() {
    const send = (data) => this.#reaches() && Promise.resolve(this.other).then(({ channel }) => channel.onmessage({ data }));
    return (this.channel = { readyState: "connecting", send });
  }

  get other() {
    return world.connections[/a=number:(\d+)/.exec(this.remoteDescription?.sdp)?.[1]];
  }

  get isClosed() {
    return this.signalingState === "closed";
  }

  async setLocalDescription() {
    const type = this.signalingState === "stable" ? "offer" : "answer";
    this.signalingState = type === "offer" ? "have-local-offer" : "stable";
    this.localDescription = { type, sdp: `${SECTIONS}a=number:${this.number}\r\n` };
    const candidate = (this.own = `${this.number}.${(this.#round += 1)} 1 udp 1 network${world.network} 9 typ ${world.candidateType}`);
    this.onicecandidate({ candidate: { candidate, toJSON: () => ({ candidate }) } });
    if (world.iceError) this.onicecandidateerror(world.iceError);
  }

  async setRemoteDescription(description) {
    if (description.type === "answer" && this.signalingState !== "have-local-offer") throw new Error("no offer is open");
    if (description.type === "offer" && this.signalingState === "have-local-offer") this.rollbacks += 1;
    this.signalingState = description.type === "offer" ? "have-remote-offer" : "stable";
    this.remoteDescription = description;
    if (!this.transceivers.length) this.transceivers = ["audio", "video", "video"].map(newTransceiver);
  }

  close() {
    this.signalingState = this.connectionState = "closed";
  }

  #reaches() {
    const { other } = this;
    const knows = (one, two) => !one.isClosed && one.candidates.includes(two.own) && two.own.includes(`network${world.network} `);
    return world.hasPath && other?.other === this && knows(this, other) && knows(other, this);
  }

  static settle(all) {
    const changed = all.filter((each) => !each.isClosed && each.#reaches() !== (each.connectionState === "connected"));
    for (const each of changed) each.connectionState = each.#reaches() ? "connected" : "disconnected";
    for (const each of changed) {
      each.onconnectionstatechange?.();
      if (each.channel.readyState === "open") continue;
      each.channel.readyState = "open";
      each.channel.onopen();
    }
  }
}

/** The page's client, with a socket to the world's node. */
class Chat {
  isOpen = true;
  sent = [];
  wakes = [];
  #listeners = new Map();

  constructor(user) {
    this.account = { ID: user, User: user };
  }

  setFlag() {}
  wake = (afresh) => void this.wakes.push(afresh);
  sentOf = (name) => this.sent.flatMap((frame) => frame[name] ?? []);

  on(event, listener) {
    const listeners = this.#listeners.get(event) ?? new Set();
    this.#listeners.set(event, listeners.add(listener));
    return () => listeners.delete(listener);
  }

  tell(event, detail) {
    for (const listener of this.#listeners.get(event) ?? []) listener(detail);
  }

  receive(frame, delayMs = 1) {
    setTimeout(() => this.isOpen && this.tell("frame", frame), delayMs);
  }

  sendFrame(_, frame) {
    if (this.isOpen) world.take(this, frame);
    return this.isOpen;
  }

  disconnect() {
    this.isOpen = false;
    this.tell("state", { name: "waiting" });
  }

  reconnect() {
    Object.assign(this, { isOpen: true, id: null });
    this.tell("frame", { Hello: {} });
    this.receive(world.listFrame());
  }
}

export class World {
  connections = [];
  tracks = [];
  players = [];
  wakeLocks = [];
  /** As in Safari, only a click may choose a speaker. */
  isClicking = false;
  chats = [];
  /** By ID. */
  listed = new Map();
  settings = { IceServers: [], RelayOnly: false };
  hasPath = true;
  /** Candidates from an earlier one lead nowhere. */
  network = 0;
  candidateType = "host";
  /** One delay for each copy of a signal that arrives. */
  delays = () => [1];
  /** Runs before a device is opened. It may wait or throw. */
  prompt = async () => {};
  static #joins = 0;

  /** @param {import("node:test").TestContext} test */
  constructor(test) {
    world = this;
    mock.timers.enable({ apis: ["setTimeout", "setInterval", "Date"] });
    test.after(() => mock.timers.reset());
    const open = async (wishes) => {
      await this.prompt(wishes);
      const kind = wishes.audio ? "audio" : "video";
      return new Stream([this.tracks[this.tracks.push(new Track(kind, wishes[kind].deviceId?.exact)) - 1]]);
    };
    this.devices = Object.assign(new EventTarget(), { getUserMedia: open, getDisplayMedia: open, enumerateDevices: async () => [] });
    class Audio {
      paused = true;
      number = world.players.push(this);
      play = async () => (world.blocksSound ? Promise.reject({ name: "NotAllowedError" }) : void (this.paused = false));
      setSinkId = async (id) => (world.isClicking ? void (this.sinkId = id) : Promise.reject({ name: "NotAllowedError" }));
    }
    const request = async () => {
      const lock = { released: false, release: () => (lock.released = true) };
      this.wakeLocks.push(lock);
      return lock;
    };
    Object.defineProperty(globalThis, "navigator", { value: { mediaDevices: this.devices, wakeLock: { request } }, configurable: true });
    globalThis.document = new EventTarget();
    Object.assign(globalThis, { window: new EventTarget(), isSecureContext: true, Audio, MediaStream: Stream, RTCPeerConnection: Rtc });
  }

  get open() {
    return this.connections.filter(({ isClosed }) => !isClosed);
  }

  get live() {
    return this.tracks.filter(({ readyState }) => readyState === "live");
  }

  /** A call that is being joined. It also has its `chat`, and counts its `changes`. */
  join(user, options, chat = new Chat(user)) {
    if (!this.chats.includes(chat)) this.chats.push(chat);
    const call = Object.assign(new Call({ chat, room: "r", changed: () => (call.changes += 1) }), { chat, changes: 0 });
    call.join(options);
    return call;
  }

  /** The first for which the call has sent a description. */
  connectionOf(call) {
    return this.connections[/a=number:(\d+)/.exec(JSON.stringify(call.chat.sent))[1]];
  }

  async talk(...users) {
    const calls = users.map((user) => this.join(user));
    await this.pass(1500);
    return calls;
  }

  async pass(ms) {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      await new Promise(setImmediate);
      Rtc.settle(this.connections);
      mock.timers.tick(STEP_MS);
    }
  }

  click(run) {
    this.isClicking = true;
    globalThis.window.dispatchEvent(new Event("click"));
    run?.();
    this.isClicking = false;
  }

  /** The clock goes on, and no timer runs. */
  sleep(ms) {
    mock.timers.setTime(Date.now() + ms);
  }

  listFrame() {
    const inOrder = [...this.listed].sort(([one], [other]) => parseInt(one) - parseInt(other));
    return { RoomName: "r", Call: { Participants: inOrder.map(([ID, { account }]) => ({ ID, User: account.User })) } };
  }

  unlist(id) {
    this.listed.delete(id);
    for (const chat of this.chats) chat.receive(this.listFrame());
  }

  configure(settings) {
    Object.assign(this.settings, settings);
    for (const [ID, chat] of this.listed) this.#admit(chat, ID);
  }

  #admit(chat, ID) {
    chat.id = ID;
    chat.receive({ CallJoined: { RoomName: "r", ID, ...this.settings } });
    this.listed.set(ID, chat);
    for (const each of this.chats) each.receive(this.listFrame());
  }

  take(chat, frame) {
    const { JoinCall, InCall, LeaveCall, CallSignal } = frame;
    chat.sent.push(frame);
    if (JoinCall) this.#admit(chat, `${(World.#joins += 1)}${chat.account.User}`);
    if (InCall && !(chat.id && this.listed.has(InCall.ID))) this.#admit(chat, InCall.ID);
    if (LeaveCall) this.unlist(LeaveCall.ID);
    if (!CallSignal || !this.listed.has(chat.id)) return;
    for (const ms of this.delays()) this.listed.get(CallSignal.To)?.receive({ CallSignalled: { From: chat.id, Data: CallSignal.Data } }, ms);
  }
}
