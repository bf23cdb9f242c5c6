// This tab's entry in a call's roster: joins, sends heartbeats across reconnects, and leaves. Knows nothing of media.

import { now } from "./clock.js";

const FLAG = "BuiltInCalls";
const REPEAT_MS = 1800; // a node wants one every 2 s, and a background tab's timers come only once a second
const JOIN_MS = 15_000;
const FAREWELL_MS = 30_000;

/** @typedef {Pick<import("../../client.js").RaftChat, "on" | "setFlag" | "sendFrame" | "wake" | "account">} Chat */
/** @typedef {import("../../protocol.js").Feeds["built_in_calls"]} Feed */
/** @typedef {Partial<Feed["Call"] & Feed["CallJoined"] & Feed["CallLeft"] & Feed["CallDropped"] & Feed["CallSignalled"] & { Hello: object }>} Frame */
/**
 * @typedef {object} Owner
 * @property {() => boolean} isAwake Ends the call if the tab has slept.
 * @property {() => string[]} peers
 * @property {(settings: import("./servers.js").Settings) => void} joined Also after a reconnect, and with new credentials.
 * @property {() => void} changed
 * @property {(ids: string[]) => void} dropped
 * @property {(from: string, data: string) => void} signalled
 * @property {(code: string, detail?: string) => void} ended
 */

/** IDs that came after their call was left. The next call of this page must not take them for its own. */
const abandoned = new Set();

export class Participation {
  id = "";
  /** @type {import("../../protocol.js").CallParticipant[]} In the order of joining, on which all nodes agree. From the current socket. */
  listed = [];
  /** Whether the current socket's node has confirmed it. */
  isConfirmed = false;
  #chat;
  #room;
  #owner;
  #beganAt = now();
  #sentAt = -Infinity;
  #isAsking = false;
  /** @type {(() => void)[]} */
  #subscriptions;

  /** @param {Chat} chat @param {string} room @param {Owner} owner */
  constructor(chat, room, owner) {
    this.#chat = chat;
    this.#room = room;
    this.#owner = owner;
    this.#subscriptions = [
      chat.on("frame", (frame) => owner.isAwake() && this.#take(frame)),
      chat.on("state", ({ name }) => name === "open" || this.#loseSocket()),
    ];
    chat.setFlag("built_in_calls", true);
    this.#announce();
    if (!this.#isAsking) chat.wake();
  }

  tick() {
    if (this.id && now() - this.#sentAt >= REPEAT_MS) this.#announce();
    if (!this.id && now() - this.#beganAt >= JOIN_MS) this.#owner.ended("no_node");
  }

  /** @param {string} to @param {object} signal */
  signal(to, signal) {
    if (this.isConfirmed) this.#send({ CallSignal: { To: to, Data: JSON.stringify(signal) } });
  }

  reportFailure() {
    this.#send({ CallFailed: { ID: this.id } });
  }

  /** A node learns of it also if the socket is down or dead just now, or if its answer to the join is still to come. */
  leave() {
    for (const unsubscribe of this.#subscriptions) unsubscribe();
    this.isConfirmed = false;
    const tell = () => this.id && this.#send({ LeaveCall: { ID: this.id } });
    tell();
    const unsubscribe = this.#chat.on("frame", (/** @type {Frame} */ { Hello, CallJoined, CallLeft }) => {
      const answer = CallJoined ?? (CallLeft?.ID ? null : CallLeft);
      const isAnswer = this.#isAsking && answer?.RoomName === this.#room && !abandoned.has(answer.ID);
      if (isAnswer && CallJoined) abandoned.add((this.id = CallJoined.ID));
      if (!isAnswer && !Hello) return;
      this.#isAsking = false;
      tell();
    });
    if (this.id) abandoned.add(this.id);
    setTimeout(unsubscribe, FAREWELL_MS);
  }

  /** @param {object} frame */
  #send(frame) {
    return this.#chat.sendFrame(FLAG, frame);
  }

  #announce() {
    this.#sentAt = now();
    if (!this.id) this.#isAsking = this.#send({ JoinCall: { RoomName: this.#room } });
    else if (!this.#send({ InCall: { ID: this.id, Peers: this.#owner.peers() } })) this.#loseSocket();
  }

  #loseSocket() {
    this.isConfirmed = this.#isAsking = false;
    this.listed = [];
    this.#owner.changed();
  }

  /** @param {Frame} frame */
  #take({ Hello, RoomName, Call, CallJoined, CallLeft, CallDropped, CallSignalled }) {
    if (Hello) {
      this.#loseSocket();
      this.#announce();
    } else if (Call && RoomName === this.#room) {
      this.listed = Call.Participants;
      this.#owner.changed();
    } else if (CallJoined?.RoomName === this.#room && (this.id ? CallJoined.ID === this.id : !abandoned.has(CallJoined.ID))) {
      this.id = CallJoined.ID;
      this.isConfirmed = true;
      this.#isAsking = false;
      this.#owner.joined({ IceServers: CallJoined.IceServers, RelayOnly: CallJoined.RelayOnly });
    } else if (CallLeft && (CallLeft.ID ? CallLeft.ID === this.id : !this.id && CallLeft.RoomName === this.#room)) {
      this.id = "";
      this.#isAsking = false;
      this.#owner.ended(CallLeft.Code, CallLeft.Detail);
    } else if (CallDropped) {
      this.#owner.dropped(CallDropped.IDs);
    } else if (CallSignalled && this.isConfirmed) {
      this.#owner.signalled(CallSignalled.From, CallSignalled.Data);
    }
  }
}
