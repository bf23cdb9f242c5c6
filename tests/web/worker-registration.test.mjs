// Installing the service worker again, which Chromium can leave waiting.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { reinstallWorker } from "../../web/offline/registration.js";

const HOME = "https://chat.example.org/";

test("a worker that stays waiting is installed again under a new URL, until one is active", async ({ mock }) => {
  const [urls, timers] = [new Set(), []];
  let [now, isDone] = [1, false];
  mock.method(Date, "now", () => now);
  mock.method(globalThis, "setTimeout", (run) => timers.push(run));
  const waiting = { state: "installed", addEventListener() {} };
  const serviceWorker = {
    getRegistration: async () => ({ scope: HOME }),
    register: async (url) => (urls.add(url).size < 3 ? { waiting } : { active: {} }),
  };
  for (const [name, value] of Object.entries({ document: { baseURI: HOME }, navigator: { serviceWorker } })) {
    Object.defineProperty(globalThis, name, { value, configurable: true });
  }
  reinstallWorker().then(() => (isDone = true));
  for (const expected of [[1, false], [2, false], [3, true], [3, true]]) {
    await setImmediate();
    assert.deepEqual([urls.size, isDone], expected);
    now += 1;
    timers.pop()?.();
  }
});
