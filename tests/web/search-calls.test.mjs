// Searching with raftchat.js.

import assert from "node:assert/strict";
import { test } from "node:test";

import { markedParts, RaftChat } from "../../web/raftchat.js";

test("a search is continued with the cursor of its link", async () => {
  const fetch = async ({ searchParams }) => {
    const headers = searchParams.has("before") ? {} : { Link: '</search?q=%26before%3D1&before=7>; rel="next"' };
    return new Response(JSON.stringify([searchParams.get("q"), searchParams.get("before")]), { headers });
  };
  const chat = new RaftChat({ nodes: ["http://node.test"], io: { fetch } });
  assert.deepEqual(await chat.search("&before=1"), { results: ["&before=1", null], next: 7 });
  assert.deepEqual(await chat.search("a", { before: 7 }), { results: ["a", "7"], next: null });
});

test("marks count code points", () => {
  assert.deepEqual(markedParts({ Post: { Message: "🎉 done" }, Marks: [[2, 6]] }), [
    { text: "🎉 ", marked: false },
    { text: "done", marked: true },
  ]);
});
