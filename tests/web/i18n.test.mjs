import assert from "node:assert/strict";
import test from "node:test";

function withCatalog(language, samples, texts) {
  globalThis.raftchatCatalog = { language, direction: "ltr", samples, texts };
  return import(`../../web/text/i18n.js?${language}`).finally(() => delete globalThis.raftchatCatalog);
}

test("a plural form is chosen by CLDR's category, and a missing text by the rule of English", async () => {
  const { tn } = await withCatalog("ru", [1, 2, 0], { "{count} day": ["{count} день", "{count} дня", "{count} дней"] });
  assert.deepEqual([21, 3, 11, 1001].map((n) => tn("{count} day", "{count} days", n)), ["21 день", "3 дня", "11 дней", "1\u00a0001 день"]);
  assert.equal(tn("{count} hour", "{count} hours", 21), "21 hours");
});

test("a category that the catalog lacks takes its last form", async () => {
  const { tn } = await withCatalog("fr", [0, 2], { day: ["jour", "jours"] });
  assert.deepEqual([0, 1_000_000].map((n) => tn("day", "days", n)), ["jour", "jours"]);
});

test("a context has its own translation, and never that of the plain text", async () => {
  const { t, tc } = await withCatalog("de", [1, 0], { Archive: ["Archivieren"], "noun\x04Archive": ["Archiv"] });
  assert.deepEqual([t("Archive"), tc("noun", "Archive"), tc("other", "Archive"), t("constructor")], ["Archivieren", "Archiv", "Archive", "constructor"]);
});

test("a translation may reorder tags and values, and a value is never read as either", async () => {
  const { tx } = await withCatalog("ja", [0], { "<b>{a}</b> in {c}": ["{c}の<b>{a}</b>"] });
  const parts = tx("<b>{a}</b> in {c}", { a: "{c}$&", b: (content) => ({ bold: content.join("") }), c: "<b>x</b>" });
  assert.deepEqual(parts.filter(Boolean), ["<b>x</b>", "の", { bold: "{c}$&" }]);
});
