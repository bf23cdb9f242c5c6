// How a reminder repeats: in words, and as the fields of the dialog that asks for its time.

import { isolated, listText, locale, t } from "../text/i18n.js";
import { DAYS, WORKDAYS } from "../text/times.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").Repeat} Repeat */
/** @typedef {import("../dialogs/when.js").Control} Control */

const CHOICES = { "": t("Does not repeat"), day: t("Every day"), weekday: t("Every weekday"), week: t("Every week, on chosen days"), month: t("Every month") };
const LAST_DAY = 31;
const clock = new Intl.DateTimeFormat(locale, { timeStyle: "short", timeZone: "UTC" });

const ownZone = () => new Intl.DateTimeFormat().resolvedOptions().timeZone;
/** 2001 began on a Monday. @param {typeof DAYS[number]} day @param {"long" | "short"} weekday */
const dayName = (day, weekday = "long") => new Date(2001, 0, 1 + DAYS.indexOf(day)).toLocaleDateString(locale, { weekday });
const choiceOf = (/** @type {Repeat} */ { Every, Days }) => (String(Days) === String(WORKDAYS) ? "weekday" : Every);

/** Returns the rule in words, such as "Every weekday at 9:00". It names a time zone that is not this browser's. @param {Repeat} repeat */
export function repeatText(repeat) {
  const { Days = [], Day = LAST_DAY, Time, TimeZone = ownZone() } = repeat;
  const time = clock.format(new Date(`2000-01-01T${Time}Z`));
  const rule = {
    day: t("Every day at {time}", { time }),
    weekday: t("Every weekday at {time}", { time }),
    // Translators: {days} is one or more weekdays in their dictionary form. If that does not fit, write "Weekly ({days}) at {time}".
    week: t("Every {days} at {time}", { days: listText(Days.map((day) => dayName(day))), time }),
    month: Day === LAST_DAY ? t("Every month on the last day at {time}", { time }) : t("Every month on day {number} at {time}", { number: Day, time }),
  }[choiceOf(repeat)];
  return TimeZone === ownZone() ? rule : `${rule} (${isolated(TimeZone.replaceAll("_", " "))})`;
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
    return this.rule?.Days?.length === 0 && { repeat: t("Choose at least one day.") };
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
      ${field("repeat", t("Repeat"), "", ({ id, invalid, noteID }) => html`
        <select id=${id} name="repeat" aria-invalid=${invalid} aria-describedby=${noteID} @change=${edit((value) => (this.#choice = value))}>
          ${Object.entries(CHOICES).map(([value, label]) => html`<option value=${value} ?selected=${value === this.#choice}>${label}</option>`)}
        </select>`)}
      ${this.#choice === "week" && html`<div class="repeat-days" role="group" aria-label=${t("Days of the week")}>${DAYS.map((day) => html`
        <label class="form-check"><input type="checkbox" aria-label=${dayName(day)} .checked=${this.#days.has(day)}
          @change=${edit(() => this.#days.delete(day) || this.#days.add(day))} />${dayName(day, "short")}</label>`)}</div>`}
      ${this.#choice === "month" && field("day", t("Day of the month"), t("In a shorter month, the last day is used."), ({ id, invalid, noteID }) => html`
        <input id=${id} name="day" type="number" min="1" max=${LAST_DAY} required value=${this.#day} aria-invalid=${invalid}
          aria-describedby=${noteID} @input=${edit((value) => (this.#day = Number(value)))} />`)}
      ${this.#choice && field("time", t("Time"), t("Time zone: {zone}", { zone: this.#zone.replaceAll("_", " ") }), ({ id, invalid, noteID }) => html`
        <input id=${id} name="time" type="time" required value=${this.#time} aria-invalid=${invalid}
          aria-describedby=${noteID} @input=${edit((value) => (this.#time = value || this.#time))} />`)}`;
  }
}
