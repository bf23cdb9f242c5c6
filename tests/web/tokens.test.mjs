// API tokens in the page: made as it was written, shown once, and to nobody who comes later.

import assert from "node:assert/strict";
import { test } from "node:test";

import { NewToken } from "../../web/dialogs/token.js";
import { Problem } from "../../web/raftchat.js";
import { Store } from "../../web/state/store.js";
import { FakeDialog } from "./dialog.mjs";
import { answered, settled } from "./page.mjs";

const MADE = { Token: "rct_x", ID: 9, Kind: "api", ExpiresAt: "2026-05-01T12:00:00.000Z" };

function shown() {
  const store = new Store();
  store.setAccount({ ID: 1, User: "Ada" });
  const make = answered();
  const listed = answered();
  const failed = answered();
  const app = { store, chat: { createToken: make.call } };
  const tokens = new NewToken(app, { created: listed.call, failed: failed.call }, FakeDialog);
  const submit = async (rooms = "ops\n\n a, b \n") => {
    tokens.request.show();
    tokens.request.submit({ label: " the bot ", rooms, expires: "30d" });
    await settled();
  };
  return { store, make, listed, failed, submit, tokens, dialog: tokens.result };
}

test("a token is made for the rooms that are named, shown once, and listed", async () => {
  const { make, listed, submit, tokens, dialog } = shown();
  await submit();
  await submit();
  assert.deepEqual(make.calls, [[{ label: "the bot", rooms: ["ops", "a, b"], expiresIn: "30d" }]]);
  await make.answer(MADE);
  assert.deepEqual([tokens.token, dialog.open, listed.calls.length], [MADE, true, 1]);
  dialog.close();
  assert.deepEqual([tokens.token, dialog.open], [null, false]);
  await submit(" \n");
  assert.deepEqual(make.calls[1][0].rooms, null);
});

test("what went wrong is said beside the form, which stays as it is", async () => {
  const { make, failed, submit, tokens, dialog } = shown();
  await submit();
  await make.fail(new Problem("The room name contains '/'.", { status: 422, code: "room_slash" }));
  assert.equal(tokens.request.form.text, "The room name contains '/'.");
  assert.equal(dialog.open, false);
  await submit();
  assert.equal(make.calls.length, 2);
  // Once the dialog is closed, the page has to show the failure.
  tokens.request.dialog.close();
  await make.fail(new Problem("not now", { status: 503 }));
  assert.equal(failed.calls.length, 1);
});

test("whoever sits here next sees no token, be it shown already or not yet", async () => {
  const { store, make, submit, tokens, dialog } = shown();
  await submit();
  await make.answer(MADE);
  store.setAccount(null);
  assert.deepEqual([tokens.token, dialog.open], [null, false]);
  store.setAccount({ ID: 1, User: "Ada" });
  await submit();
  store.setAccount({ ID: 2, User: "Bob" });
  await make.answer(MADE);
  assert.deepEqual([tokens.token, dialog.open], [null, false]);
});
