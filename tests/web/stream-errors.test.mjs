// The stream on the WebSocket of the package `ws`, which throws an error that nobody listens for.

import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";

import { RaftChat } from "../../web/raftchat.js";
import { World } from "./fakes.mjs";

test("a refused connection leads to the next node instead of an uncaught error", async () => {
  const world = new World();
  new RaftChat({ nodes: ["http://a:1", "http://b:2"], io: world.io }).start();
  const events = new EventEmitter();
  if (world.socket.onerror) events.on("error", world.socket.onerror);
  events.emit("error", new Error("connect ECONNREFUSED"));
  world.socket.breaks();
  await world.pass(300);
  assert.equal(world.socket.url.host, "b:2");
});
