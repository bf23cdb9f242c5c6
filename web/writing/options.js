// The options of a draft's post, such as "Urgent": the composer's menu that offers them, and a chip for each chosen one.

import { slots } from "../slots.js";
import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { showMenu } from "../ui/menu.js";
import { html } from "../ui/render.js";

/** @typedef {import("../slot-items.js").Destination} Destination */
/** @typedef {{ prefix: string, changed(): void, focus(): void }} Host The composer. It stores and draws the draft at `changed`. */

export class PostOptions {
  /** @type {string[]} The names of the chosen options. */
  names = [];
  #host;

  /** @param {Host} host */
  constructor(host) {
    this.#host = host;
  }

  /** A chosen option holds even where it is no longer offered, so that it is refused and not dropped in silence. */
  get #chosen() {
    return slots.composerMenu.items.filter(({ name }) => this.has(name));
  }

  /** @param {string} name */
  has(name) {
    return this.names.includes(name);
  }

  /** @param {string} name @param {boolean} isOn */
  set(name, isOn) {
    this.names = this.names.filter((other) => other !== name).concat(isOn ? name : []);
    this.#host.changed();
    this.#host.focus();
  }

  /** Returns what the chosen options add to the post, as `chat.send` takes it. */
  members() {
    return Object.fromEntries(this.#chosen.map(({ name }) => [name, true]));
  }

  /** Also chooses the options of an unsent message. @param {Record<string, unknown>} entry Of the outbox. */
  takeBack(entry) {
    this.names = slots.composerMenu.items.map(({ name }) => name).filter((name) => this.has(name) || entry[name] === true);
  }

  /** Why the post cannot be sent later, if it cannot. */
  get refusalOfLater() {
    const option = this.#chosen.find(({ canBeScheduled }) => !canBeScheduled);
    // Translators: {option} is the label of an option, such as Urgent.
    return option && t("A message with “{option}” cannot be sent later. Remove that, or send it now.", { option: option.label });
  }

  chips() {
    const chosen = this.#chosen;
    return chosen.length > 0 && html`<div class="post-options" id="${this.#host.prefix}options">${chosen.map(({ name, label, icon: sign }) => html`
      <button type="button" data-option=${name} aria-label=${t("Remove {name}", { name: label })}
        @click=${() => this.set(name, false)}>${icon(sign)}${label}${icon("close")}</button>`)}</div>`;
  }

  /** The menu's button. @param {Destination} destination @param {() => void} done Ends an empty draft's reply. */
  button(destination, done) {
    const offered = slots.composerMenu.items.filter(({ applies }) => applies?.(destination) ?? true);
    const items = () => offered.map(({ name, label, icon: sign, run }) => ({
      label, icon: sign, checked: run ? undefined : this.has(name),
      run: () => (run ? run(destination, done) : this.set(name, !this.has(name))),
    }));
    const label = t("Message options");
    return offered.length > 0 && html`
      <button class="icon-button post-menu" id="${this.#host.prefix}post-menu" type="button" aria-label=${label} title=${label}
        aria-haspopup="menu" data-offers=${offered.map(({ name }) => name).join(" ")}
        @click=${(/** @type {Event} */ { currentTarget }) => showMenu(currentTarget, items())}>${icon("more")}</button>`;
  }
}
