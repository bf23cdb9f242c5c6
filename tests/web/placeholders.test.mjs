// A thread's first message that is gone leaves a placeholder in the open room, in whatever order frames and pages come.

import assert from "node:assert/strict";
import { test } from "node:test";

import { MessageWindow } from "../../web/state/window.js";
import { previewText } from "../../web/text/policy.js";
import { retentionText } from "../../web/text/retention.js";

const ROOT = { ID: 1, PostedAt: "2030-01-01T00:00:00Z", User: "ann", Message: "a secret" };
const PLACEHOLDER = { ...ROOT, User: "", Message: "", Gone: "deleted", Replies: 1, LastReplyID: 2 };

function windowOf(message) {
  const window = new MessageWindow();
  window.replace([message], { index: 1 });
  return window;
}

test("a deleted first message leaves a placeholder even if no frame gave its reply count", () => {
  const window = windowOf(ROOT);
  assert.deepEqual([window.countReply(1, 2), window.countReply(1, 2)], [true, false]);
  window.remove(1);
  window.remove(1); // once for the answer, once for the frame
  assert.deepEqual(window.messages, [PLACEHOLDER]);
});

test("an outdated page restores neither a deleted message's text nor its old reply count", () => {
  const window = windowOf({ ...ROOT, Replies: 1, LastReplyID: 2 });
  window.remove(1);
  window.renew(0, { messages: [ROOT], index: 2 });
  assert.deepEqual(window.messages, [PLACEHOLDER]);
  window.countReply(1, 5);
  window.renew(0, { messages: [PLACEHOLDER], index: 4 });
  assert.equal(window.messages[0].Replies, 2);
  window.renew(0, { messages: [PLACEHOLDER], index: 6 });
  assert.equal(window.messages[0].Replies, 1);
  window.renew(0, { messages: [], index: 7 });
  assert.deepEqual(window.messages, []);
});

test("a placeholder from the server is shown even if its message was already removed here", () => {
  const window = windowOf(ROOT);
  window.remove(1);
  assert.deepEqual(window.renew(0, { messages: [PLACEHOLDER], index: 3 }), [PLACEHOLDER]);
});

test("a first message that is deleted while its page is under way leaves a placeholder", () => {
  const window = new MessageWindow();
  window.remove(1);
  window.replace([{ ...ROOT, Replies: 1, LastReplyID: 2 }], { index: 2 });
  assert.deepEqual(window.messages, [PLACEHOLDER]);
});

test("retention limits and previews are told in plain words", () => {
  assert.equal(retentionText(null), "");
  assert.match(retentionText({ MaxAge: 90 * 60 }), /^Messages are removed after 90 minutes\. Pinning/);
  assert.equal(retentionText({ Shared: ["files"] }), "The oldest files are removed when the team's space for files is full.");
  const preview = { Messages: 9, Bytes: 900, Rooms: [], Pinned: 2, SavedByYou: 1, ThreadStarts: 1 };
  assert.equal(
    previewText(preview).split("now. ")[1],
    "That includes 2 pinned messages. 1 is among your saved messages. 1 thread would lose its first message.",
  );
});
