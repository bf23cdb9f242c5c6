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
  write("");
  return { draft, asked, answers, write };
}

test("a typed link is fetched once, when a space follows it", (context) => {
  const { asked, write } = writer(context);
  const text = `see ${LINK} and more`;
  for (let end = 1; end <= text.length; end++) write(text.slice(0, end));
  assert.deepEqual(asked, [LINK]);
});

for (const [before, after] of [["see ", " and more"], ["", "\nmore"], ["see ", "more"], ["[this](", ") and more"]]) {
  test(`a link that is typed before ${JSON.stringify(after)} is fetched only when it is complete`, (context) => {
    const { asked, write } = writer(context);
    for (let end = 0; end <= LINK.length; end++) write(before + LINK.slice(0, end) + after);
    assert.deepEqual(asked, []);
    write(after.startsWith(")") ? `${before}${LINK}${after}.` : `${before}${LINK} ${after}`);
    assert.deepEqual(asked, [LINK]);
  });
}

test("a link is not fetched while it is corrected, or while a keyboard completes its words", (context) => {
  const { asked, write } = writer(context);
  for (const link of [LINK, "https://new.test/a", "https://ne.test/a", "https://", "https://newspapers"]) write(`see ${link} now`);
  assert.deepEqual(asked, [LINK]);
});

test("a draft that is opened again fetches its link only if that was complete", (context) => {
  const { asked, write } = writer(context);
  write(LINK);
  write("see https://news.te now", "b");
  write("see https://news.te now", "b", {});
  write(LINK);
  assert.deepEqual(asked, [LINK, LINK]);
});

test("nothing is fetched while previews are off", (context) => {
  const { asked, write } = writer(context);
  for (const text of ["", LINK]) write(text, "a", null);
  assert.deepEqual(asked, []);
});

test("a card is replaced by a note before its token expires", async (context) => {
  const { draft, answers, write } = writer(context);
  write(LINK);
  await answers[0]();
  assert.equal(draft.fetched.Token, LINK);
  context.mock.timers.tick(23.5 * 3600_000);
  assert.deepEqual([draft.fetched, draft.failure.message], [null, "The preview has expired."]);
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

test("a post names its link until the card is there, and then the card's token", (context) => {
  const { draft, write } = writer(context);
  for (let end = 1; end <= LINK.length; end++) write(LINK.slice(0, end));
  assert.equal(draft.forPost, LINK, "Enter completes a typed link");
  draft.fetched = { Token: "sealed" };
  assert.equal(draft.forPost, "sealed");
});

test("a post asks for no card that was removed, is off, or is known not to exist", (context) => {
  const { draft, write } = writer(context);
  write(LINK);
  draft.failure = { code: "unreachable" };
  assert.equal(draft.forPost, LINK, "the outbox may post it when the network is back");
  draft.failure = { code: "no_link_preview" };
  assert.equal(draft.forPost, undefined);
  draft.dismiss();
  assert.equal(draft.forPost, undefined);
  write(`${LINK} more`);
  assert.equal(draft.forPost, undefined);
  write(OTHER, "b", null);
  assert.equal(draft.forPost, undefined);
  write(`\`${OTHER}\``, "c");
  assert.equal(draft.forPost, undefined);
});
