// Uploads that are tried again. In a browser they go by XMLHttpRequest, whose headers have to be copied one by one.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Upload } from "../../web/files/upload.js";
import { FileCalls } from "../../web/raftchat-files.js";

test("an upload counts a Retry-After date from the answer's clock", async (context) => {
  const answer = new Headers({ Date: "Sun, 06 Nov 1994 08:49:37 GMT", "Retry-After": "Sun, 06 Nov 1994 08:49:46 GMT" });
  globalThis.XMLHttpRequest = class {
    status = 429;
    upload = {};
    open() {}
    setRequestHeader() {}
    getResponseHeader = (name) => answer.get(name);
    send = () => this.onloadend();
  };
  context.after(() => delete globalThis.XMLHttpRequest);
  const chat = { node: "http://chat.example/", nodes: [] };
  const setTimeout = (done, ms) => {
    if (ms < 10_000) done(); // Longer ones watch for a stalled upload.
  };
  const files = new FileCalls(chat, { setTimeout, clearTimeout() {}, random: () => 0 }, () => null);
  await assert.rejects(files.upload(new Blob(["a"])), { status: 429, retryAfterMs: 9000 });
});

test("a picture that was attached offline, without the code for previews, gets its preview when it is sent", async () => {
  let isOnline = false;
  const io = {
    examine: async () => (isOnline ? { Width: 4, Height: 3, preview: new Blob(["small"]) } : undefined),
    shrink: async () => null,
    upload: async (blob) => (isOnline ? { Hash: await blob.text() } : Promise.reject(new Error("offline"))),
    changed() {},
  };
  const upload = new Upload({ Name: "a.png", Type: "image/png" }, new Blob(["large"], { type: "image/png" }), io);
  await upload.start();
  assert.deepEqual([upload.state, upload.isUnreadable], ["failed", false]);
  isOnline = true;
  await upload.start();
  assert.deepEqual([upload.size, upload.hashes.Preview, upload.hashes.Hash], [{ Width: 4, Height: 3 }, "small", "large"]);
});
