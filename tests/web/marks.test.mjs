// Slack's marks, /me and /shrug.

import assert from "node:assert/strict";
import { test } from "node:test";

import { asAction, withShrug } from "../../web/marks/commands.js";
import { fromMarkdown, toMarkdown } from "../../web/marks/slack.js";
import { parsed, plainText } from "../../web/text/markdown.js";
import { toggling } from "../../web/writing/dialect.js";
import { edited } from "../../web/writing/edits.js";
import { pasteEdits } from "../../web/writing/pasting.js";

test("Slack's marks become Markdown's, and come back for an edit", () => {
  for (const typed of [
    "*a* _b_ ~c d~", "~*both*~ *_all_*", "*Note:* (*x*)", "- *a*\n> ~b~\n# *c*", "*see https://example.org/a*", "*`code`*", "*😀*",
    "*[a](https://example.org)*", "| *a* | b |\n|-|-|\n| c | ~d~ |", "*a*\n```\nb\n```\n*c*", "*@ada*",
    "これは*重要*です", "*注意*してください", "まず*「保存」*を押し、*API*を呼ぶ", "这是*重要*的", "*중요*합니다", "นี่ *สำคัญ*มาก",
  ]) {
    const markdown = typed.replace(/[*~]/g, "$&$&");
    assert.equal(toMarkdown(typed), markdown);
    assert.equal(fromMarkdown(markdown), typed);
  }
});

test("code, links, paths, arithmetic and Markdown's own marks are not converted", () => {
  for (const typed of [
    "`*a*` ``~b~``", "```\n*a*\n```", "> ```\n> *a*\n> ```", "- ~~~\n  ~a~\n  ~~~", "```*a*```", "https://example.org/?a=*b*&c=~d~&e",
    "[*a*](https://example.org/-~b~-)", "<https://example.org/-*a*>", "~/a and ~/b", "~5 to ~10", "2*3*4", "a * b * c", "*.js, *.py", "* a\n* b",
    "*a\nb*", "\\*a\\* \\~b\\~", "**a** ~~b~~ ***c***", "HEAD~1 HEAD~", "*_*", "| *a | b* |\n|-|-|",
    "10時~12時と午後~夕方", "3個*4箱*5", "注*1と注*2", "対象は*.txtと*.mdです",
    "縦*横*高さ", "高さ*幅*奥行きです", "长*宽*高", "가로*세로*높이", "张*三和李*四", "(縦+1)*横*高さ", "必須は*で、任意も*です",
  ]) assert.equal(toMarkdown(typed), typed);
});

test("an edit keeps the meaning of Markdown that Slack's marks would read differently", () => {
  assert.equal(fromMarkdown("*italic* ~plain~ **bold** un**believ**able"), "_italic_ \\~plain\\~ *bold* un**believ**able");
  assert.equal(fromMarkdown("*_twice_*"), null);
});

test("a text of the largest size is converted whole", () => {
  assert.equal(toMarkdown("*a* ".repeat(8000)), "**a** ".repeat(8000));
});

test("the button for bold uses Slack's mark wherever that works", () => {
  for (const [before, after] of [["[a]", "*a*"], ["*[a]*", "a"], ["**[a]**", "a"], ["un[believ]able", "un**believ**able"], ["*a[]*", "*a*"], ["*[]*", ""]]) {
    const field = { value: before.replace(/[[\]]/g, ""), selectionStart: before.indexOf("["), selectionEnd: before.indexOf("]") - 1 };
    assert.equal(edited(field.value, toggling("bold")(field, { bold: "*" })), after);
  }
});

test("pasted rich text keeps its look with Slack's marks", async () => {
  const { edit } = await pasteEdits("a ~b~", { start: 0, end: 5, html: "<b>a</b> ~b~" }, fromMarkdown);
  assert.equal(edit.text, "*a* \\~b\\~");
});

test("/me puts prose in italics, and leaves code alone", () => {
  assert.equal(asAction("waves\nat **all**"), "_waves_\n_at **all**_");
  assert.equal(asAction("runs\n```\na\n```"), "_runs_\n```\na\n```");
  assert.equal(plainText(asAction("likes name_")), "likes name_");
  assert.equal(asAction(""), "");
});

test("/shrug keeps its backslash and underscores after any text", () => {
  for (const text of ["", "well", "_open", "*a* `b`", "https://example.org", "C:\\", "- a", withShrug("")]) {
    assert.ok(plainText(withShrug(text)).endsWith(String.raw`¯\_(ツ)_/¯`), text);
  }
  assert.deepEqual(parsed(withShrug("```\na\n```")).map(({ kind }) => kind), ["code", "text"]);
});
