import assert from "node:assert/strict";
import { test } from "node:test";

import { balanced, directionOf } from "../../web/text/direction.js";
import { excerpt } from "../../web/text/excerpt.js";
import { isolated } from "../../web/text/i18n.js";

test("a text has the direction of most of its words, without code, links and mentions", () => {
  const rightToLeft = ["API لا يعمل", "Kubernetes معطل", "`git push origin main` فشل", "@ada @ben #ops https://example.org/a/b שלום", "```\na b c\n```\nجرب"];
  for (const text of rightToLeft) assert.equal(directionOf(text), "rtl", text);
  for (const text of ["", "1 + 2", "مَرْحَبًا means hello", "@سارة @علي thanks", "`اسم عربي` fails", "你好是 مرحبا"]) assert.equal(directionOf(text), "ltr", text);
});

test("a name cannot end its isolate early, leave one open, or override what follows", () => {
  assert.equal(isolated("علي\u2069\u202e"), "\u2068علي\u2069");
  assert.equal(isolated("\u2067علي"), "\u2068\u2067علي\u2069\u2069");
  assert.equal(isolated("\u2069\u202eada\u2067"), "ada\u2067\u2069");
  assert.equal(balanced(isolated(isolated("علي"))), "\u2068\u2068علي\u2069\u2069");
});

test("an excerpt keeps the direction of its message and of its code, also when it is cut", () => {
  assert.equal(excerpt({ Message: "API معطل `--force now`" }, 17), "\u200fAPI معطل \u2066--force\u2069…");
  assert.equal(excerpt({ Message: "مرحبا means hello" }, 99), "\u200eمرحبا means hello");
  assert.equal(excerpt({ Message: "run `ls`" }, 99), "run ls");
});
