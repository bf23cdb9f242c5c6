// Tabs share the storage, but each reads from a cache that may be behind.

import assert from "node:assert/strict";
import { test } from "node:test";

import { StoredDraft } from "../../web/state/stored-draft.js";
import { writeDraft } from "../../web/state/drafts.js";
import { fakeStorage } from "./fakes.mjs";

test("a tab does not write back a draft that it has only read, which another may just have removed", (t) => {
  fakeStorage();
  const draft = new StoredDraft(7, "general");
  writeDraft(7, "general", "of another tab");
  const setItem = t.mock.method(localStorage, "setItem");
  draft.save({ text: "", reply: null, edit: null, options: [] });
  assert.equal(setItem.mock.callCount(), 0);
});
