// What keys do to a draft, its hints, the mark of its room, and the chips of a search. In the drafts, ‹ and › are the selection.

import assert from "node:assert/strict";
import { test } from "node:test";

import { asCommand, termOf, unfinishedFilter } from "../../web/frame/chips.js";
import { roomsWithDraft } from "../../web/state/draft-marks.js";
import { People, people } from "../../web/state/people.js";
import { codeAt, withClosedFence } from "../../web/writing/code.js";
import { asCode, continued, linked, toggled } from "../../web/writing/edits.js";
import { emojiEdit } from "../../web/writing/emoji-codes.js";
import { missedMention } from "../../web/writing/mention-hint.js";

people.replace([
  { ID: 1, User: "Ben Okafor" },
  { ID: 2, User: "mlin", DisplayName: "Mei Lin" },
  { ID: 3, User: "mei" },
  { ID: 4, User: "cs", DisplayName: "Carla Souza" },
  { ID: 5, User: "Carla Ruiz" },
  { ID: 6, User: "Gone", Disabled: true },
]);

function after(draft, change, ...more) {
  const value = draft.replace(/[‹›]/g, "");
  const edit = change({ value, selectionStart: draft.indexOf("‹"), selectionEnd: draft.indexOf("›") - 1 }, ...more);
  if (!edit) return null;
  const { start, end, text, select: [from, to] = [text.length, text.length] } = edit;
  const result = value.slice(0, start) + text + value.slice(end);
  return `${result.slice(0, start + from)}‹${result.slice(start + from, start + to)}›${result.slice(start + to)}`;
}

function check(change, examples, ...more) {
  for (const [draft, expected] of examples) assert.equal(after(draft, change, ...more), expected, draft);
}

test("a new line goes on with a list or a quote, and an empty item ends it", () => {
  check(continued, [
    ["- a‹›", "- a\n- ‹›"],
    ["x\n  9) a‹›b", "x\n  9) a\n  10) ‹›b"],
    ["> * [x] a‹›", "> * [x] a\n> * [ ] ‹›"],
    ["- a\n- ‹›", "- a\n‹›"],
    ["- a\n  - ‹›", "- a\n- ‹›"],
    ["> a\n> ‹›", "> a\n‹›"],
    ...["a‹›", "-a‹›", ">= 3‹›", "‹›- a", "- ‹›a", "```\n- a‹›"].map((draft) => [draft, null]),
  ]);
});

test("a shortcut puts a mark around the selection or the word, and takes it away again", () => {
  const examples = [
    ["a‹ b ›c", "a **‹b›** c"],
    ["a **‹b›** c", "a ‹b› c"],
    ["‹**b**›", "‹b›"],
    ["a wo‹›rd", "a **‹word›**"],
    ["a ‹›", "a **‹›**"],
    ["a **‹›**", "a ‹›"],
    ["**typed‹›**", "**typed**‹›"],
    ["‹- a\n\n- $&›", "‹- **a**\n\n- **$&**›"],
  ];
  check(toggled, examples, "**");
  check(asCode, [["‹a›", "`‹a›`"], ["x ‹a\nb›", "x \n```\na\nb\n```\n‹›"]]);
});

test("an address over words makes a link, but not over an address, a link's label or code", () => {
  const plain = ["‹›", "‹https://b.example›", "https://b.example/‹x›", "[‹a›](https://b.example)", "`‹a›`", "‹a\nb›"];
  check(linked, [["see ‹this ›one", "see [this](https://a.example) ‹›one"], ...plain.map((draft) => [draft, null])], "https://a.example\n");
  assert.equal(after("‹a›", linked, "javascript:x()"), null);
});

test("a fence is open until it is closed, and sending closes it", () => {
  const isInFence = (draft) => Boolean(codeAt(draft.replace("‹", ""), draft.indexOf("‹"))?.fence);
  for (const draft of ["```‹", "look: ```py‹", "```\na‹\n```", "````\n```‹", "~~~\na‹", "```\na\n```\n```‹"]) assert.ok(isInFence(draft), draft);
  for (const draft of ["```\na\n```‹", "```a\nb```‹", "```a```‹", "use ``` for code‹", "`a‹", "‹```"]) assert.ok(!isInFence(draft), draft);
  assert.deepEqual(["```\na\n", "```py", "```\na\n```"].map(withClosedFence), ["```\na\n```", "```py", "```\na\n```"]);
});

test("emoji codes are converted, except in code and addresses", () => {
  const converted = (text, start = 0) => emojiEdit(text, start, text.length, (name) => ({ tada: "🎉" })[name]);
  assert.deepEqual(converted("a :tada: `:tada:` :no: :tada: b"), { start: 2, end: 29, text: "🎉 `:tada:` :no: 🎉" });
  assert.deepEqual(converted(":tada: :tada:", 12), { start: 7, end: 13, text: "🎉" });
  for (const text of ["`x :tada:", "```\n:tada:", "https://a.example/:tada:", "a:tada:", ":tada:1"]) assert.equal(converted(text), null);
});

test("a name that would notify nobody gets the people it may mean", () => {
  const missed = (text, ...meant) => {
    const found = missedMention(text, people, new Set(meant));
    return found && [text.slice(found.start, found.end), ...found.users];
  };
  assert.deepEqual(missed("hi @Ben can you"), ["@Ben", "Ben Okafor"]);
  assert.deepEqual(missed("@okafor, @mei"), ["@okafor", "Ben Okafor"]);
  assert.deepEqual(missed("@carla?"), ["@carla", "Carla Ruiz", "cs"]);
  assert.deepEqual(missed("@Carla Souza look"), ["@Carla Souza", "cs"]);
  for (const text of ["@Ben Okafor hi", "@mei", "`@Ben`", "> @Ben", "a@Ben", "@Ben/x", "@Gone", "@here", "@kafor"]) assert.equal(missed(text), null, text);
  assert.equal(missed("@Ben", "@Ben"), null);
});

test("a whole name that would notify a namesake gets the person it means", () => {
  const team = new People();
  team.replace([{ ID: 1, User: "priya", DisplayName: "Priya Nair" }, { ID: 2, User: "ps", DisplayName: "Priya Shah" }]);
  assert.deepEqual(missedMention("hi @Priya Shah look", team, new Set()), { start: 3, end: 14, users: ["ps"], notified: "priya" });
  for (const text of ["@Priya Nair look", "@Priya look", "@ps Shah"]) assert.equal(missedMention(text, team, new Set()), null, text);
});

test("a room has a draft if its owner or a guest left text or files there, or in one of its threads", () => {
  const kept = { "draft.7/a": "x", "draft.7/b//side-5": "x", "draft.8/c": "x", "draft.d": "x", "draft.7/e": " ", "attached.7.f": [{}], "draft.12//side-1": "x" };
  const keys = Object.keys(kept).map((name) => `raft-chat.${name}`);
  globalThis.localStorage = { length: keys.length, key: (n) => keys[n], getItem: (key) => JSON.stringify(kept[key.slice(10)]) };
  assert.deepEqual([...roomsWithDraft(7)].sort(), ["12", "a", "b", "d", "f"]);
  assert.deepEqual([...roomsWithDraft(0)].sort(), ["12", "d"]);
});

const store = { name: "cs", rooms: new Map([["ops", {}], ["dev ops", {}], ["dm-1", { direct: ["cs", "Ben Okafor"], lastID: 1 }]]) };

test("people and rooms in a search are completed, however they are typed", () => {
  const offers = (text) => unfinishedFilter(store, text)?.offers.map(({ chip, rest }) => `${termOf(chip)}|${rest}`) ?? null;
  assert.deepEqual(offers("plan from:Mei Lin budget"), ["from:mlin|plan budget"]);
  assert.deepEqual(offers("from: mei"), ["from:mei|", "from:mlin|"]);
  assert.deepEqual(offers("-From:@ben"), ['-from:"Ben Okafor"|']);
  assert.deepEqual(offers("from:gon"), ["from:Gone|"]);
  assert.deepEqual(offers("in:~ops"), ["in:ops|", 'in:"dev ops"|']);
  assert.deepEqual(offers("from:mei in:ben"), ["in:dm-1|from:mei "]);
  assert.deepEqual(offers("from:nobody"), []);
  for (const text of ["from:mei budget", 'from:"Ben Okafor" ', "from:me ", "mentions:me", "in:. a", '"from: mei"', "login:x"]) assert.equal(offers(text), null, text);
});

test("a command with an option is offered as a phrase", () => {
  assert.deepEqual(["rm -rf", "in:ops git push -f origin", "deploy -staging", '"rm -rf"'].map(asCommand), ['"rm -rf"', 'in:ops "git push -f origin"', "", ""]);
});

test("32 KiB of any one thing is a draft like another", () => {
  for (const piece of ["`", "` ", "```\n", "```a", "\\`", ":a", ":a:", ":", "@Ben ", "@", " ", "> ", "- ", "a", "*", "http://", "\n"]) {
    const value = piece.repeat(32_768 / piece.length);
    const field = { value, selectionStart: value.length, selectionEnd: value.length };
    const edits = [continued(field), toggled({ ...field, selectionStart: 0 }, "_"), emojiEdit(value, 0, value.length, () => "x")];
    for (const edit of [...edits, missedMention(value, people, new Set())]) assert.ok(!edit || edit.end <= value.length);
  }
});
