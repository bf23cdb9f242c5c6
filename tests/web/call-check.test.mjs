// The check of the STUN and TURN servers, in a browser without NAT. It reports no address that STUN has found.

import assert from "node:assert/strict";
import { test } from "node:test";

import { checkServers } from "../../web/calls/engine/check.js";

/** Only the relays at up.example answer, with a refusal. */
globalThis.RTCPeerConnection = class {
  constructor({ iceServers }) {
    [this.url] = iceServers[0].urls;
  }

  createDataChannel() {}

  close() {}

  async setLocalDescription() {
    if (this.url.startsWith("turn:up.example")) this.onicecandidateerror({ url: this.url, errorCode: 401 });
    this.onicecandidate({ candidate: null });
  }
};

for (const [stun, turn, result] of [
  ["stun:up.example:3478", "turn:up.example:3478", "ok"],
  ["stun:up.example", "turn:up.example?transport=udp", "ok"],
  ["stun:up.example:3478", "turn:up.example:3478?transport=tcp", "unreachable"],
  ["stun:up.example:3479", "turn:up.example:3478", "unreachable"],
  ["stun:down.example", "turn:down.example", "unreachable"],
]) {
  test(`without a NAT, the check finds ${stun} ${result} if the relay is ${turn}`, async ({ mock }) => {
    mock.timers.enable({ apis: ["setTimeout"] });
    const [first] = await checkServers({ IceServers: [{ URLs: [stun] }, { URLs: [turn] }] });
    assert.deepEqual(first, { url: stun, result });
  });
}
