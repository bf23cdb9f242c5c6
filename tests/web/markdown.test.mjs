// The Markdown parser: examples, seeded properties and hostile texts.

import assert from "node:assert/strict";
import { test } from "node:test";

import { inline } from "../../web/text/markdown-inline.js";
import { blocks, isLong, NODES_MAX, plainText } from "../../web/text/markdown.js";
import { DEEP } from "./deep.mjs";

test("what is known becomes a tree, what is not stays as it is", () => {
  assert.deepEqual(inline("a **b _c_ d** `x*y*` ~~no~~ _e_ snake_case_name 2*3*4"), [
    "a ",
    { kind: "strong", inline: ["b ", { kind: "emphasis", inline: ["c"] }, " d"] },
    " ",
    { kind: "code", text: "x*y*" },
    " ",
    { kind: "struck", inline: ["no"] },
    " ",
    { kind: "emphasis", inline: ["e"] },
    " snake_case_name 2*3*4",
  ]);
  assert.deepEqual(inline("see https://example.org/a_b_c?x=1, or http://x.org/."), [
    "see ",
    { kind: "link", href: "https://example.org/a_b_c?x=1", inline: ["https://example.org/a_b_c?x=1"] },
    ", or ",
    { kind: "link", href: "http://x.org/", inline: ["http://x.org/"] },
    ".",
  ]);
  assert.deepEqual(inline("[here](https://example.org/)"), [
    { kind: "link", href: "https://example.org/", inline: ["here"] },
  ]);
  assert.deepEqual(blocks("a\n```js\nx < y\n**z**\n```\n> q\n> r\nb"), [
    { kind: "text", inline: ["a"] },
    { kind: "code", language: "js", text: "x < y\n**z**" },
    { kind: "quote", blocks: [{ kind: "text", inline: ["q\nr"] }] },
    { kind: "text", inline: ["b"] },
  ]);
  assert.deepEqual(blocks("```\nnever closed"), [{ kind: "text", inline: ["```\nnever closed"] }]);
});

test("a parenthesis that an address opens is part of it, one around it is not", () => {
  const raft = "https://en.wikipedia.org/wiki/Raft_(algorithm)";
  const link = (href, label = href) => ({ kind: "link", href, inline: [label] });
  assert.deepEqual(inline(`${raft}, (${raft}), (see ${raft}.)`), [
    link(raft),
    ", (",
    link(raft),
    "), (see ",
    link(raft),
    ".)",
  ]);
  assert.deepEqual(inline(`([Raft](${raft}))`), ["(", link(raft, "Raft"), ")"]);
  assert.deepEqual(inline(`[Raft](${raft}#a_(b)c) [x](https://x.org/)`), [
    link(`${raft}#a_(b)c`, "Raft"),
    " ",
    link("https://x.org/", "x"),
  ]);
  assert.deepEqual(inline("(http://x.org/a)b) http://x.org/(a"), [
    "(",
    link("http://x.org/a)b"),
    ") ",
    link("http://x.org/(a"),
  ]);
  assert.deepEqual(inline("http://). https://* http://x.org/._'a'_"), [
    "http://). https://* ",
    link("http://x.org/"),
    ".",
    { kind: "emphasis", inline: ["'a'"] },
  ]);
});

test("between angle brackets, a URL keeps its apostrophes, parentheses and last character", () => {
  for (const href of ["https://x.org/Moore's_law", "https://x.org/a)b((c))", "https://x.org/Inc."]) {
    assert.deepEqual(inline(`<${href}>s`), [{ kind: "link", href, inline: [href] }, "s"]);
    assert.deepEqual(inline(`[a](<${href}>)s`), [{ kind: "link", href, inline: ["a"] }, "s"]);
  }
});

test("no other scheme is ever a link", () => {
  for (const text of [
    "javascript:x",
    "[a](javascript:x)",
    "[a](<javascript:x>)",
    "[a](data:text/html,x)",
    "ftp://x.org/",
    "[a](//x.org)",
    "vbscript:x",
  ]) {
    assert.ok(!JSON.stringify(blocks(text)).includes('"link"'), text);
  }
});

// A tree in short: kind(children).
function sketch(node) {
  if (typeof node === "string") return node;
  const name = [node.kind, node.level, node.number, node.checked, node.align].join("");
  const inner = node.text ?? childrenOf(node).map(sketch).join("");
  return name === "text" ? inner : `${name}(${inner})`;
}
const childrenOf = (node) => node.inline ?? node.blocks ?? node.items ?? node.rows ?? node.cells ?? [];
const shown = (text) => blocks(text).map(sketch).join(" ");
const nodesOf = (tree) =>
  tree.flatMap((node) => (typeof node === "string" ? [] : [node, ...nodesOf(childrenOf(node))]));
const depthOf = (tree) => tree.reduce((most, node) => Math.max(most, 1 + depthOf(childrenOf(node))), 0);

test("marks, code, lists, quotes, headings and tables", () => {
  for (const [typed, expected] of [
    ["***x*** **a *b*** *a **b** c*", "emphasis(strong(x)) strong(a emphasis(b)) emphasis(a strong(b) c)"],
    ["~~**a `*`**~~ __b c__ **un**even", "struck(strong(a code(*))) strong(b c) strong(un)even"],
    ["**Note:**this 这是**「重点」**吗 **a**/**b**", "strong(Note:)this 这是strong(「重点」)吗 strong(a)/strong(b)"],
    ["**C:\\temp** _a_b_ **src/**", "strong(C:\\temp) emphasis(a_b) strong(src/)"],
    ["``a`b`` `` ` `` ```c``` `\\`", "code(a`b) code(`) code(c) code(\\)"],
    ["\\*a\\* \\`b\\` \\\\*c*\n\\- d\n1\\. e\n\\# f", "*a* `b` \\emphasis(c)\n- d\n1. e\n# f"],
    ['[**a** [1] http://b.c](http://d.e "f") <http://g.h>', "link(strong(a) [1] http://b.c) link(http://g.h)"],
    ["```ls -l```\n```one\ntwo```\n```js\nx```", "code(ls -l) code(one\ntwo) code(x)"],
    ["look: ```\n- a\n``` \n````md\n```\n````\n~~~\nb\n~~~", "look: code(- a) code(```) code(b)"],
    ["to do\n- a\n  - b\n\t* c\n- d\n  e\nf", "to do list((alist((blist((c)))))(d\ne)) f"],
    ["1. a\n  - b\n\n1. c\n   ```\n    d\n   ```", "list(1(alist((b)))1(ccode( d)))"],
    ["**a\nb** **c\n\nd**\n1. e\n2.\n3. f", "strong(a\nb) **c\n\nd** list(1(e)2()3(f))"],
    ["2) yes\n5) no\n• [ ] a\n• [x] b", "list(2(yes)5(no)) list(false(a)true(b))"],
    ["> a\n> > b\n>\n> - c\nd", "quote(aquote(b)list((c))) d"],
    ["# C#\r\n\r\n### *b* ###\r\nc\r\n---\r\n* * *", "heading1(C#) heading3(emphasis(b)) c rule() rule()"],
    ["|a|b|\n|:-:|-:|\n|`\\|`|\n1|2|3\nc", "tablecenter,end(((a)(b)())((code(|))()())((1)(2)(3))) c"],
  ]) {
    assert.equal(shown(typed), expected);
  }
  assert.equal(plainText("# a\n1. **b**\n- [x] c\n\nd|e\n-|-"), "a\n1. b\n☑ c\nd, e");
});

test("a list's numbers are shown as they were written", () => {
  const lists = ["1. März\n1. April\n1. Mai", "3. a\n7. b", "1) a\n2) b", "01. a\n007. b", "0. a", "3. 4. 2027", "1989. What a year"];
  for (const text of lists) assert.equal(plainText(text), text);
});

test("text without its marks still tells what is struck, and where an item begins", () => {
  assert.equal(plainText("at ~~10~~ **11**\n- 5\n- 6"), "at ~~10~~ 11\n• 5\n• 6");
});

test("marks beside what only looks like one still count", () => {
  for (const [typed, expected] of [
    ["un**believ**able a**b c** **d e**f", "unstrong(believ)able astrong(b c) strong(d e)f"],
    ["...*sigh* _etc._. *a*/*b* and/_or_ _see /srv/a_", "...emphasis(sigh) emphasis(etc.). emphasis(a)/emphasis(b) and/emphasis(or) emphasis(see /srv/a)"],
    ['__Note__ __NOW__ "*a*" **/remind** `a`s b', 'strong(Note) strong(NOW) "emphasis(a)" strong(/remind) code(a)s b'],
    ["/to/https://a.example/ ¯\\\\_(ツ)_/¯", "/to/link(https://a.example/) ¯\\_(ツ)_/¯"],
  ]) {
    assert.equal(shown(typed), expected);
  }
});

test("an escaped @ is shown without its backslash, except in a path", () => {
  assert.equal(plainText(String.raw`\@all \\@all a\@b.c`), String.raw`@all \@all a@b.c`);
  for (const path of [String.raw`C:\x\@all`, String.raw`node_modules\@types\node`]) assert.equal(plainText(path), path);
});

test("what only looks like Markdown stays as typed", () => {
  const lines = String.raw`snake_case_name and _private and __init__.py
    2 * 3 * 4, 2*3*4, x**2 + y**2
    #ops
    C:\Users\_me_\*.txt D:\Program Files (x86)\_x_\~y \\server\share\_a_ ..\_build %TEMP%\*.* C:\*
    ¯\_(ツ)_/¯ ¯\_(ツ)_/¯ -_- -_- ^_^ ^_^
    src/*.js lib/*.js **/*.py a/**/b *.c, *.h /* c */
    count(*), sum(*) f(*a, **b) g(*a, **b)
    ^\d+\.\d+\-\w$ a\|b
    ~5 min or ~/x~
    >_<
    >= 3
    + 1
    -5 degrees
    2024. What a year
    * * * * * backup
    ********
    (a+b)*(c+d)*(e+f) a[i]*b[j]*(c) [a-z]*-[0-9]*
    2**n + 3**n, a**b+c**d
    f**k this s**t
    __FILE__ __NEXT_DATA__ __toString__ obj._private_
    /srv/_build_ ~/_a_/b a/_b_/c s3://b/_tmp_ www.a.example/_x_
    s/.*foo.*/x/ /*a*/ **/dist/** -*- coding: utf-8 -*-
    Origin: "*", Methods: "*", '_' or '_'
    (^_^) (-_-) (>_<) ;_; ;_; >_> <_< ._. ._. (*_*)
    # of users: 5
    a | b &amp; <b>`;
  for (const text of [...lines.split(/\n */), "it`s fine, that`s ok", "- old\n+ new", "a\n\n    b", "*a\nb*", ">", "-", " "]) {
    assert.deepEqual(blocks(text), [{ kind: "text", inline: [text] }]);
  }
});

const PIECES = [
  ..."*_~`[]()|\\<>#-+:@ \t\n\n\n😀",
  ...["**", "***", "~~", "```", "\n```\n", "\n- ", "\n  - ", "\n1. ", "\n> ", "\n# ", "[x] ", "|\n|-|\n|", "C:\\"],
  ...[" http://a.b ", "](http://a.b)", "](javascript:a)"],
];

function seeded(seed) {
  const below = (n) => Math.floor(((seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32) * n);
  return { below, pick: (choices) => choices[below(choices.length)] };
}

test("any text keeps its words in order, links to the web only, and reads the same with CRLF", () => {
  const { below, pick } = seeded(1);
  const greek = (text) => text.replace(/[^α-ω]/g, "");
  for (let n = 0; n < (DEEP ? 1500 : 400); n++) {
    const text = Array.from({ length: below(40) }, () => pick(below(3) ? PIECES : "αβγδε")).join("");
    const [tree, why] = [blocks(text), JSON.stringify(text)];
    assert.equal(greek(plainText(text)), greek(text), why);
    assert.deepEqual(blocks(text.replaceAll("\n", "\r\n")), tree, why);
    for (const link of nodesOf(tree).filter((node) => node.href)) {
      assert.match(link.href, /^https?:\/\//, why);
      assert.ok(!nodesOf(link.inline).some((node) => node.href), why);
    }
  }
});

test("a tree that is written as Markdown is read back", () => {
  const { below, pick } = seeded(2);
  const marks = { strong: "**", emphasis: "*", struck: "~~" };
  // Each returns the Markdown and its sketch.
  const span = (depth) => {
    if (!depth)
      return pick([
        ["a_b", "a_b"],
        ["`*`", "code(*)"],
        ["\\*", "*"],
      ]);
    const [kind, [typed, expected]] = [pick(Object.keys(marks)), span(depth - 1)];
    return [`${marks[kind]}a ${typed} b${marks[kind]}`, `${kind}(a ${expected} b)`];
  };
  const block = (depth) => {
    if (!depth) return pick([span(below(4)), ["```\n - a\n```", "code( - a)"], ["## a", "heading2(a)"]]);
    const [one, two] = [block(depth - 1), block(below(depth))];
    if (below(2)) return [one[0].replace(/^/gm, "> "), `quote(${one[1]})`];
    const indent = pick(["  ", "\t"]);
    const item = ([typed]) => `- a\n${typed.replace(/^/gm, indent)}`;
    return [item(one) + pick(["\n", "\n\n"]) + item(two), `list((a${one[1]})(a${two[1]}))`];
  };
  for (let n = 0; n < 500; n++) {
    const [typed, expected] = block(below(6));
    assert.equal(shown(typed).replaceAll("\n", ""), expected, typed);
  }
});

test("hostile texts of 32 KiB take little processor time and make a bounded tree", () => {
  const hostile = [
    ...new Set(PIECES),
    ...["**a ", "[a](", "```\n", "> ", "http://", "http://.", "* a", "[](https://", "_a", "*a ", "*a* ", "_a b* "],
    ...["http://x(", "http://x)", "http://(a)", "[a](http://b(", "[a](http://b(c)", "[a](http://b[a](http://c)"],
    ...["[a](http://(b)(", "```a\n", "\\``", "- ", "1. ", "- a\n", "+ a\n- a\n", "-|-\n", "\\a", "<http://a", "[[]"],
    ...["a**b ", " /", " /_", "/a", "a/_a", "www.", "**/", '"*', "__A_"],
  ];
  const texts = hostile.flatMap((piece) => [
    piece.repeat(32768 / piece.length),
    `${piece}${" ".repeat(32000)}x`,
    `${piece}${".".repeat(32000)}`,
  ]);
  texts.push(
    `${"a|".repeat(4000)}\n${"-|".repeat(4000)}${"\n|".repeat(8000)}`,
    "*a ".repeat(5000) + "a* ".repeat(5000),
  );
  for (const text of texts) {
    const why = JSON.stringify(text.slice(0, 40));
    const start = process.cpuUsage();
    const tree = blocks(text);
    isLong(text);
    assert.ok(process.cpuUsage(start).user < 500_000, why);
    assert.ok(nodesOf(tree).length <= NODES_MAX && depthOf(tree) < 60, why);
  }
});
