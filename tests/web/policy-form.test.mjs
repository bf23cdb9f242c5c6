// The form for retention limits saves what was confirmed, and nothing else.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Problem } from "../../web/raftchat.js";
import { CLUSTER_LIMITS, fromField, toField } from "../../web/text/policy.js";
import { PolicyForm } from "../../web/ui/policy-form.js";
import { answered } from "./page.mjs";

const NOTHING = { Messages: 0, Bytes: 0, Rooms: [], Truncated: false };
const [AGE, COUNT, SIZE, , , EMPTY_AGE] = CLUSTER_LIMITS;

function shown(stored = {}) {
  const api = { policy: answered(), tryPolicy: answered(), setPolicy: answered(), tryRemoval: answered(), removePolicy: answered() };
  const [ask, saved] = [answered(), answered()];
  const policy = new PolicyForm({
    limits: [AGE, COUNT],
    api: Object.fromEntries(Object.entries(api).map(([name, { call }]) => [name, call])),
    subject: () => "ops",
    ask: ask.call,
    draw() {},
    saved: saved.call,
  });
  policy.show(stored);
  return { api, ask, saved, policy, form: policy.form };
}

test("a stored value is shown in its largest exact unit, and sent back unchanged", () => {
  const read = (limit) => (value) => `${toField(limit, value).text} ${toField(limit, value).unit}`;
  assert.deepEqual([2592000, 90, 1.5, 0].map(read(AGE)), ["30 days", "90 seconds", "1500 milliseconds", "0 days"]);
  assert.deepEqual([10 * 2 ** 30, 1e10, 1001].map(read(SIZE)), ["10 GiB", "10 GB", "1001 bytes"]);
  const back = (limit, value) => {
    const field = toField(limit, value);
    assert.ok(field.units.includes(field.unit));
    return fromField(limit, field).value;
  };
  for (const base of [2, 3, 10, 60]) {
    for (let n = 1; n < 2 ** 51; n *= base) {
      assert.deepEqual([back(AGE, n / 1000), back(SIZE, n), back(COUNT, n)], [`${n}ms`, n, n]);
    }
  }
  assert.deepEqual([back(SIZE, 2 ** 53 - 1), back(EMPTY_AGE, 0), back(EMPTY_AGE, null)], [2 ** 53 - 1, "0ms", null]);
});

test("a number that could be misread is refused", () => {
  const hours = (text) => fromField(AGE, { text, unit: "hours" });
  for (const text of [" 1.5 ", "1,5", "１.５", "١٫٥"]) assert.equal(hours(text).value, "5400000ms");
  for (const text of ["1,000", "1.000", "30d", "-1", "0", "1e3", "9".repeat(400)]) assert.ok(hours(text).error, text);
  assert.match(fromField(COUNT, { text: "1.5", unit: "" }).error, /whole number/);
});

test("what is saved is what was previewed and confirmed, whatever the fields hold by then", async () => {
  const { api, ask, saved, policy, form } = shown();
  policy.edit("MaxAge", { text: "30" });
  policy.save();
  assert.deepEqual(api.tryPolicy.calls, [[{ MaxAge: "2592000000ms" }]]);
  policy.edit("MaxAge", { text: "1" });
  await api.tryPolicy.answer(NOTHING);
  policy.edit("MaxMessages", { text: "1" });
  await ask.answer(true);
  assert.deepEqual([api.setPolicy.calls, form.busy], [api.tryPolicy.calls, true]);
  await api.setPolicy.answer({ MaxAge: 2592000 });
  assert.deepEqual([saved.calls.length, form.text, form.busy, policy.fields.MaxAge.text], [1, "Saved.", false, "30"]);
});

test("an owner's limit above the default is refused at its field, by the error's cause", async () => {
  const { api, policy, form } = shown();
  policy.edit("MaxAge", { text: "30" });
  policy.save();
  await api.tryPolicy.fail(new Problem("reworded", { status: 403, code: "admin_only", values: { cause: "longer_than_cluster" } }));
  assert.match(form.errors.MaxAge, /longer than the default/);
});

test("the form sends only the limits that were edited, and null for one that was emptied", () => {
  const { api, policy } = shown();
  policy.show({ MaxAge: 315_360_000, MaxMessages: 5 });
  policy.edit("MaxMessages", { text: "" });
  policy.dryRun();
  assert.deepEqual(api.tryPolicy.calls, [[{ MaxMessages: null }]]);
});

test("one request at a time", async () => {
  const { api, ask, policy, form } = shown();
  const tryAll = () => Promise.all([policy.save(), policy.dryRun(), policy.useDefault()]);
  policy.dryRun();
  await tryAll();
  assert.deepEqual([api.tryPolicy.calls.length, ask.calls.length], [1, 0]);
  await api.tryPolicy.fail(new Problem("not now", { status: 503 }));
  assert.deepEqual([form.text, form.busy], ["not now", false]);

  policy.useDefault();
  await api.tryRemoval.answer({ ...NOTHING, Messages: 3, Pinned: 1 });
  assert.match(ask.calls[0][1].explain, /3 messages .* would be deleted now\. That includes 1 pinned message\.$/);
  await ask.answer(true);
  await api.removePolicy.answer(null);
  await tryAll();
  assert.deepEqual([api.tryPolicy.calls.length, api.removePolicy.calls.length], [1, 1]);
  await api.policy.answer({});
  assert.deepEqual([form.text, form.busy], ["The default now applies.", false]);
});

test("a confirmation that comes after a reload changes nothing, and the form says so", async () => {
  for (const action of ["save", "useDefault"]) {
    const { api, ask, policy, form } = shown();
    policy[action]();
    await api[action === "save" ? "tryPolicy" : "tryRemoval"].answer(NOTHING);
    policy.show({ MaxAge: 60 });
    await ask.answer(true);
    assert.deepEqual([api.setPolicy.calls, api.removePolicy.calls], [[], []]);
    assert.match(form.text, /^Nothing was changed/);
  }
});

test("a preview that comes after a reload is dropped, and holds nothing up", async () => {
  const { api, ask, policy, form } = shown();
  policy.save();
  policy.show({});
  await api.tryPolicy.answer(NOTHING);
  assert.deepEqual([ask.calls, form.text, policy.preview], [[], "", null]);
  policy.save();
  assert.equal(api.tryPolicy.calls.length, 2);
});

test("nothing is saved before the stored limits have loaded, nor after that failed", async () => {
  const { api, policy } = shown(null);
  policy.load();
  await policy.save();
  await api.policy.fail(new Problem("not now", { status: 503 }));
  await policy.save();
  policy.load();
  await api.policy.answer({ MaxMessages: 7 });
  assert.deepEqual([api.tryPolicy.calls, policy.loaded, policy.fields.MaxMessages.text], [[], true, "7"]);
});
