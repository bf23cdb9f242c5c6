// Which of the page's first requests are answered from the prefetch, and which go to the network.

import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { Prefetched } from "../../web/state/prefetched.js";

const HOME = new URL("http://home.test/chat/");
mock.method(globalThis, "fetch", async () => Response.json("network"));
mock.method(Date, "now", () => 100_000);

function started(change = {}) {
  const answers = Promise.resolve({ me: { status: 200, body: "prefetch" } });
  const prefetched = new Prefetched(HOME, { raftchatPrefetch: { answers, sentAt: Date.now(), isVoid: false, ...change } });
  return { prefetched, ask: async (address, options) => (await prefetched.fetch(new URL(address, HOME), options)).json() };
}

test("an answer is used once, and only for a GET at the page's own node", async () => {
  const { ask } = started();
  assert.equal(await ask("http://else.test/chat/me"), "network");
  assert.equal(await ask("me", { method: "DELETE" }), "network");
  assert.deepEqual(await Promise.all([ask("me"), ask("me")]), ["prefetch", "network"]);
});

test("no answer is used after a login, or in a tab that has slept", async () => {
  const { ask } = started();
  await ask("login", { method: "POST" });
  assert.equal(await ask("me"), "network");
  assert.equal(await started({ sentAt: 0 }).ask("me"), "network");
});

test("a prefetch that hangs holds up only the first reads, and only until the stream starts", async () => {
  const { prefetched, ask } = started({ answers: new Promise(() => {}) });
  const waiting = ask("me");
  assert.equal(await ask("readyz"), "network");
  prefetched.close();
  assert.equal(await waiting, "network");
});
