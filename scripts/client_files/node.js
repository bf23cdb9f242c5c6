// What Node.js imports from the npm package: raftchat.js, with what older versions of Node.js lack.

import { webcrypto } from "node:crypto";

import WebSocket from "ws";

import { RaftChat as ForBrowsers } from "./raftchat.js";

export * from "./raftchat.js";

// Node.js 18 has no global one, and idempotency keys are drawn from it.
globalThis.crypto ??= webcrypto;

export class RaftChat extends ForBrowsers {
  /** @param {import("./client.js").Options} options */
  constructor(options) {
    // Node.js has a WebSocket only from version 22 on. With `ws` for all, a bot behaves the same on each.
    super({ ...options, io: { WebSocket, ...options.io } });
  }
}
