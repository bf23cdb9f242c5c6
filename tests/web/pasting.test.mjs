// What readers see after a paste has the characters that were copied. The samples have the shapes that the named programs write.

import assert from "node:assert/strict";
import { test } from "node:test";

import { parsed } from "../../web/text/markdown.js";
import { withClosedFence } from "../../web/writing/code.js";
import { edited } from "../../web/writing/edits.js";
import { emojiNames } from "../../web/writing/emoji-codes.js";
import { pasteEdits } from "../../web/writing/pasting.js";
import { DEEP } from "./deep.mjs";

emojiNames.load = async () => {};
emojiNames.known = new Map([["100", "💯"]]);

/** The draft after a paste at its "‸". `offer`: "escape" also takes what the hint offers. */
async function paste(plain, { html = "", language, draft = "‸", offer = "edit" } = {}) {
  const start = draft.indexOf("‸");
  const value = draft.replace("‸", () => plain);
  const edit = (await pasteEdits(value, { start, end: start + plain.length, html, language }))[offer];
  return edit ? edited(value, edit) : value;
}

async function assertPastes(cases) {
  for (const [html, expected] of cases) assert.equal((await paste(html.replace(/<[^>]*>/g, ""), { html })).trimEnd(), expected, html);
}

test("superscripts and subscripts keep their meaning", () => assertPastes([
  ["10<sup>6</sup> rows, H<sub>2</sub>O, 10<sup>&minus;3</sup>, x<sup>n+1</sup>", "10⁶ rows, H₂O, 10⁻³, xⁿ⁺¹"],
  ['10<span style="font-size:0.6em;vertical-align:super;">6</span> CO<span style="vertical-align:sub">2</span>', "10⁶ CO₂"], // Google Docs
  ["<p class=MsoNormal>10<sup><span lang=DE>-</span></sup><sup>3 </sup>m on the 1<sup>st</sup></p>", "10⁻³ m on the 1st"], // Word
  ['<p>5 m<sup><font size="2">2</font></sup></p><p>b</p>', "5 m²\n\nb"], // LibreOffice
  ['c<sup style="vertical-align: baseline; top: -0.5em">2</sup>.<sup class="reference"><a href="https://a.example/#n">[1]</a></sup>', "c².[[1]](https://a.example/#n)"],
  ["<style>span.s1 {vertical-align: super} span.s2 {text-decoration: line-through}</style>2<span class=s1>8</span> <span class=s2>no</span>", "2⁸ ~~no~~"], // Pages
  ["2<sup>1.5</sup> 10<sup>10<sup>100</sup></sup> k<sub>B</sub> Acme<sup>TM</sup>", "2^(1.5) 10^(10¹⁰⁰) k_(B) Acme™"],
  ["<table><tr><td>a<td>m<sup>2</sup><tr><td>1<td>2</table>", "| a | m² |\n| --- | --- |\n| 1 | 2 |"],
  ["<pre>a = 10<sup>6</sup>\nb</pre>", "```\na = 10⁶\nb\n```"],
]));

test("pasted formulas and symbol fonts become Unicode characters or TeX", () => assertPastes([
  ["5 <span style='font-family:Symbol'>m</span>g <font face=Symbol>\uf0b3</font> 2 &mu;g <span style='font-family:Wingdings'>J</span>", "5 μg ≥ 2 μg 🙂"],
  ['So <img class="mwe-math-fallback-image-inline" alt="{\\displaystyle E=mc^{2}}">.', "So `E=mc^{2}`."], // Wikipedia
  ['<span class="sfrac"><span style="display:block">1</span><span class="sr-only">/</span><span style="display:block">2</span></span> cup', "1/2 cup"],
  [`<span class="katex"><span class="katex-mathml"><math><semantics><mrow><msup><mi>x</mi><mn>2</mn></msup><mo>=</mo><mfrac><mrow><mi>a</mi><mo>+</mo>
    <mn>1</mn></mrow><msqrt><mn>2</mn></msqrt></mfrac></mrow><annotation encoding="application/x-tex">x^2</annotation></semantics></math></span>
    <span class="katex-html">x2=2a+1</span></span>`, "x²=((a+1)/(√2))"],
  ['<math alttext="\\vec v"><mover><mi>v</mi><mo>→</mo></mover></math> <math><mtable></mtable></math>', "`\\vec v` [formula]"],
  [`a <!--[if gte msEquation 12]><m:oMath><m:sSup><m:sSupPr><m:ctrlPr/></m:sSupPr><m:e><m:d><m:e><m:r>x+1</m:r></m:e></m:d></m:e><m:sup><m:r>2</m:r></m:sup>
    </m:sSup></m:oMath><![endif]--><![if !msEquation]><img src="file:///clip.png"><![endif]> b`, "a (x+1)² b"], // Word
]));

test("a pasted mail or phone link keeps its address, without repeating it", () => assertPastes([
  ['Write to <a href="mailto:it%40harbour.example?subject=Hi">the help desk</a>.', "Write to the help desk (it@harbour.example)."],
  ['<a href="tel:+49301234">Call us</a> or <a href="tel:+49-30-99">+49 30 99</a>', "Call us (+49301234) or +49 30 99"],
  ['<a href="mailto:a@b.example">A@b.example</a> <a href="mailto:@all">us</a>', "A@b.example us"],
]));

test("struck text stays struck, and hidden text stays out", () => assertPastes([
  ["<s>cancelled</s>", "~~cancelled~~"],
  ["<del>10</del><ins>20</ins> a<s>(b)</s>c", "~~10~~ 20 a ~~(b)~~ c"],
  ['<s><a href="https://a.example/">https://a.example/</a></s>', "~~https://a.example/~~"],
  ['a<span style="display:none !important">1</span><span style="font-size:0">2</span><i style="visibility:hidden">3</i><b class="visually-hidden">4</b>', "a"],
  ['a<span style="position: absolute; clip: rect(0px, 0px, 0px, 0px)">1</span>', "a"],
  ['<div style="font-size:0"><span style="font-size:14px">mail</span></div>', "mail"],
]));

test("a table keeps its caption and its struck rows, but no hidden ones", () => assertPastes([
  [`<table><caption>In €</caption><tr><td>a<td hidden>x<td>b<tr style="display:none"><td>x<td>x<tr style="text-decoration:line-through"><td>1<td>2
    <tr><td>*3*<td><ol start=4><li>c<li>d</ol></table>`, "In €\n\n| a | b |\n| --- | --- |\n| ~~1~~ | ~~2~~ |\n| \\*3\\* | 4. c 5. d |"],
]));

test("a list keeps its numbers", () => assertPastes([
  ["<ol start=0><li>a<li>b<li value=7>c<li>d</ol>", "0. a\n1. b\n7. c\n8. d"],
  ["<ol reversed><li>a<li>b</ol>", "2. a\n1. b"],
  [`<ol style="list-style-type:decimal-leading-zero"><li>a<li style='list-style-type: "2) "'>b</ol>`, "01. a\n2) b"],
  ["<ol type=I start=49><li>a</ol><ol type=a start=27><li>b</ol>", "XLIX. a\naa. b"],
  ["<p style='mso-list:l0 level1'><span style='mso-list:Ignore'>3)</span>a</p><p class=MsoNormal>b</p>", "3) a\nb"],
]));

test("characters that Markdown would swallow are escaped, also in text without formatting", () => assertPastes([
  ["<p>rm *tmp* and _a_</p>", "rm \\*tmp\\* and \\_a\\_"],
  ["<p><b>Sum</b></p><p>- 5</p><p>&gt; 3</p><p>---</p><p>1. März</p>", "**Sum**\n\n\\- 5\n\n\\> 3\n\n\\---\n\n1. März"],
  ["<h1>of issue #</h1><p>b</p>", "#  of issue # #\n\nb"],
]));

test("a line from an editor becomes code if Markdown would change it", async () => {
  const language = "shellscript";
  assert.equal(await paste("echo `date` \\* 2", { language }), "`` echo `date` \\* 2 ``");
  assert.equal(await paste("# note\n", { language }), "`# note`\n");
  assert.equal(await paste("sed s/ :100: //", { html: "<pre>sed s/ :100: //</pre>" }), "`sed s/ :100: //`");
  assert.equal(await paste("user_id", { language }), "user_id");
});

test("text that is pasted into code stays inside it", async () => {
  for (const [draft, plain, expected] of [
    ["run `‸", "*a*", "run `*a*"],
    ["run `‸` now", "a\n", "run `a` now"],
    ["run `‸` now", "echo `date`", "run `` echo `date` `` now"],
    ["run `sudo ‸", "echo `date`", "run `` sudo echo `date` ``"],
    ["run `‸` now", "a\nb", "run \n```\na\nb\n```\n now"],
    ["```‸", "ls\npwd", "```\nls\npwd"],
    ["```md\n‸\n```\nok", "```\na\n```", "````md\n```\na\n```\n````\nok"],
    ["it`s this: ‸", "a\nb", "it`s this: a\nb"],
  ]) {
    assert.equal(await paste(plain, { draft }), expected);
  }
});

test("pasted plain text is read as Markdown, and a hint offers to escape it", async () => {
  assert.equal(await paste("**a**\n- b"), "**a**\n- b");
  assert.equal(await paste("**a**\n- b", { offer: "escape" }), "\\*\\*a\\*\\*\n\\- b");
  assert.equal(await paste("- b", { offer: "escape", draft: "a ‸" }), "a - b");
});

const PIECES = [
  ..."*_~`[]()|\\<>#-+:.&\"@•     aä1中😀",
  ...["**", "__", "~~", "``", "```", "~~~", "- ", "* ", "1. ", "07) ", "> ", "# ", " #", "[x] ", "---", "-|-", "C:\\", "\\*", "\\-", "\t", "word", "of "],
  ...["https://a.example/", "<https://a.example>", "](https://a.example)", "¯\\_(ツ)_/¯", "it`s ", "/a/"],
];
const PROSE_LINES = ["<p>‸</p>", "<div>‸</div>", "<h1>‸</h1>", "<blockquote>‸</blockquote>", "<pre>‸</pre>", "<ul><li>‸</li></ul>", "<table><tr><td>‸<td>a<tr><td>a<td>a</table>"];
const SPANS = ["‸", "‸", "<b>‸</b>", "<i>‸</i>", "<s>‸</s>", "<code>‸</code>"];

/** The characters on the page, without white space and bullets. */
function seen(node) {
  if (typeof node === "string") return node.replace(/[\s•]/g, "");
  const children = node.inline ?? node.blocks ?? node.items ?? node.rows ?? node.cells ?? [node.text ?? ""];
  return (node.label ?? "") + children.map(seen).join("");
}

test("after any paste, readers see the characters that were copied", async () => {
  let [seed, skipped] = [1, 0];
  const below = (n) => Math.floor(((seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32) * n);
  const pick = (choices) => choices[below(choices.length)];
  const some = (most, make) => Array.from({ length: 1 + below(most) }, make);
  const put = (into, text) => into.replace("‸", () => text);
  const count = DEEP ? 1500 : 300;
  for (let n = 0; n < count; n++) {
    // With few pieces, marks often meet their partners.
    const pieces = some(6, () => pick(PIECES));
    const words = () => some(6, () => pick(pieces)).join("");
    const span = () => put(n % 3 ? pick(SPANS) : "‸", words().replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;"));
    const lines = some(4, () => put(n % 3 ? pick(PROSE_LINES) : "<p>‸</p>", some(3, span).join("")));
    const plain = lines.join("\n").replace(/<[^>]*>/g, "").replaceAll("&lt;", "<").replaceAll("&gt;", ">").replaceAll("&amp;", "&");
    const ways = [{ html: lines.join("") }, { language: "go" }, { offer: "escape" }, { draft: "`‸`" }, { draft: "```\n‸\n```" }];
    // Blank text shows nothing, and no fence is long enough for eight backticks.
    const isSkipped = !seen(plain) || /`{8}/.test(plain);
    skipped += isSkipped;
    for (const way of isSkipped ? [] : ways) {
      const sent = withClosedFence(await paste(plain, way));
      assert.equal(seen({ blocks: parsed(sent) }), seen(plain), JSON.stringify({ plain, sent, ...way }));
    }
  }
  assert.ok(skipped < count / 10, `${skipped} of ${count} samples were skipped`);
});
