// What happens to a text between the field and the room: wide signs, questions, addresses, and drafts of two tabs.

import assert from "node:assert/strict";
import { test } from "node:test";

import { people } from "../../web/state/people.js";
import { merged } from "../../web/state/stored-draft.js";
import { addressesIn } from "../../web/text/addresses.js";
import { mayPost, needsCheck, withNarrowMentions } from "../../web/writing/before-sending.js";
import { asLink, prefixed } from "../../web/writing/edits.js";

people.replace(["田中", ..."abcdefghijkl"].map((User, ID) => ({ ID, User })));

test("a wide @ becomes a mention only where it names somebody", () => {
  assert.equal(withNarrowMentions("＠田中さん、会議＠本社 `＠a` ＠here @a ＠a"), "@田中さん、会議＠本社 `＠a` @here @a @a");
});

test("the page asks before an unknown command, and before many are notified", async () => {
  const questions = async (text, Count, { isInRoom = true, state = "live" } = {}) => {
    const asked = [];
    const app = { ask: async (question) => !asked.push(question), chat: { roomPeople: async () => ({ Count }) }, store: { state, rooms: new Map() } };
    assert.equal(await mayPost(app, "ops", text, isInRoom), !asked.length);
    assert.ok(needsCheck(text) || !asked.length);
    return asked.join();
  };
  assert.equal(await questions("/dm @a the offer"), "Send “/dm” as a message?");
  assert.equal(await questions("@channel lunch", 11), "Notify 10 people?");
  assert.equal(await questions("@here", 2, { state: "closed" }), "Notify everybody in this room?");
  for (const [text, count] of [["/etc/hosts is wrong", 11], ["@all", 10], ["`@all` @a", 11]]) assert.equal(await questions(text, count), "");
  assert.equal(await questions("@all", 11, { isInRoom: false }), "");
});

test("addresses without a scheme are links", () => {
  const hrefs = (text) => addressesIn(text).map(({ href }) => href);
  assert.deepEqual(hrefs("(www.a.example/x_(y)), or a.b+c@mail.example."), ["https://www.a.example/x_(y)", "mailto:a.b+c@mail.example"]);
  assert.deepEqual(hrefs("git@a.example:team/x.git logo@2x.png pkg@1.2.3 /var/www.a.example awww.so.cute www.x"), []);
});

test("a tab changes only its own lines of a draft", () => {
  assert.equal(merged("theirs", "", "mine"), "theirs\nmine");
  assert.equal(merged("one\nmine\ntwo", "mine", ""), "one\ntwo");
  assert.equal(merged("banana\na", "a", "b"), "banana\nb");
  assert.equal(merged("", "mine", "mine"), "mine");
  assert.equal(merged("mine, continued there", "mine", "mine"), "mine, continued there");
});

test("the buttons for links, lists and quotes keep the text", () => {
  const edited = (edit, value, selectionStart, selectionEnd, ...more) => {
    const { start, end, text, select: [from, to] } = edit({ value, selectionStart, selectionEnd }, ...more);
    return `${value.slice(0, start)}${text.slice(0, from)}«${text.slice(from, to)}»${text.slice(to)}${value.slice(end)}`;
  };
  assert.equal(edited(asLink, "see here", 4, 8), "see [here](«https://»)");
  assert.equal(edited(asLink, "https://a.example", 0, 17), "[«»](https://a.example)");
  assert.equal(edited(prefixed, "a\nbb\n- c\nd", 3, 9, "- "), "a\n«- bb\n- c»\nd");
  assert.equal(edited(prefixed, "> a\nb", 3, 3, "> "), "a«»\nb");
  assert.equal(edited(prefixed, "\nb", 0, 0, "> "), "> «»\nb");
});
