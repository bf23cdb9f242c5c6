import assert from "node:assert/strict";
import { test } from "node:test";

import { DraftPreview, hostsOf } from "../../web/links/draft.js";

const [LINK, OTHER, SETTINGS] = ["https://news.test/a", "https://cdn.test/b", {}];

function writer({ mock }) {
  mock.timers.enable({ apis: ["setTimeout"] });
  const [asked, answers] = [[], []];
  const fetch = (url) => new Promise((resolve) => {
    asked.push(url);
    answers.push(() => resolve({ Token: url }));
  });
  const draft = new DraftPreview(fetch, () => {});
  const write = (text, place = "a", settings = SETTINGS) => {
    draft.follow(text, place, settings);
    mock.timers.tick(5000);
  };
  return { draft, asked, answers, write };
}

test("a typed link is fetched once, when a space follows it", (context) => {
  const { asked, write } = writer(context);
  const text = `see ${LINK} and more`;
  for (let end = 1; end <= text.length; end++) write(text.slice(0, end));
  assert.deepEqual(asked, [LINK]);
});

test("links in code, in commands and to the chat are not fetched", (context) => {
  const { asked, write } = writer(context);
  for (const text of ["`@`", "`curl @", "```\n@\n```", "```\n@", "/deploy @", "@#//invite/CODE", "@#//reset/CODE"]) {
    write("");
    write(text.replace("@", LINK));
  }
  write(`\`${LINK}\` and then ${OTHER}`);
  assert.deepEqual(asked, [OTHER]);
});

test("a late answer does not replace the preview of a newer link", async (context) => {
  const { draft, answers, write } = writer(context);
  for (const text of [LINK, "", OTHER]) write(text);
  for (const answer of answers.reverse()) answer();
  for (let turn = 0; turn < 5; turn++) await null;
  assert.equal(draft.fetched.Token, OTHER);
});

test("a removed preview stays away until the next message, also after a visit to another room", (context) => {
  const { draft, asked, write } = writer(context);
  write(`${LINK} ${OTHER}`);
  draft.dismiss();
  write("", "b");
  write(`${LINK} ${OTHER} more`);
  assert.deepEqual(asked, [LINK]);
  for (const text of ["", OTHER]) write(text);
  assert.deepEqual(asked, [LINK, OTHER]);
});

test("new settings, and a link that is pasted over another, are fetched anew", (context) => {
  const { asked, write } = writer(context);
  write(LINK);
  write(OTHER);
  write(OTHER, "a", {});
  assert.deepEqual(asked, [LINK, OTHER, OTHER]);
});

test("a card names both hosts of a redirect, in Punycode", () => {
  assert.equal(hostsOf("https://news.test/a", "www.news.test"), "news.test");
  assert.equal(hostsOf("https://n\u0435ws.test/a", "news.test"), "xn--nws-rdd.test → news.test");
});
