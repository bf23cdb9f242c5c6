// How a reminder repeats, as the fields of the dialog that asks for its time.

import { listText, t } from "../text/i18n.js";
import { INTERVAL_MAX, NTHS } from "../text/time-phrases.js";
import { DAYS, ownZone, workdays } from "../text/workdays.js";
import { html } from "../ui/render.js";
import { dateName, dayName, isOnWorkdays, LAST_DAY, nthText, repeatText } from "./repeat-text.js";

/** @typedef {import("../protocol.js").Repeat} Repeat */
/** @typedef {import("../dialogs/when.js").Control} Control */
/** @typedef {import("../ui/form.js").Form} Form */

const CHOICES = { "": t("Does not repeat"), day: t("Daily"), weekday: t("Every weekday"), week: t("Weekly"), month: t("Monthly"), year: t("Yearly") };
/** @type {Record<string, string | undefined>} */
const INTERVALS = { day: t("Interval in days"), week: t("Interval in weeks"), month: t("Interval in months") };
const MONTHS = Array.from({ length: 12 }, (_, n) => n + 1);

export class RepeatFields {
  /** The fields' values, by their names. `week` is "0" for a day that is given by its number. */
  #values;
  #days;
  #zone;
  isChanged = false;

  /** @param {Repeat} [repeat] The rule so far. @param {Date} [at] Without one, the fields begin with this day and time. */
  constructor(repeat, at) {
    const first = at ?? new Date();
    const days = repeat?.Days ?? [DAYS[(first.getDay() + 6) % 7]];
    this.#values = {
      repeat: !repeat ? "" : isOnWorkdays(repeat) ? "weekday" : repeat.Every.replace(/s$/, ""),
      interval: String(repeat?.Interval ?? 1),
      start: repeat?.Start ?? "",
      month: String(repeat?.Month ?? first.getMonth() + 1),
      week: String(repeat?.Week ?? 0),
      weekday: days[0],
      day: String(repeat?.Day ?? first.getDate()),
      time: repeat?.Time ?? at?.toTimeString().slice(0, 5) ?? "09:00",
    };
    this.#days = new Set(days);
    this.#zone = repeat?.TimeZone ?? ownZone();
  }

  get #hasInterval() {
    return this.#values.repeat in INTERVALS && Number(this.#values.interval) > 1;
  }

  /** @returns {Repeat | undefined} */
  get rule() {
    const { repeat, interval, start, month, week, weekday, day, time } = this.#values;
    const inMonth = Number(week) ? { Week: Number(week), Days: [weekday] } : { Day: Number(day) };
    const days = {
      day: {},
      weekday: { Every: "week", Days: workdays(this.#zone) },
      week: { Days: DAYS.filter((each) => this.#days.has(each)) },
      month: inMonth,
      year: { Month: Number(month), ...inMonth },
    }[repeat];
    const spaced = this.#hasInterval && { Every: `${repeat}s`, Interval: Number(interval), ...(start && { Start: start }) };
    return days && /** @type {Repeat} */ ({ Every: repeat, ...days, ...spaced, Time: time, TimeZone: this.#zone });
  }

  get errors() {
    const { Days, Day, Month } = this.rule ?? {};
    if (Days?.length === 0) return { repeat: t("Choose at least one day.") };
    return Boolean(Month && Day) && new Date(2000, Number(Month) - 1, Day).getDate() !== Day && { day: t("That month has no such day.") };
  }

  /** @param {Form} form */
  view(form) {
    const values = this.#values;
    const changed = () => {
      this.isChanged = true;
      form.setStatus("");
    };
    const edit = (/** @type {any} */ { target: { name, value } }) => {
      Object.assign(values, { [name]: name === "time" ? value || values.time : value });
      changed();
    };
    /** @param {keyof typeof values} name @param {string} label @param {[string | number, string][]} options */
    const select = (name, label, options) => form.labelled({ name, label, hint: "", codes: null }, (/** @type {Control} */ { id, invalid, noteID }) => html`
      <select id=${id} name=${name} aria-invalid=${invalid} aria-describedby=${noteID} @change=${edit}>
        ${options.map(([value, text]) => html`<option value=${value} ?selected=${String(value) === values[name]}>${text}</option>`)}
      </select>`);
    /** @param {keyof typeof values} name @param {string} label @param {{ type?: string, max?: number, hint?: string }} more */
    const input = (name, label, { type = "number", max, hint = "" }) => form.labelled({ name, label, hint, codes: null }, (/** @type {Control} */ { id, invalid, noteID }) => html`
      <input id=${id} name=${name} type=${type} min=${max ? 1 : null} max=${max ?? null} ?required=${type !== "date"} value=${values[name]}
        aria-invalid=${invalid} aria-describedby=${noteID} @input=${edit} />`);
    const toggle = (/** @type {typeof DAYS[number]} */ day) => () => {
      if (!this.#days.delete(day)) this.#days.add(day);
      changed();
    };
    const [{ repeat }, { rule }, isByWeekday] = [values, this, values.week !== "0"];
    const [interval, isByMonth] = [INTERVALS[repeat], repeat === "month" || repeat === "year"];
    /** @type {[number, string][]} */
    const weeks = [[0, t("by its number")], ...NTHS.map((week) => /** @type {[number, string]} */ ([week, nthText(week, dayName(values.weekday))]))];
    return html`<div class="repeat-fields">
      ${select("repeat", t("Repeat"), Object.entries(CHOICES))}
      ${interval && input("interval", interval, { max: INTERVAL_MAX })}
      ${repeat === "year" && select("month", t("Month"), MONTHS.map((month) => [month, dateName(month)]))}
      ${repeat === "week" && html`<div class="repeat-days" role="group" aria-label=${t("Days of the week")}>${DAYS.map((day) => html`
        <label class="form-check"><input type="checkbox" aria-label=${dayName(day)} .checked=${this.#days.has(day)}
          @change=${toggle(day)} />${dayName(day, "short")}</label>`)}</div>`}
      ${isByMonth && select("week", t("Which day"), weeks)}
      ${isByMonth && isByWeekday && select("weekday", t("Day of the week"), DAYS.map((day) => [day, dayName(day)]))}
      ${isByMonth && !isByWeekday && input("day", t("Day of the month"), { max: LAST_DAY, hint: Number(values.day) > 28 ? t("In a shorter month, the last day is used.") : "" })}
      ${repeat && input("time", t("Time"), { type: "time", hint: t("Time zone: {zone}", { zone: this.#zone.replaceAll("_", " ") }) })}
      ${this.#hasInterval && input("start", t("Counted from"), { type: "date", hint: t("If empty, from the next day that fits.") })}
    </div>
    ${rule && !this.errors && html`<p id="when-rule">${repeat === "weekday" ? listText(workdays(this.#zone).map((day) => dayName(day))) : repeatText(rule)}</p>`}`;
  }
}
