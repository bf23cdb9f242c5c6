// Pasted rich text becomes Markdown. The samples are shortened, and have the shapes that the named programs write.

import assert from "node:assert/strict";
import { test } from "node:test";

import { parseHTML } from "../../web/writing/html.js";
import { pastedMarkdown } from "../../web/writing/pasted.js";

const markdown = (html, plain = "plain", language) => pastedMarkdown({ html, plain, language })?.text ?? null;
const lines = (...all) => all.join("\n");

test("Google Docs: marks are styles, and a nested list stands beside its item", () => {
  const span = (text, style = "") => `<span style="font-family:Arial,sans-serif;font-weight:400;white-space:pre-wrap;${style}">${text}</span>`;
  const p = (inner) => `<p dir="ltr" style="margin-top:0pt;margin-bottom:0pt;">${inner}</p>`;
  const li = (level, text, more = "") => `<li aria-level="${level}" style="white-space:pre;" ${more}>${p(span(text))}</li>`;
  const mono = (text) => p(span(text, "font-family:'Roboto Mono',monospace;"));
  const html = `<meta charset="utf-8"><b style="font-weight:normal;" id="docs-internal-guid-1"><h2>${span("Plan")}</h2>
    ${p(`${span("Read ")}${span("all ", "font-weight:700;")}<a href="https://a.example/?x=1&amp;y=2">${span("of it", "font-style:italic;")}</a>`)}
    <br /><ol>${li(1, "one")}<ul>${li(2, "inner")}</ul>${li(1, "two")}</ol><ul>${li(1, "done", 'role="checkbox" aria-checked="true"')}</ul>
    ${mono("if x:")}${mono("  y")}</b>`;
  const expected = ["## Plan", "", "Read **all** [_of it_](https://a.example/?x=1&y=2)", "", "1. one", "  - inner", "2. two", "- [x] done"];
  assert.equal(markdown(html), lines(...expected, "```", "if x:", "  y", "```"));
});

test("Word: lists are paragraphs with their own bullets", () => {
  const item = (level, sign, text) => `<p class=MsoListParagraphCxSpMiddle style='text-indent:-18.0pt;mso-list:l0 level${level} lfo1'><![if !supportLists]><span
    style='font-family:"Courier New"'><span style='mso-list:Ignore'>${sign}<span style='font:7.0pt "Times New Roman"'>&nbsp;&nbsp;
    </span></span></span><![endif]><span lang=EN-US>${text}<o:p></o:p></span></p>\r\n\r\n`;
  const html = `<html xmlns:o="urn:schemas-microsoft-com:office:office"><head><!--[if gte mso 9]><xml><w:View>Normal</w:View></xml><![endif]-->
    <style><!-- p.MsoNormal {margin:0cm;} --></style></head><body><!--StartFragment--><p class=MsoNormal>Gr&uuml;&#223;e, a\r\n<b
    style='mso-bidi-font-weight:normal'>bold</b> word<o:p></o:p></p><p class=MsoNormal><o:p>&nbsp;</o:p></p>
    ${item(1, "1.", "One")}${item(2, "o", "Inner")}${item(1, "2.", "Two")}<!--EndFragment--></body></html>`;
  assert.equal(markdown(html), lines("Grüße, a **bold** word", "", "1. One", "  - Inner", "2. Two"));
});

test("Slack: paragraphs are empty spans, emoji are pictures, and levels are attributes", () => {
  const html = `<div class="p-rich_text_section">Ship <code data-stringify-type="code">a*b</code> <img data-stringify-emoji=":tada:" alt="party"
    src="https://a.example/e.png"><span class="c-mrkdwn__br" data-stringify-type="paragraph-break" style="display: block;"></span>next<br>line</div>
    <ul data-indent="0"><li data-stringify-indent="0">a</li></ul><ul data-indent="1"><li data-stringify-indent="1"><s>b</s></li></ul>
    <pre class="c-mrkdwn__pre"><div class="p-rich_text_block--no-overflow">x<br><br>  y</div></pre><blockquote>said<br>so</blockquote>`;
  const expected = ["Ship `a*b` :tada:", "", "next", "line", "- a", "  - ~~b~~", "```", "x", "", "  y", "```", "", "> said", "> so"];
  assert.equal(markdown(html), lines(...expected));
});

test("GitHub: tasks, shortened addresses and the language of code", () => {
  const html = `<h3>Steps<a class="anchor" href="https://a.example/#steps"><svg><path d="M0"></path></svg></a></h3>
    <ul class="contains-task-list"><li class="task-list-item"><input type="checkbox" disabled> see <a href="https://a.example/1">#1</a></li>
    <li><p><a href="https://a.example/long/path">https://a.example/lo…</a></p></li></ul>
    <div class="highlight highlight-source-python"><pre><span class="pl-k">if</span> a &lt; b:\n    go()\n</pre></div>`;
  const expected = ["### Steps", "", "- [ ] see [#1](https://a.example/1)", "- https://a.example/long/path"];
  assert.equal(markdown(html), lines(...expected, "```python", "if a < b:", "    go()", "```"));
});

test("VS Code: lines of code get a fence and keep their tabs, but one line and prose stay plain", () => {
  const editor = (...rows) =>
    `<div style="font-family: Consolas, 'Courier New', monospace;white-space: pre;">${rows.map((row) => `<div><span style="font-weight: bold;">${row}</span> x</div>`).join("")}</div>`;
  assert.equal(markdown(editor("a", "b"), "a x\n\tb x\n", "go"), "```go\na x\n\tb x\n```");
  assert.equal(markdown(editor("a", "b"), "```\nb"), "````\n```\nb\n````");
  assert.equal(markdown(editor("a")), null);
  assert.equal(markdown(editor("# a", "b"), "# a\nb", "markdown"), null);
});

test("spreadsheets: cells become a table, but one cell, row or column stays plain", () => {
  const sheet = (rows) => `<google-sheets-html-origin><style><!--td {border: 1px}--></style><table><col width=70>${rows}</table>`;
  const rows = `<tr><td style="font-weight:bold">Name<td colspan=2>Cost<tr><td rowspan=2>a|b<td>1<br>2<td><a href="https://a.example/">x</a><tr><td>3<td>`;
  assert.equal(markdown(sheet(rows)), lines("| Name | Cost |  |", "| --- | --- | --- |", "| a\\|b | 1 2 | [x](https://a.example/) |", "|  | 3 |  |"));
  for (const few of ["<tr><td>a", "<tr><td>a<td>b", "<tr><td>a<tr><td>b"]) assert.equal(markdown(sheet(few)), null);
});

test("text without formatting, and a few words in one style, stay plain", () => {
  for (const html of ["<p>a *b*</p><p>c</p>", "<h1>Title</h1>", "<b>bold</b>", "<ul><li>item</li></ul>", "<code>x</code>", ""]) {
    assert.equal(markdown(html), null, html);
  }
});

test("the text stays what it was", () => {
  assert.equal(markdown("<b>a</b> *b* [c](https://a.example/_x_)"), "**a** \\*b\\* \\[c\\](https://a.example/_x_)");
  assert.equal(markdown("<b>a</b> 2 * 3 snake_case $&"), "**a** 2 * 3 snake_case $&");
  assert.equal(markdown("un<i>real</i> <b>news</b>"), "unreal **news**");
  assert.equal(markdown('<a href="https://a.example/a_(b">x]y</a> <code>`</code>'), "x]y https://a.example/a_(b `` ` ``");
  assert.equal(markdown("<b>a</b> b", " a b "), " **a** b ");
});

test("scripts, hidden text, pictures and other kinds of address are left out", () => {
  const html = `<b>a</b><script>"<b>x</b>"</script><img src=x onerror="x()" alt="x"><i style="display: none">x</i><iframe>x</iframe>
    <a href="javascript:x()">b</a> <a href="https://a.example/) [x](y">c</a> &lt;img&gt; &#0;&#xd800;`;
  assert.equal(markdown(html), "**a** b [c](<https://a.example/)%20[x](y>) <img> \ufffd\ufffd");
});

test("the worst input ends, and makes no more than a message can hold", () => {
  const pieces = ["<", "<a ", '<a b="', "<!--", "<b>", "</b>", "<ul><li>a", "<table><tr><td>", "<blockquote>a", "&#", "<i>*</i>_", "<script>", "<pre>`\n"];
  const growing = [["a<br>", `<a href="https://${"a".repeat(1990)}">`], ["<tr><td colspan=99 rowspan=99>a", "<table><tr><td>a<td>b"]];
  for (const [piece, start = ""] of [...pieces.map((each) => [each]), ...growing]) {
    assert.ok((markdown(start + piece.repeat(32_768 / piece.length)) ?? "").length <= 32_768);
  }
  let depth = 0;
  for (let node = parseHTML("<b>".repeat(9999)); node; node = node.children[0]) depth += 1;
  assert.equal(depth, 101);
});

test("clauses keep the labels by which a text refers to them", () => {
  const item = (label, level, text, tag = "p") =>
    `<${tag} style='mso-list:l0 level${level} lfo1'><span style='mso-list:Ignore'>${label}<span>&nbsp;</span></span>${text}</${tag}>`;
  const word = item("4", 1, "Terms", "h1") + item("4.1", 1, "Pay") + item("(a)", 2, "samples") + item("iv.", 2, "repairs") + item("o", 2, "rest");
  assert.equal(markdown(word), lines("# 4. Terms", "", "4.1 Pay", "  (a) samples", "  iv. repairs", "  - rest"));
  const lists = '<ol type="A"><li>one</li><li>two</li></ol><ol start="14"><li style="list-style-type:lower-roman">three</li></ol>';
  assert.equal(markdown(lists), lines("A. one", "B. two", "xiv. three"));
});
