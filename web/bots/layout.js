// Draws a layout, in a message or in a form, and keeps what is typed and chosen in it.

import { richText } from "../room/rich.js";
import { people } from "../state/people.js";
import { newTrigger } from "../state/triggers.js";
import { t } from "../text/i18n.js";
import { plainText } from "../text/markdown.js";
import { errorText } from "../text/words.js";
import { element } from "../ui/element.js";
import { html, keyed, memo, render } from "../ui/render.js";
import { controlView, unsupportedView } from "./controls.js";

/** @typedef {import("../protocol.js").LayoutBlock} Block */
/** @typedef {import("./controls.js").Control} Control */
/** @typedef {{ block?: string, control?: string, values?: string[], state?: Record<string, Record<string, string[]>>, trigger?: string }} ControlUse */
/**
 * @typedef {object} Shown
 * @property {Block[]} layout
 * @property {(use: ControlUse) => Promise<unknown>} send
 * @property {string} [refusal] Why the user cannot use it.
 * @property {number} [tabIndex]
 * @property {string[]} [mentions]
 */

const OPENS = /^(https?:\/\/|mailto:)/;
const TYPED = /^(line|email|url|integer|decimal)/;
const NONE = /** @type {string[]} */ ([]);
const keyOf = (/** @type {Block} */ block, /** @type {Control} */ control) => JSON.stringify([block.Name ?? "", control.Name]);
/** The server's own complaints come among the bot's, and have no code. */
const SERVER_MISTAKES = new Map(/* untranslated */ [
  ["Fill in this field.", t("Fill in this field.")],
  ["This field cannot be shown here.", t("This field cannot be shown here.")],
  ["This field does not take that value.", t("This field does not take that value.")],
]);
let count = 0;

export class LayoutView {
  element = element("div", { className: "layout" });
  /** @type {Record<string, string>} By the names of blocks. */
  mistakes = {};
  /** @type {Map<string, string[]>} It outlasts an update for the controls that stay. */
  #values = new Map();
  /** @type {Map<string, string[]>} What controls had before a change that is not finished. */
  #settled = new Map();
  #id = `layout-${++count}`;
  #problem = "";
  /** @type {unknown[]} */
  #inputs = [];
  /** @type {Set<string>} The buttons that wait for the bot. */
  #pressed = new Set();
  #app;
  /** @type {Shown} */
  #shown;

  /** @param {import("../app.js").App} app @param {Shown} shown */
  constructor(app, shown) {
    this.#app = app;
    this.#shown = shown;
  }

  /** @param {Shown} shown */
  update(shown) {
    const initial = (/** @type {Shown} */ { layout }) =>
      new Map(layout.flatMap((block) => (block.Controls ?? []).map((each) => [keyOf(block, each), String(each.Initial)])));
    const inputs = [shown.layout, shown.refusal, shown.tabIndex, people.revision];
    if (inputs.every((input, at) => input === this.#inputs[at])) return this.element;
    this.#inputs = inputs;
    if (shown.layout !== this.#shown.layout) {
      const [before, after] = [initial(this.#shown), initial(shown)];
      for (const key of this.#values.keys()) if (before.get(key) !== after.get(key)) this.#values.delete(key);
    }
    this.#shown = shown;
    this.draw();
    return this.element;
  }

  /** As the API takes it. */
  get state() {
    const valuesIn = (/** @type {Block} */ block) =>
      Object.fromEntries((block.Controls ?? []).map((control) => [control.Name, this.#valuesOf(block, control)]));
    return Object.fromEntries(this.#shown.layout.filter(({ Controls }) => Controls).map((block) => [block.Name ?? "", valuesIn(block)]));
  }

  /** Notes what the browser finds wrong, such as half a number, which would otherwise count as empty. */
  isValid() {
    const fields = /** @type {NodeListOf<HTMLInputElement>} */ (this.element.querySelectorAll("input:invalid, textarea:invalid"));
    const nameOf = (/** @type {Element} */ field) => field.closest("[data-block]")?.getAttribute("data-block") ?? "";
    this.showMistakes(Object.fromEntries([...fields].map((field) => [nameOf(field), field.validationMessage])));
    return !fields.length;
  }

  /** @param {Record<string, string>} mistakes */
  showMistakes(mistakes) {
    const names = new Set(this.#shown.layout.map(({ Name }) => Name));
    this.mistakes = mistakes;
    this.#problem = Object.entries(mistakes).flatMap(([name, text]) => (names.has(name) ? [] : text)).join(" ");
    this.draw();
    this.element.querySelector(".is-wrong :is(input, select, textarea)")?.focus();
  }

  draw() {
    const { layout, refusal = "" } = this.#shown;
    const places = layout.map((block, place) => ({ block, place }));
    this.element.setAttribute("aria-busy", String(this.#pressed.size > 0));
    render(html`
      ${keyed(places, (/** @type {{ place: number }} */ { place }) => place, (/** @type {any} */ { block, place }) => this.#block(block, place))}
      ${refusal && html`<p class="note">${refusal}</p>`}
      <p class="status-line bad" role="status">${this.#problem}</p>`, this.element);
  }

  /** @param {Block} block @param {Control} control */
  #valuesOf(block, control) {
    const key = keyOf(block, control);
    if (control.StartsHere && !this.#values.has(key) && this.#app.store.rooms.has(this.#app.store.room)) this.#values.set(key, [this.#app.store.room]);
    return this.#values.get(key) ?? control.Initial ?? NONE;
  }

  /** @param {Block} block @param {number} place */
  #block(block, place) {
    const { Type, Name = "", Text = "", Controls = [], Hint, Optional } = block;
    if (Type === "rule") return html`<hr />`;
    if (Type === "unsupported") return unsupportedView(Text);
    const mistake = Object.hasOwn(this.mistakes, Name) ? this.mistakes[Name] : "";
    const id = (/** @type {number} */ at) => `${this.#id}-${place}-${at}`;
    const controls = Controls.length > 0 && html`<div class="controls">${Controls.map((each, at) => this.#control(block, each, id(at), mistake))}</div>`;
    const heading = Type === "input"
      ? html`<label for=${id(0)} dir="auto">${Text}${Optional && html` <span class="optional">${/* Translators: Follows the label of a form field. */ t("(optional)")}</span>`}</label>`
      : Text && html`<div class="words">${this.#words(Text)}</div>`;
    return html`<div class="block is-${Type} ${mistake && "is-wrong"}" data-block=${Name}>
      ${heading}${controls}
      ${mistake ? html`<small class="form-error" role="alert" dir="auto">${SERVER_MISTAKES.get(mistake) ?? mistake}</small>` : Hint && html`<small dir="auto">${Hint}</small>`}
    </div>`;
  }

  /** @param {string} text */
  #words(text) {
    const { name: me, rooms } = this.#app.store;
    // A form has no list of its mentions.
    const mentioned = () => this.#shown.mentions ?? (text.includes("@") ? people.names.filter((name) => text.includes(`@${name}`)) : []);
    return memo([text, me, people.revision], () => richText(text, /** @type {any} */ ({ me, mentioned: mentioned(), rooms, byProgram: true })));
  }

  /** @param {Block} block @param {Control} control @param {string} id @param {string} mistake */
  #control(block, control, id, mistake) {
    const { refusal, tabIndex = 0 } = this.#shown;
    return controlView({
      control,
      id,
      tabIndex,
      store: this.#app.store,
      label: (block.Type === "input" ? block.Text : control.Label) || t("Choose"),
      values: this.#valuesOf(block, control),
      isOff: Boolean(refusal),
      isWrong: Boolean(mistake),
      type: (values) => {
        if (!this.#settled.has(keyOf(block, control))) this.#settled.set(keyOf(block, control), this.#valuesOf(block, control));
        this.#set(block, control, values);
      },
      choose: (values, url) => this.#choose(block, control, values, url),
    });
  }

  /** @param {Block} block @param {Control} control @param {string[]} values */
  #set(block, control, values) {
    this.#values.set(keyOf(block, control), values);
    this.mistakes = Object.fromEntries(Object.entries(this.mistakes).filter(([name]) => name !== (block.Name ?? "")));
    this.draw();
  }

  /** @param {Block} block @param {Control} control @param {string[]} values */
  async #choose(block, control, values, url = "") {
    const { Title, Text = "", Yes, No } = control.Confirm ?? {};
    const question = { explain: plainText(Text), yes: Yes || t("Yes"), no: No || t("Cancel"), danger: control.Style === "danger" };
    const [key, isCommand] = [keyOf(block, control), /^(button|menu)/.test(control.Type) && !url];
    if (this.#pressed.has(key)) return; // A double click must not order twice.
    const before = this.#settled.get(key) ?? this.#valuesOf(block, control);
    const undo = () => TYPED.test(control.Type) || this.#set(block, control, before);
    this.#settled.delete(key);
    if (control.Confirm && !(await this.#app.ask(Title || t("Are you sure?"), question))) return void undo();
    if (OPENS.test(url)) window.open(url, "_blank", "noopener,noreferrer");
    this.#set(block, control, values);
    if ((block.Type === "input" && !block.Sends) || this.#shown.refusal) return;
    const use = { block: block.Name, control: control.Name, values, state: this.state, trigger: newTrigger() };
    this.#problem = "";
    if (isCommand) this.#pressed.add(key);
    this.draw();
    try {
      await this.#shown.send(use);
    } catch (problem) {
      // Many bots have no listener for a link, nor for a menu whose value a later button takes along.
      const isSilent = Object(problem).code === "bot_silent";
      if (isCommand || !(url || isSilent)) this.#problem = errorText(problem);
      if (isCommand || !isSilent) undo(); // Choosing the same again would be no change.
    }
    this.#pressed.delete(key);
    this.draw();
  }
}
