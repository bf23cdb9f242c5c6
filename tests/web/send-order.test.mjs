// The order in which messages are posted when one of them has a file.

import assert from "node:assert/strict";
import { test } from "node:test";

import { UnsentFiles } from "../../web/files/unsent.js";
import { MemoryOutbox, Posts } from "../../web/raftchat-posts.js";
import { Problem } from "../../web/raftchat-request.js";
import { Store } from "../../web/state/store.js";
import { fakeStorage } from "./fakes.mjs";
import { settled } from "./page.mjs";

fakeStorage();

// An outbox with "before", "photo" and "after" in one room, and "elsewhere" in another. The photo's upload is under way.
async function written({ isOffline }) {
  const [store, posted, listeners, upload] = [new Store(), [], [], Promise.withResolvers()];
  const posts = new Posts(new MemoryOutbox(), { now: () => 0, newKey: () => crypto.randomUUID() }, {
    post: async ({ text }) => ({ ID: posted.push(text) }),
    tell: (entry) => listeners.forEach((listener) => listener(entry)),
  });
  const chat = {
    get entries() {
      return posts.entries;
    },
    on: (name, listener) => name === "outbox" && listeners.push(listener),
    amend: (key, change) => posts.amend(key, change),
    upload: () => upload.promise,
  };
  const blobs = { put: async (id) => id, ids: async () => [], remove() {} };
  const unsent = new UnsentFiles(store, chat, blobs, { examine: async () => ({}) });
  const connect = async () => {
    store.setConnection({ name: "open" }, false);
    store.setReady(true);
    posts.start();
    await settled();
  };
  if (!isOffline) await connect();
  const send = (text, more) => posts.send({ room: "ops", text, ...more });
  send("before");
  const photo = send("photo", { local: [unsent.add(new File(["bytes"], "a.bin"))], waiting: true });
  const after = send("after");
  send("elsewhere", { room: "hall" });
  await settled();
  await connect();
  return { posts, posted, upload, photo, after };
}

test("messages that were written offline wait for an earlier photo of their room", async () => {
  const { posted, upload } = await written({ isOffline: true });
  assert.deepEqual(posted, ["before", "elsewhere"]);
  upload.resolve({ Hash: "abc" });
  await settled();
  assert.deepEqual(posted, ["before", "elsewhere", "photo", "after"]);
});

test("a conversation goes on during an upload that began online", async () => {
  const { posted } = await written({ isOffline: false });
  assert.deepEqual(posted, ["before", "after", "elsewhere"]);
});

const RELEASES = {
  "its photo is refused": ({ upload }) => upload.reject(new Problem("Too large.", { status: 413 })),
  "its photo is discarded": ({ posts, photo }) => posts.discard(photo.key),
  "its writer lets it overtake": ({ posts, after }) => posts.amend(after.key, { overtakes: true }),
};
for (const [reason, release] of Object.entries(RELEASES)) {
  test(`a waiting message is posted once ${reason}`, async () => {
    const world = await written({ isOffline: true });
    release(world);
    await settled();
    assert.deepEqual(world.posted, ["before", "elsewhere", "after"]);
  });
}
