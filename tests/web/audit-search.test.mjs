// The search of the audit log's page.

import assert from "node:assert/strict";
import { test } from "node:test";
import { search, searchedFile } from "../../web/settings/audit-search.js";

const act = (ID, What, Of, Values) => ({ ID, At: "2030-01-01T00:00:00Z", By: "ada", From: "10.0.0.1", What, Of, Values });
const ACTS = [
  act(1, "disable", "Jürgen"),
  act(2, "remove hook", "ops 142", { Receiver: "https://ci.example" }),
  act(3, "set retention", "", { MaxAge: 86_400 }),
  ...Array.from({ length: 1100 }, (_, n) => act(4 + n, "enable", "bob")),
];
const chat = {
  audit: async (limit, { before = Infinity }) => ACTS.filter(({ ID }) => ID < before).slice(-limit),
  auditFile: async () => new Blob(['\ufeffID,What\r\n1,"a ""b""\r\n2,c"\r\n2,remove hook\r\n']),
};

test("the search finds the words that the page shows and those of the CSV, also beyond the first request", async () => {
  for (const [text, ids] of Object.entries({ disabled: [1], "juergen Disabled": [1], webhook: [2], "ci.example": [2], "maximum age": [3], MaxAge: [3], "disabled bob": [] })) {
    assert.deepEqual((await Array.fromAsync(search(chat, text, {}))).flat().map(({ ID }) => ID), ids, text);
  }
});

test("the CSV of a search has its header and the whole rows that were found", async () => {
  const downloaded = async (text) => Buffer.from(await (await searchedFile(chat, text, {})).arrayBuffer()).toString();
  assert.equal(await downloaded("disabled"), '\ufeffID,What\r\n1,"a ""b""\r\n2,c"\r\n');
  assert.equal(await downloaded("webhook"), "\ufeffID,What\r\n2,remove hook\r\n");
});
