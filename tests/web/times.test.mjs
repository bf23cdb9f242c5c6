// Times ahead, across a change of daylight saving.

import assert from "node:assert/strict";
import { test } from "node:test";

process.env.TZ = "Europe/Berlin";
const { fieldValue, nextWeek, quickTimes } = await import("../../web/text/times.js");

test("tomorrow morning is at nine, also if the night is short", () => {
  const times = quickTimes(new Date("2027-03-27T18:00:10+01:00")).map(([label, at]) => [label, at.toISOString().slice(5, 16)]);
  assert.deepEqual(times, [["In 1 hour", "03-27T18:01"], ["Tomorrow", "03-28T07:00"], ["Next week", "03-29T07:00"]]);
  assert.equal(fieldValue(new Date("2027-03-28T07:00Z")), "2027-03-28T09:00");
});

test("after midnight the coming morning is offered, and on a Monday the next one", () => {
  const night = new Date("2027-03-29T01:00+02:00");
  assert.deepEqual(quickTimes(night)[1], ["This morning", new Date("2027-03-29T09:00+02:00")]);
  assert.equal(fieldValue(nextWeek(night)), "2027-04-05T09:00");
});

test("a repetition is described in words", async () => {
  const { repeatText } = await import("../../web/later/repeat-text.js");
  for (const [rule, text] of [
    [{ Every: "days", Interval: 3 }, "Every 3 days"],
    [{ Every: "weeks", Interval: 2, Days: ["monday", "friday"] }, "Every 2 weeks (Monday and Friday)"],
    [{ Every: "month", Week: -1, Days: ["friday"] }, "Every month (last Friday)"],
    [{ Every: "months", Interval: 3, Day: 5 }, "Every 3 months (day 5)"],
    [{ Every: "year", Month: 2, Day: 29 }, "Every year (February 29)"],
    [{ Every: "week", Days: ["monday", "tuesday", "wednesday", "thursday", "sunday"], TimeZone: "Asia/Riyadh" }, "Every weekday"],
  ]) assert.equal(repeatText({ ...rule, Time: "09:00" }).split(" at ")[0], text);
});
