// Emoji names in the page's language.

import assert from "node:assert/strict";
import { test } from "node:test";

globalThis.raftchatCatalog = { language: "de", direction: "ltr", samples: [1, 2], texts: {} };
const { emojiLabels } = await import("../../web/room/emoji-labels.js");
const { suggestEmoji, unfinished } = await import("../../web/room/suggestions.js");

const offered = () => [":Käse", ":kase", ":cheese", ":rocket"].map((typed) => suggestEmoji(unfinished(typed).query)[0]?.name);

test("emoji have English names after a failed load, and are found by both names after the next", async ({ mock }) => {
  const answers = [new Response("", { status: 502 }), Response.json({ "🧀": "käsestück" })];
  mock.method(globalThis, "fetch", async () => answers.shift());
  mock.method(console, "error", () => {});
  await emojiLabels.load();
  assert.deepEqual(offered(), [undefined, undefined, "cheese wedge", "rocket"]);
  await emojiLabels.load();
  assert.deepEqual(offered(), ["käsestück", "käsestück", "käsestück", "rocket"]);
});

test("emoticons and colons inside a sentence start no completion", () => {
  for (const typed of [":DD", ":Д", ":ö", "注意：火"]) assert.equal(unfinished(typed), null, typed);
});
