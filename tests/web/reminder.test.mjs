// What follows /remind: the time is understood, or guessed, or not offered.

import assert from "node:assert/strict";
import { test } from "node:test";

process.env.TZ = "Europe/Berlin";
const { fieldValue, nextWeek } = await import("../../web/text/times.js");
const { parseReminder, splitRoom } = await import("../../web/text/reminder.js");

// The clocks go forward in the coming night.
const SATURDAY = new Date("2027-03-27T18:00+01:00");
const rows = (table) => table.trim().split(/\s*\n\s*/).map((row) => row.split(/ *\| */));
const offered = (typed, now) => fieldValue(parseReminder(typed, now).at);
const ruleText = (repeat) => ["Every", "Interval", "Start", "Month", "Week", "Days", "Day", "Time"].flatMap((name) => repeat[name]?.toString() ?? []).join(" ");

test("usual English reminders are split into a note and a time", () => {
  for (const [typed, note, time] of rows(`
    me to pay on 1 April at 9am | pay | 2027-04-01T09:00
    me to pay on April 1st, 2028 at 9:15 p.m. | pay | 2028-04-01T21:15
    me to pay at 17:30 on the 3rd of May. | pay | 2027-05-03T17:30
    me on Thursday, 1 Apr at noon to pay | pay | 2027-04-01T12:00
    me to pay Thursday the 1st | pay | 2027-04-01T09:00
    me to pay on the 30th | pay | 2027-03-30T09:00
    renew Jan 15 | renew | 2028-01-15T09:00
    leap on 29 February | leap | 2028-02-29T09:00
    pay 2027-04-01 | pay | 2027-04-01T09:00
    pay on 2027-04-01 14:00 | pay | 2027-04-01T14:00
    pay 2027-04-01T05:30 | pay | 2027-04-01T05:30
    pay on 1.4.2027 at 9.30 | pay | 2027-04-01T09:30
    pay on 13/4 | pay | 2027-04-13T09:00
    pay 4/13/2027 3pm | pay | 2027-04-13T15:00
    me to water plants tomorrow at 9am | water plants | 2027-03-28T09:00
    me to  water plants  tomorrow  at 9 AM! | water plants | 2027-03-28T09:00
    me tomorrow 10am call Bob | call Bob | 2027-03-28T10:00
    me tomorrow: Call Bob | Call Bob | 2027-03-28T09:00
    me to call Bob tomorrow at 3 about the invoice | call Bob about the invoice | 2027-03-28T15:00
    me to call the day after tomorrow | call | 2027-03-29T09:00
    call tomorrow afternoon | call | 2027-03-28T15:00
    call tomorrow at 8 in the evening | call | 2027-03-28T20:00
    call Monday morning at 6 | call | 2027-03-29T06:00
    bins tonight | bins | 2027-03-27T20:00
    bins tonight at 11 | bins | 2027-03-27T23:00
    bins at midnight | bins | 2027-03-28T00:00
    plan next week | plan | 2027-03-29T09:00
    plan next week on Wed at ten o'clock | plan | 2027-03-31T10:00
    plan next Friday | plan | 2027-04-02T09:00
    plan this Saturday at 7pm | plan | 2027-03-27T19:00
    shop Saturday | shop | 2027-04-03T09:00
    me in 1 minute to call Bob | call Bob | 2027-03-27T18:01
    tea in an hour | tea | 2027-03-27T19:00
    tea in half an hour | tea | 2027-03-27T18:30
    tea in an hour and a half | tea | 2027-03-27T19:30
    tea in 1.5 hours | tea | 2027-03-27T19:30
    tea in 2h15m | tea | 2027-03-27T20:15
    tea in two hours and ten minutes | tea | 2027-03-27T20:10
    tea 20 mins from now | tea | 2027-03-27T18:20
    tea in 24 hours | tea | 2027-03-28T19:00
    tea in 3 days at 4pm | tea | 2027-03-30T16:00
    ME TO PAY IN 2 WEEKS | PAY | 2027-04-10T09:00
    pay in a month | pay | 2027-04-27T09:00
    me at 12:30am on Monday about the keys | the keys | 2027-03-29T00:30
    lunch at 12pm | lunch | 2027-03-28T12:00
    leave at 18:30 | leave | 2027-03-27T18:30
    leave at 05:30 | leave | 2027-03-28T05:30
    call at 3 | call | 2027-03-28T15:00
    call at 3:30 | call | 2027-03-28T15:30
    me tomorrow | | 2027-03-28T09:00
    me to send Monday's weekly report tomorrow | send Monday's weekly report | 2027-03-28T09:00
    me to say "see you on Friday at 5" tomorrow | say "see you on Friday at 5" | 2027-03-28T09:00
    me to review PR 4711 in 2 hours | review PR 4711 | 2027-03-27T20:00
    review PR 1234 in 30 minutes | review PR 1234 | 2027-03-27T18:30
    book room 12 tomorrow at 3pm | book room 12 | 2027-03-28T15:00
    do this tomorrow | do this | 2027-03-28T09:00
    log the hours on Friday | log the hours | 2027-04-02T09:00
    prepare the Monday meeting tomorrow at 9 | prepare the Monday meeting | 2027-03-28T09:00
    move my 3pm call in 10 minutes | move my 3pm call | 2027-03-27T18:10
    ask about the 2 week sprint in an hour | ask about the 2 week sprint | 2027-03-27T19:00
    me to turn the heating on at 7pm | turn the heating on | 2027-03-27T19:00
    me to buy sun cream tomorrow | buy sun cream | 2027-03-28T09:00
    me to thank every customer on Monday | thank every customer | 2027-03-29T09:00`)) {
    const read = parseReminder(typed, SATURDAY);
    assert.deepEqual([read.note, fieldValue(read.at), read.isUnclear], [note, time, false], typed);
  }
});

test("usual English repetitions are split into a note and a rule", () => {
  for (const [typed, ...expected] of rows(`
    standup daily at 9am | standup | day 09:00
    each morning at 8 to run | run | day 08:00
    me to lock up at 5:30 every day | lock up | day 17:30
    me on weekdays at 9 to join the standup | join the standup | week monday,tuesday,wednesday,thursday,friday 09:00
    leave every weekday evening | leave | week monday,tuesday,wednesday,thursday,friday 18:00
    standup every Thu, Sun and Monday at 10:15 | standup | week monday,thursday,sunday 10:15
    bins on Tuesdays and Fridays | bins | week tuesday,friday 09:00
    send the daily report weekly on Saturday at noon | send the daily report | week saturday 12:00
    submit my hours every Friday at 16:00 | submit my hours | week friday 16:00
    standup every Mon to Fri at 9 | standup | week monday,tuesday,wednesday,thursday,friday 09:00
    stretch weekly | stretch | week saturday 09:00
    stretch every 2 days | stretch | days 2 09:00
    bins every 14 days | bins | weeks 2 2027-03-27 saturday 09:00
    bins every second Monday | bins | weeks 2 monday 09:00
    bins fortnightly on Tuesday | bins | weeks 2 tuesday 09:00
    bins every other week on Monday and Thursday at 8 | bins | weeks 2 monday,thursday 08:00
    plan on the first Tuesday of every month at 10 | plan | month 1 tuesday 10:00
    plan every second Monday of the month | plan | month 2 monday 09:00
    plan every 3 months on the last Friday | plan | months 3 -1 friday 09:00
    report quarterly | report | months 3 2027-03-27 27 09:00
    renew yearly on 1 April | renew | year 4 1 09:00
    renew every May 3rd at noon | renew | year 5 3 12:00
    pay on the 1st of every month | pay | month 1 09:00
    pay every month on the last day at 4pm | pay | month 31 16:00`)) {
    const { note, at, repeat = {} } = parseReminder(typed, SATURDAY);
    assert.deepEqual([note, ruleText(repeat), at], [...expected, undefined], typed);
  }
});

test("a reminder is for a room only if it begins with that room's whole name or title, or with 'here'", () => {
  const rooms = [["ops", "Operations"], ["ops west", "ops west"]];
  const found = ["#ops to go", "#ops west to go", "#Operations", "here to go", "#opsx", "me #ops", "hereafter"].map((typed) => splitRoom(typed, rooms, "ops").room);
  assert.deepEqual(found, ["ops", "ops west", "ops", "ops", "", "", ""]);
});

const UNCLEAR = {
  "a zone": `call at 9am PST | call tomorrow at 9am Berlin time | tomorrow at 9am utc call | tomorrow at 9am London | call at 9am in Tokyo
    call 2027-04-01T09:00Z | call at 14:00 +02:00 | tomorrow at 9am my time | call, EST, at 9am | at 9am new york time call
    tomorrow at 9am singapore | tomorrow at 9am india standard time call`,
  "a repetition that no rule has": `pills twice daily | pills 3 times daily
    standup every day except Friday | every day at 9 to run until the launch | pills every day at 9 and 21
    pay on the 32nd of every month | bins on alternate Mondays | standup every Monday at 9 UTC
    bins every Friday at midnight | standup every Monday tomorrow | every day to run for 2 weeks | daily standup at 9
    standup Monday and Thursday at 9 | standup Mon-Fri at 9 | stretch daily starting tomorrow
    weekly to stretch on Monday`,
  "an ambiguous date or hour": "wake at 6:30 | pay on 1/4 at 9am | pay 1/4/2027 | pay on 1.4. at 9am | pay 04-01 at 9am | pay on Friday at midnight | pay on 13/4/27",
  "an impossible time": `pay on 31 April at 9am | pay on 29 February 2029 | pay 2027-13-01 | meet at 25 | meet at 13pm | meet at 9:75
    pay on Friday 1 April | meet tomorrow morning at 3pm | meet tomorrow at 2:30am | meet tomorrow on Friday | meet at 9am at 10am`,
  "a time that has passed": "run today at 9am | run yesterday at 9pm | run last Friday | pay on 20 March | pay on 1 April 2026 | run this morning",
  "words that are left over": `pay in April at 9am | pay next month at 9am | pay on the 1st of next month | pay a week from Monday | pay 2 days before 1 April
    pay on the first Monday of May | pay on Monday in 2 weeks | pay by Friday | pay not tomorrow | pay on payday at 9am | pay at Easter at 9am
    meet at half past 9 tomorrow | meet tomorrow at 10 to 5 | meet tomorrow at 9 30 | meet tomorrow 9-10am | meet tomorrow after lunch
    tomorrow to call Bob at 5pm | pay on 1 April next year | pay this weekend at 10 | at 3 bugs, look | meet tomorrow at 0930 | meet Monday week
    pay tomorow at 9am | pay on Firday at 9am | pay end of day tomorrow | meet tomorrow at 9ish | pay on 1 Apirl at 9am
    pay in Q2 at 9am | call at dawn tomorrow`,
  "an unknown time beside a known day": `call at 6p tomorrow | call 6p tomorrow | call at 6ish on Friday | call at 615 tomorrow | call @ 6 tomorrow
    call at 6pn every Monday | call at teatime tomorrow | call at sixish tomorrow | call first thing tomorrow | tomorrow to call at half six`,
  "another language": `zahlen morgen at 9am | zahlen am 1. März at 9am | zahlen am Freitag at 9 | payer le 1er avril at 9am | pagar manana at 9am
    оплатить завтра at 9am | 明日支払う at 9am | 4月1日 at 9am | zahlen tomorrow um 14 Uhr | zahlen nächste Woche at 9am | zahlen in 2 Tagen at 9am`,
};

for (const [kind, table] of Object.entries(UNCLEAR)) {
  test(`the user is asked about ${kind}, and the note keeps every word`, () => {
    for (const typed of rows(table).flat()) {
      const { note, isUnclear } = parseReminder(`me to ${typed}`, SATURDAY);
      assert.deepEqual([note, isUnclear], [typed, true]);
    }
  });
}

test("an unclear time is offered in its best reading", () => {
  for (const [typed, expected] of rows(`
    call at 6p tomorrow | 2027-03-28T18:00
    pay by Friday | 2027-04-02T09:00
    tomorrow to call Bob at 5pm | 2027-03-28T17:00
    buy a birthday cake at 7pm | 2027-03-27T19:00
    check tomorrow if it works | 2027-03-28T09:00
    send weekly report tomorrow | 2027-03-28T09:00
    wake at 6:30 | 2027-03-28T06:30
    pay on Friday at midnight | 2027-04-03T00:00
    pay on 5/4 | 2027-05-04T09:00
    daily standup at 10 | day 10:00
    bins every 2 weeks starting Monday | weeks 2 monday 09:00`)) {
    const { at, repeat, isUnclear } = parseReminder(typed, SATURDAY);
    assert.deepEqual([repeat ? ruleText(repeat) : fieldValue(at), isUnclear], [expected, true], typed);
  }
});

test("nothing is offered that would only look right: in another zone, on an unknown day, or at an impossible time", () => {
  const others = "pay in April at 9am | zahlen am Freitag at 9 | pay on 31 April at 9am | run today at 9am | stretch every 2 hours | pay every 99 days";
  for (const typed of rows(`${UNCLEAR["a zone"]} | ${others}`).flat()) assert.deepEqual(parseReminder(typed, SATURDAY), { note: typed, isUnclear: true }, typed);
});

test("working days, and the day on which next week begins, are those of the time zone's country", (t) => {
  t.after(() => (process.env.TZ = "Europe/Berlin"));
  for (const [zone, days, next] of [
    ["Africa/Cairo", "monday,tuesday,wednesday,thursday,sunday", "2027-03-14"],
    ["Asia/Tehran", "monday,tuesday,wednesday,saturday,sunday", "2027-03-13"],
    ["America/Sao_Paulo", "monday,tuesday,wednesday,thursday,friday", "2027-03-15"],
  ]) {
    process.env.TZ = zone;
    const wednesday = new Date("2027-03-10T12:00Z");
    assert.equal(String(parseReminder("standup every weekday", wednesday).repeat.Days), days);
    assert.deepEqual([offered("plan next week", wednesday), fieldValue(nextWeek(wednesday))], Array(2).fill(`${next}T09:00`));
  }
});

test("a note without a time is not called unclear", () => {
  for (const note of ["melons", "watch the sun", "upgrade to 3.11.2", ""]) assert.deepEqual(parseReminder(note, SATURDAY), { note, isUnclear: false });
});

test("'next Friday' is only a guess while this week still has a Friday", () => {
  const monday = new Date("2027-03-29T10:00+02:00");
  const times = ["next Friday", "Friday", "Friday next week", "next Monday"].map((typed) => offered(typed, monday));
  assert.equal(parseReminder("next Friday", monday).isUnclear, true);
  assert.deepEqual(times, ["2027-04-09T09:00", "2027-04-02T09:00", "2027-04-09T09:00", "2027-04-05T09:00"]);
});

test("days count on the calendar and hours on the clock when daylight saving ends", () => {
  const times = ["tomorrow at 9", "in 1 day", "in 24 hours"].map((typed) => parseReminder(typed, new Date("2027-10-30T09:00+02:00")).at.toISOString());
  assert.deepEqual(times, ["2027-10-31T08:00:00.000Z", "2027-10-31T08:00:00.000Z", "2027-10-31T07:00:00.000Z"]);
});

test("dates count across the end of a year, and a month that lacks the day has no time", () => {
  const times = ["on 2 January", "on the 5th", "in 1 month", "in 2 months"].map((typed) => offered(typed, new Date("2027-12-31T10:00+01:00")));
  assert.deepEqual(times, ["2028-01-02T09:00", "2028-01-05T09:00", "2028-01-31T09:00", ""]);
  assert.equal(offered("on 30 December", new Date("2028-01-02T10:00+01:00")), "");
});

test("/dnd takes a span or an end, and only guesses if words are left over", async () => {
  const { pauseEnd } = await import("../../web/text/pause-end.js");
  for (const [typed, time, sure] of rows(`
    30 | 2027-03-27T18:30 | sure
    for 2 hours | 2027-03-27T20:00 | sure
    1h | 2027-03-27T19:00 | sure
    until 19:30 | 2027-03-27T19:30 | sure
    until 3 | 2027-03-28T15:00 | sure
    tomorrow | 2027-03-28T09:00 | sure
    until Monday or so | 2027-03-29T09:00 | guess
    a while | | guess
    0 | | guess`)) {
    const { at, isSure } = pauseEnd(typed, SATURDAY);
    assert.deepEqual([fieldValue(at), isSure], [time, sure === "sure"], typed);
  }
});

test("/dnd takes a span or an end in the page's language", async () => {
  const [{ pauseEnd }, { loadGrammar }] = [await import("../../web/text/pause-end.js"), await import("../../web/text/time-tables/index.js")];
  for (const [language, ...phrases] of [["de", "für 2 Stunden", "bis 20 Uhr"], ["ja", "2時間", "20時まで"]]) {
    for (const typed of phrases) {
      const { at, isSure } = pauseEnd(typed, SATURDAY, await loadGrammar(language));
      assert.deepEqual([fieldValue(at), isSure], ["2027-03-27T20:00", true], typed);
    }
  }
});

test("/dnd off and /status clear are understood in English and in the page's language", async () => {
  const { isWordFor } = await import("../../web/text/command-words.js");
  const meaning = ([typed, language]) => ["off", "clear"].find((each) => isWordFor(each, typed, language));
  const typed = [[" Off", "de"], ["aus", "de"], ["limpar", "pt-BR"], ["清除", "zh-Hans"], ["aus", "en"], ["clear skies", "en"]];
  assert.deepEqual(typed.map(meaning), ["off", "off", "clear", "clear", undefined, undefined]);
});
