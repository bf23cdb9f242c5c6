// Times ahead, across a change of daylight saving.

import assert from "node:assert/strict";
import { test } from "node:test";

process.env.TZ = "Europe/Berlin";
const { fieldValue, nextMonday, quickTimes } = await import("../../web/text/times.js");
const { parseReminder } = await import("../../web/text/reminder.js");

test("tomorrow morning is at nine, also if the night is short", () => {
  const times = quickTimes(new Date("2027-03-27T18:00:10+01:00")).map(([label, at]) => [label, at.toISOString().slice(5, 16)]);
  assert.deepEqual(times, [["In 1 hour", "03-27T18:01"], ["Tomorrow", "03-28T07:00"], ["Next week", "03-29T07:00"]]);
  assert.equal(fieldValue(new Date("2027-03-28T07:00Z")), "2027-03-28T09:00");
});

test("after midnight the coming morning is offered, and on a Monday the next one", () => {
  const night = new Date("2027-03-29T01:00+02:00");
  assert.deepEqual(quickTimes(night)[1], ["This morning", new Date("2027-03-29T09:00+02:00")]);
  assert.equal(fieldValue(nextMonday(night)), "2027-04-05T09:00");
});

test("a reminder's time is read from its start or its end", () => {
  const saturday = new Date("2027-03-27T18:00+01:00");
  for (const [typed, note, time] of [
    ["me to water plants tomorrow at 9am", "water plants", "03-28T09:00"],
    ["me in 1 minute to call Bob", "call Bob", "03-27T18:01"],
    ["tea in an hour", "tea", "03-27T19:00"],
    ["ME TO PAY IN 2 WEEKS", "PAY", "04-10T09:00"],
    ["me at 12:30am on Monday about the keys", "the keys", "03-29T00:30"],
    ["lunch at 12pm", "lunch", "03-28T12:00"],
    ["leave at 18:30", "leave", "03-27T18:30"],
    ["call at 3", "call", "03-28T15:00"],
    ["shop Saturday", "shop", "04-03T09:00"],
    ["me tomorrow", "", "03-28T09:00"],
    ["me to run today at 9am", "run today at 9am", ""],
    ["standup every Monday at 9", "standup every Monday at 9", ""],
    ["at 3 bugs, look", "at 3 bugs, look", ""],
    ["meet at 25", "meet at 25", ""],
    ["melons", "melons", ""],
  ]) {
    const read = parseReminder(typed, saturday);
    assert.deepEqual([read.note, fieldValue(read.at).slice(5)], [note, time], typed);
  }
});
