// How a reminder repeats: in words, and as the fields of the dialog that asks for its time.

import { DAYS, WORKDAYS } from "../text/times.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").Repeat} Repeat */
/** @typedef {import("../dialogs/when.js").Control} Control */

const CHOICES = { "": "Does not repeat", day: "Every day", weekday: "Every weekday", week: "Every week, on chosen days", month: "Every month" };
const LAST_DAY = 31;
const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "short", timeZone: "UTC" });

const ownZone = () => new Intl.DateTimeFormat().resolvedOptions().timeZone;
const dayName = (/** @type {string} */ day) => day[0].toUpperCase() + day.slice(1);
const choiceOf = (/** @type {Repeat} */ { Every, Days }) => (String(Days) === String(WORKDAYS) ? "weekday" : Every);

/** Returns the rule in words, such as "every weekday at 9:00". It names a time zone that is not this browser's. @param {Repeat} repeat */
export function repeatText(repeat) {
  const { Days = [], Day, Time, TimeZone = ownZone() } = repeat;
  const days = {
    day: "day",
    weekday: "weekday",
    week: new Intl.ListFormat("en").format(Days.map(dayName)),
    month: `month on ${Day === LAST_DAY ? "the last day" : `day ${Day}`}`,
  }[choiceOf(repeat)];
  return `every ${days} at ${clock.format(new Date(`2000-01-01T${Time}Z`))}${TimeZone === ownZone() ? "" : ` (${TimeZone.replaceAll("_", " ")})`}`;
}

export class RepeatFields {
  /** @type {keyof typeof CHOICES} */
  #choice;
  #days;
  #day;
  #time;
  #zone;
  isChanged = false;

  /** @param {Repeat} [repeat] The rule so far. @param {Date} [at] Without one, the fields begin with this day and time. */
  constructor(repeat, at) {
    const start = at ?? new Date();
    this.#choice = repeat ? choiceOf(repeat) : "";
    this.#days = new Set(repeat?.Days ?? [DAYS[(start.getDay() + 6) % 7]]);
    this.#day = repeat?.Day ?? start.getDate();
    this.#time = repeat?.Time ?? at?.toTimeString().slice(0, 5) ?? "09:00";
    this.#zone = repeat?.TimeZone ?? ownZone();
  }

  /** @returns {Repeat | undefined} */
  get rule() {
    const [choice, time] = [this.#choice, { Time: this.#time, TimeZone: this.#zone }];
    if (choice === "weekday") return { Every: "week", Days: WORKDAYS, ...time };
    if (choice === "week") return { Every: choice, Days: DAYS.filter((day) => this.#days.has(day)), ...time };
    return choice ? { Every: choice, ...(choice === "month" && { Day: this.#day }), ...time } : undefined;
  }

  get errors() {
    return this.rule?.Days?.length === 0 && { repeat: "Choose at least one day." };
  }

  /** @param {import("../ui/form.js").Form} form */
  view(form) {
    const edit = (/** @type {(value: any) => unknown} */ take) => (/** @type {any} */ { target }) => {
      take(target.value);
      this.isChanged = true;
      form.setStatus("");
    };
    /** @param {string} name @param {string} label @param {string} hint @param {(control: Control) => unknown} control */
    const field = (name, label, hint, control) => form.labelled({ name, label, hint, codes: null }, control);
    return html`
      ${field("repeat", "Repeat", "", ({ id, invalid, noteID }) => html`
        <select id=${id} name="repeat" aria-invalid=${invalid} aria-describedby=${noteID} @change=${edit((value) => (this.#choice = value))}>
          ${Object.entries(CHOICES).map(([value, label]) => html`<option value=${value} ?selected=${value === this.#choice}>${label}</option>`)}
        </select>`)}
      ${this.#choice === "week" && html`<div class="repeat-days" role="group" aria-label="Days">${DAYS.map((day) => html`
        <label class="form-check"><input type="checkbox" aria-label=${dayName(day)} .checked=${this.#days.has(day)}
          @change=${edit(() => this.#days.delete(day) || this.#days.add(day))} />${dayName(day).slice(0, 3)}</label>`)}</div>`}
      ${this.#choice === "month" && field("day", "Day of the month", "A shorter month takes its last day.", ({ id, invalid, noteID }) => html`
        <input id=${id} name="day" type="number" min="1" max=${LAST_DAY} required value=${this.#day} aria-invalid=${invalid}
          aria-describedby=${noteID} @input=${edit((value) => (this.#day = Number(value)))} />`)}
      ${this.#choice && field("time", "Time", `Times are those of ${this.#zone.replaceAll("_", " ")}.`, ({ id, invalid, noteID }) => html`
        <input id=${id} name="time" type="time" required value=${this.#time} aria-invalid=${invalid}
          aria-describedby=${noteID} @input=${edit((value) => (this.#time = value || this.#time))} />`)}`;
  }
}
