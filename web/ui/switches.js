// Draws the switches of text/switches.js. Each saves its setting as soon as it is changed.

import { t } from "../text/i18n.js";
import { Form } from "./form.js";
import { html } from "./render.js";

/** @typedef {import("../text/switches.js").Switch} Switch */
/** @typedef {Record<string, unknown>} Values Settings by their names. A boolean that is missing is false. */

/**
 * @param {Switch} entry @param {Values} values
 * @param {((isOn: boolean) => Promise<boolean>) | null} save Resolves to whether it succeeded. null: the person may not.
 */
export function switchView({ name, label, hint }, values, save) {
  const change = async (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    const isOn = target.checked;
    if (!(await save?.(isOn))) target.checked = !isOn;
  };
  return html`<div class="form-field">
    <label class="form-check"><input id="switch-${name}" type="checkbox" .checked=${Boolean(values[name])} ?disabled=${!save}
      aria-describedby="switch-${name}-hint" @change=${change} />${label}</label>
    <small id="switch-${name}-hint">${hint}</small>
  </div>`;
}

/** The sections of a page whose switches get their values by a request. */
export class SwitchSections {
  #sections;
  #calls;
  #draw;
  /** @type {Values | null} */
  #values = null;
  #turn = 0;

  /** @param {Switch[]} switches @param {{ load(): Promise<Values>, save(options: Record<string, boolean>): Promise<Values> }} calls @param {() => void} draw */
  constructor(switches, calls, draw) {
    this.#sections = switches.map((entry) => ({ entry, form: new Form(`switch-${entry.name}`, draw) }));
    this.#calls = calls;
    this.#draw = draw;
  }

  async enter() {
    if (!this.#sections.length) return;
    await this.#take(this.#calls.load()).catch((problem) => this.#sections.forEach(({ form }) => form.fail(problem)));
  }

  leave() {
    this.#turn += 1;
    this.#values = null;
    for (const { form } of this.#sections) form.reset();
  }

  /** Shows the answer of the latest request. @param {Promise<Values>} answer */
  async #take(answer) {
    const turn = ++this.#turn;
    const values = await answer;
    if (turn !== this.#turn) return;
    this.#values = values;
    this.#draw();
  }

  /** The client's option for `SlowMode` is `slowMode`. @param {Switch} entry @param {boolean} isOn */
  #save({ name }, isOn) {
    return this.#take(this.#calls.save({ [name[0].toLowerCase() + name.slice(1)]: isOn }));
  }

  /** @param {Record<string, unknown>} [whileOn] By a switch's name, what stands below it while it is on. */
  view(whileOn = {}) {
    return this.#sections.map(({ entry, form }) => html`<section>
      <h2>${entry.title}</h2>
      ${this.#values && switchView(entry, this.#values, (isOn) => form.run(() => this.#save(entry, isOn), t("Saved.")))}
      ${Boolean(this.#values?.[entry.name]) && whileOn[entry.name]}
      ${form.status()}
    </section>`);
  }
}
