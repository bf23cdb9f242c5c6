// The push of a call that rings, in the service worker.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";

const HOME = "https://chat.example.org/";
const RING = { title: "Ada is calling", tag: "call-dm-1", data: { ring: true } };
const MISSED = { title: "Ada", tag: "call-dm-1", data: {} };

// `callAt(ms)`: the room's call, or null if no node answers. Time passes only while the worker waits.
function serviceWorker(callAt) {
  const [listeners, shown, messages, asked] = [{}, new Map(), [], new Set()];
  const clock = { ms: 0 };
  runInNewContext(readFileSync(new URL("../../web/service-worker.js", import.meta.url), "utf8"), {
    addEventListener: (name, listener) => (listeners[name] = listener),
    registration: {
      scope: HOME,
      active: { postMessage: (data) => messages.push(data) },
      showNotification: (title, options) => shown.set(options.tag, { title, ...options, close: () => shown.delete(options.tag) }),
      getNotifications: async ({ tag }) => (shown.has(tag) ? [shown.get(tag)] : []),
    },
    Date: { now: () => clock.ms },
    AbortSignal: { timeout() {} },
    setTimeout(run, ms) {
      clock.ms += ms;
      run();
    },
    async fetch(url) {
      asked.add(url);
      const call = callAt(clock.ms);
      if (!call) throw new TypeError("Failed to fetch");
      if (url === `${HOME}me`) return { json: async () => (call.code ? call : { User: "ben" }) };
      return { json: async () => call };
    },
  });
  const fire = (name, data) => new Promise((waitUntil) => listeners[name]({ data, waitUntil }));
  return { shown, clock, asked, push: (notification) => fire("push", { json: () => ({ notification }) }), watch: () => fire("message", messages.pop()) };
}

for (const [when, callAt, closedAtMs] of [
  ["when it is answered elsewhere", (ms) => ({ Participants: [{}], Ringing: ms < 9000 ? ["ben"] : [] }), 9000],
  ["when it is answered elsewhere, while it rings on for others", (ms) => ({ Participants: [{}], Ringing: ms < 9000 ? ["ben", "cy"] : ["cy"] }), 9000],
  ["after the last ring, if no node answers", () => null, 45_000],
  ["after the last ring, if the login has ended", () => ({ code: "login_required" }), 45_000],
]) {
  test(`a ringing push is withdrawn ${when}`, async () => {
    const { shown, clock, asked, push, watch } = serviceWorker(callAt);
    await push(RING);
    assert.deepEqual([shown.size, clock.ms], [1, 0]);
    await watch();
    assert.deepEqual([shown.size, clock.ms, [...asked]], [0, closedAtMs, [`${HOME}me`, `${HOME}rooms/dm-1/call`]]);
  });
}

test("the missed call that replaces a ringing push stays", async () => {
  const { shown, push, watch } = serviceWorker(() => ({ Participants: [], Ringing: [] }));
  await push(RING);
  await push(MISSED);
  await watch();
  assert.equal(shown.get(RING.tag).title, "Ada");
});

test("a call alerts over a missed one, but only once", async () => {
  const { shown, push } = serviceWorker(() => null);
  const alerts = [];
  for (const notification of [MISSED, RING, RING]) {
    await push(notification);
    alerts.push(Boolean(shown.get(RING.tag).renotify));
  }
  assert.deepEqual(alerts, [false, true, false]);
});

test("each ring of an urgent message alerts, although the last one is still shown", async () => {
  const { shown, push } = serviceWorker(() => null);
  const urgent = { title: "Urgent: Ada", tag: "message-7", renotify: true, requireInteraction: true };
  for (const notification of [urgent, urgent]) {
    await push(notification);
    assert.equal(shown.get(urgent.tag).renotify, true);
  }
});
