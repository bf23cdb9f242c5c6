// Draws one control of a layout. Labels and values are only ever text.

import { titleOf } from "../frame/rooms.js";
import { people, shownName } from "../state/people.js";
import { t, tx } from "../text/i18n.js";
import { byName } from "../text/names.js";
import { icon } from "../ui/icons.js";
import { showMenu } from "../ui/menu.js";
import { html, memo } from "../ui/render.js";

/** @typedef {import("../protocol.js").LayoutControl} Control */
/** @typedef {import("../protocol.js").LayoutOption} Option */
/**
 * @typedef {object} Use A control in its place.
 * @property {Control} control
 * @property {import("../state/store.js").Store} store
 * @property {string} id
 * @property {string} label For screen readers.
 * @property {string[]} values
 * @property {boolean} isOff
 * @property {boolean} isWrong
 * @property {number} tabIndex
 * @property {(values: string[]) => void} type Notes values that are not final.
 * @property {(values: string[], url?: string) => void} choose
 */

const INPUTS = { line: "text", email: "email", url: "url", integer: "number", decimal: "number", date: "date", time: "time" };
const INPUT_MAX = 10_000; // characters
const listed = (/** @type {string} */ value) => (value ? [value] : []);
const valueOf = (/** @type {Event} */ { target }) => /** @type {HTMLInputElement} */ (target).value;

const KEY_TO_CHANGE_MS = 300;
/** @type {KeyboardEvent | null} The last key, if it can change a field without opening its list. */
let lastKey = null;
/** @type {WeakSet<object>} The fields whose choice is not finished. */
const unfinished = new WeakSet();

/** Each key changes a closed list or a date. Such a choice is finished by Enter, or by leaving the field. @param {Use} use */
function picking({ values, type, choose }) {
  const finish = (/** @type {Event} */ { target }) => unfinished.delete(Object(target)) && choose(values);
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    lastKey = event.altKey || [" ", "Enter"].includes(event.key) ? null : event;
    if (event.key === "Enter" && unfinished.has(Object(event.target))) {
      event.preventDefault();
      finish(event);
    }
  };
  const change = (/** @type {Event} */ { target, timeStamp }, /** @type {string[]} */ picked) => {
    const isByKey = lastKey?.target === target && timeStamp - lastKey.timeStamp < KEY_TO_CHANGE_MS;
    unfinished[isByKey ? "add" : "delete"](Object(target));
    (isByKey ? type : choose)(picked);
  };
  return { finish, onKey, change };
}

/** @param {Use} use */
function button({ control: { Label, Style, URL, Value = "" }, isOff, tabIndex, choose }) {
  const className = Style === "primary" ? "yes" : Style === "danger" ? "danger" : null;
  return html`<button class=${className} type="button" dir="auto" title=${URL || null} tabindex=${tabIndex}
    ?disabled=${isOff && !URL} @click=${() => choose([Value], URL)}>${Label || "…"}${URL && icon("link")}</button>`;
}

/** @param {Use} use */
const buttons = ({ control: { Options = [] }, values, isOff, tabIndex, choose }) => Options.map(({ Label, Value }) =>
  html`<button type="button" dir="auto" tabindex=${tabIndex} aria-pressed=${values.includes(Value)} ?disabled=${isOff}
    @click=${() => choose([Value])}>${Label}</button>`);

/** @param {Use} use */
function menu({ control: { Options = [] }, isOff, tabIndex, choose }) {
  const items = Options.map(({ Label, Value, URL }) => ({ label: Label, run: () => choose([Value], URL) }));
  return html`<button type="button" aria-haspopup="menu" aria-label=${t("More options")} tabindex=${tabIndex} ?disabled=${isOff}
    @click=${(/** @type {Event} */ event) => showMenu(event.currentTarget, items)}>${icon("more")}</button>`;
}

/** @param {Use} use @returns {Option[]} */
function optionsOf({ control: { Type, Options = [] }, store, values }) {
  if (Type === "select") return Options;
  const names = Type === "people" ? people.find("").map(({ User }) => User) : [...store.rooms.keys()];
  const labelOf = (/** @type {string} */ name) =>
    Type === "people" ? shownName(name) : `${store.rooms.get(name)?.direct ? "" : "#"}${titleOf(store, name)}`;
  return [...new Set([...names, ...values])].map((Value) => ({ Value, Label: labelOf(Value) })).sort((a, b) => byName(a.Label, b.Label));
}

/** For several values, the list adds one, and each has a button that removes it. @param {Use} use */
function select(use) {
  const { control, id, label, values, isOff, isWrong, tabIndex, choose } = use;
  const [options, { Multiple, Most }, { finish, onKey, change }] = [optionsOf(use), control, picking(use)];
  const offered = Multiple ? options.filter(({ Value }) => !values.includes(Value)) : options;
  const option = (/** @type {Option} */ each) =>
    html`<option value=${offered.indexOf(each)} .selected=${values.includes(each.Value)}>${each.Label}</option>`;
  const group = (/** @type {string | undefined} */ name) => {
    const inside = offered.filter(({ Group }) => Group === name).map(option);
    return name ? html`<optgroup label=${name}>${inside}</optgroup>` : inside;
  };
  const pick = (/** @type {Event} */ event) => {
    const picked = valueOf(event) === "" ? [] : [offered[Number(valueOf(event))].Value];
    /** @type {HTMLSelectElement} */ (event.target).selectedIndex = Multiple ? 0 : offered.findIndex(({ Value }) => Value === values[0]) + 1;
    change(event, Multiple ? [...values, ...picked] : picked);
  };
  const chip = (/** @type {string} */ value) => {
    const text = options.find(({ Value }) => Value === value)?.Label ?? value;
    return html`<button class="chosen" type="button" aria-label=${t("Remove {name}", { name: text })} tabindex=${tabIndex} ?disabled=${isOff}
      @click=${() => choose(values.filter((each) => each !== value))}><bdi>${text}</bdi>${icon("close")}</button>`;
  };
  return html`${Multiple && values.map(chip)}
    <select id=${id} aria-label=${label} aria-invalid=${isWrong} tabindex=${tabIndex} @change=${pick} @keydown=${onKey} @blur=${finish}
      ?disabled=${isOff || (Multiple && values.length >= (Most || Infinity))}>
      <option value="" .selected=${Multiple || !values.length}>${control.Label || t("Choose…")}</option>
      ${[...new Set(offered.map(({ Group }) => Group))].map(group)}
    </select>`;
}

/** @param {Use} use */
function boxes({ control: { Type, Options = [] }, id, label, values, isOff, tabIndex, choose }) {
  const isRadio = Type === "radios";
  const toggle = (/** @type {string} */ value, /** @type {Event} */ event) => {
    /** @type {HTMLInputElement} */ (event.target).checked = values.includes(value); // It follows `values` alone.
    choose(isRadio ? [value] : values.includes(value) ? values.filter((each) => each !== value) : [...values, value]);
  };
  const box = (/** @type {Option} */ { Value, Label, Description }) => html`<label class="form-check">
    <input type=${isRadio ? "radio" : "checkbox"} name=${id} tabindex=${tabIndex} .checked=${values.includes(Value)}
      ?disabled=${isOff} @change=${(/** @type {Event} */ event) => toggle(Value, event)} />
    <span dir="auto">${Label}${Description && html`<small>${Description}</small>`}</span>
  </label>`;
  return html`<div class="boxes" id=${id} role=${isRadio ? "radiogroup" : "group"} aria-label=${label}>${Options.map(box)}</div>`;
}

/** @param {Use} use */
function lines({ control: { Label, Least, Most }, id, label, values, isOff, isWrong, tabIndex, type, choose }) {
  const onKey = (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && (event.ctrlKey || event.metaKey) && choose(listed(valueOf(event)));
  return html`<textarea id=${id} rows="4" dir="auto" aria-label=${label} aria-invalid=${isWrong} placeholder=${Label}
    minlength=${Least} maxlength=${Most ?? INPUT_MAX} tabindex=${tabIndex} ?disabled=${isOff} .value=${values[0] ?? ""}
    @input=${(/** @type {Event} */ event) => type(listed(valueOf(event)))} @keydown=${onKey}></textarea>`;
}

/** @param {Use} use */
function input(use) {
  const { control: { Type, Label, Least, Most }, id, label, values, isOff, isWrong, tabIndex, type, choose } = use;
  const picked = picking(use);
  const kind = INPUTS[/** @type {keyof typeof INPUTS} */ (Type)] ?? "datetime-local";
  const [isNumber, isPicked, [value = ""]] = [kind === "number", /date|time/.test(kind), values];
  const read = (/** @type {Event} */ event) =>
    listed(Type === "datetime" && valueOf(event) ? new Date(valueOf(event)).toISOString() : valueOf(event));
  const onKey = (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && !event.isComposing && choose(read(event));
  return html`<input id=${id} type=${kind} dir="auto" autocomplete="off" aria-label=${label} aria-invalid=${isWrong}
    placeholder=${Label} tabindex=${tabIndex} ?disabled=${isOff} step=${Type === "decimal" ? "any" : null}
    min=${isNumber ? Least : null} max=${isNumber ? Most : null} minlength=${isNumber ? null : Least} maxlength=${isNumber ? null : (Most ?? INPUT_MAX)}
    .value=${Type === "datetime" ? localTime(value) : value} @keydown=${isPicked ? picked.onKey : onKey} @blur=${picked.finish}
    @input=${(/** @type {Event} */ event) => isPicked || type(read(event))}
    @change=${(/** @type {Event} */ event) => isPicked && picked.change(event, read(event))} />`;
}

/** @param {string} instant */
function localTime(instant) {
  const date = new Date(instant);
  return Number.isNaN(date.getTime()) ? "" : new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** @param {string} [name] As Slack calls it. */
export const unsupportedView = (name) =>
  html`<p class="note unsupported">${name
    ? /* Translators: {type} is the technical name of a control. */ tx("This chat cannot show the bot's {type} here.", { type: html`<code>${name}</code>` })
    : t("This chat cannot show the bot's control here.")}</p>`;

const VIEWS = { button, buttons, menu, lines, checkboxes: boxes, radios: boxes };

/** @param {Use} use */
export function controlView(use) {
  const { control, values, isOff, isWrong, tabIndex, store } = use;
  const { Type } = control;
  if (Type === "select" || Type === "people" || Type === "rooms") {
    // A list of people can be long.
    return memo([control, values, isOff, isWrong, tabIndex, people.revision, store.rooms.size], () => select(use));
  }
  if (Type in VIEWS) return VIEWS[/** @type {keyof typeof VIEWS} */ (Type)](use);
  return Type in INPUTS || Type === "datetime" ? input(use) : unsupportedView(control.Label);
}
