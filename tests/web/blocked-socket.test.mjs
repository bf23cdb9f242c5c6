// When a page whose sockets fail reloads itself, and when it must not.

import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { socket, watchForBlockedSocket } from "../../web/offline/blocked-socket.js";

const HOME = "https://chat.example.org/";

/** Loads a page from the service worker, lets its socket fail five times, and returns what the page does about that. */
async function reactionTo({ stored = new Map(), isHostReady = true, isUsed = false, connectsFirst = false }) {
  let reloads = 0;
  const globals = {
    document: { baseURI: HOME },
    location: { reload: () => reloads++ },
    localStorage: { getItem: (name) => stored.get(name) ?? null, setItem: (name, text) => stored.set(name, text) },
    navigator: { permissions: { query: async () => ({ state: "prompt" }) }, serviceWorker: { controller: {}, getRegistration: async () => null } },
    fetch: async () => ({ ok: isHostReady }),
    addEventListener: (_, listener) => isUsed && listener(),
  };
  for (const [name, value] of Object.entries(globals)) Object.defineProperty(globalThis, name, { value, configurable: true });
  socket.needsReload = false;
  const chat = new EventEmitter();
  watchForBlockedSocket({ store: { changed() {} }, chat });
  if (connectsFirst) chat.emit("hello");
  for (let failures = 0; failures < 5; failures++) {
    for (const name of ["connecting", "waiting"]) chat.emit("state", { name, node: new URL(HOME) });
    await setImmediate();
  }
  return reloads ? "reload" : socket.needsReload ? "offer" : "nothing";
}

test("a page reloads once for a blocked socket, and again only after a socket has worked", async () => {
  const stored = new Map();
  assert.equal(await reactionTo({ stored }), "reload");
  assert.equal(await reactionTo({ stored }), "nothing");
  assert.equal(await reactionTo({ stored, connectsFirst: true }), "reload");
});

test("the reload is only offered if the page was used, or has no storage to prevent a loop", async () => {
  assert.equal(await reactionTo({ isUsed: true }), "offer");
  assert.equal(await reactionTo({ stored: null }), "offer");
});

test("a host that is not ready causes no reload", async () => {
  assert.equal(await reactionTo({ isHostReady: false }), "nothing");
});
