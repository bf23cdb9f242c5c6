// A field for an account's name that suggests names while one types (an ARIA combobox).

import { people } from "../state/people.js";
import { personNamed } from "../state/typed-person.js";
import { t } from "../text/i18n.js";
import { cleanName } from "../text/names.js";
import { avatar } from "./avatar.js";
import { isComposed } from "./keys.js";
import { nameView } from "./person-name.js";
import { html } from "./render.js";

const SHOWN_MAX = 5;

export class PersonField {
  #value = "";
  #names = [];
  #active = -1;
  #turn = 0;
  #rejecting = null;
  #suggest;
  #draw;

  // `suggest(text)` resolves to names. If it fails, a full name still works.
  constructor(suggest, draw) {
    this.#suggest = suggest;
    this.#draw = draw;
  }

  get text() {
    return this.#value;
  }

  set(value) {
    this.#value = value;
    this.collapse();
  }

  collapse() {
    this.#offer([]);
  }

  // The account that the text means. If it only narrows the choice, the suggestions are shown and `form` says why.
  take(form) {
    const text = cleanName(this.#value);
    const user = text && (personNamed(text) ?? (people.find(text).length ? "" : text));
    if (user) this.collapse();
    else {
      this.#rejecting = form;
      form.reject({ user: text ? t("Choose a person.") : t("Enter a name.") });
      this.#type(this.#value);
    }
    return user;
  }

  #pick(name) {
    if (this.#rejecting?.errors.user) this.#rejecting.reject({});
    this.set(name);
  }

  #offer(names) {
    this.#turn += 1;
    this.#names = names.slice(0, SHOWN_MAX);
    this.#active = -1;
    this.#draw();
  }

  async #type(value) {
    this.#value = value;
    this.#offer(this.#names);
    const turn = this.#turn;
    const names = cleanName(value) ? await this.#suggest(cleanName(value)).catch(() => []) : [];
    if (turn === this.#turn) this.#offer(names);
  }

  #press(event) {
    const count = this.#names.length;
    if (!count || isComposed(event)) return;
    if (event.key === "ArrowDown") this.#active = (this.#active + 1) % count;
    else if (event.key === "ArrowUp") this.#active = (Math.max(this.#active, 0) + count - 1) % count;
    else if (event.key === "Enter" && this.#active >= 0) this.#pick(this.#names[this.#active]);
    else if (event.key === "Escape") this.collapse();
    else return;
    event.preventDefault();
    this.#draw();
  }

  // A control for `Form.labelled`.
  view({ id, invalid, noteID, optional = false }) {
    const isOpen = this.#names.length > 0;
    const option = (name, n) => html`
      <div class="who" id="${id}-${n}" role="option" aria-selected=${n === this.#active} @click=${() => this.#pick(name)}>
        ${avatar(name)}${nameView(name)}
      </div>
    `;
    // Removing a focused field blurs it in the middle of a draw, so the next draw has to wait.
    const blur = () => queueMicrotask(() => this.collapse());
    return html`<div class="suggesting">
      <input id=${id} name="user" role="combobox" ?required=${!optional} maxlength="255" dir="auto" placeholder=${t("Type a name")}
        autocomplete="off" autocapitalize="none" spellcheck="false" aria-autocomplete="list"
        aria-controls="${id}-options" aria-expanded=${isOpen} aria-invalid=${invalid} aria-describedby=${noteID}
        aria-activedescendant=${this.#active < 0 ? null : `${id}-${this.#active}`} .value=${this.#value}
        @input=${(event) => this.#type(event.target.value)} @keydown=${(event) => this.#press(event)} @blur=${blur} />
      <div id="${id}-options" role="listbox" aria-label=${t("Suggestions")} ?hidden=${!isOpen}
        @mousedown=${(event) => event.preventDefault()}>${this.#names.map(option)}</div>
    </div>`;
  }
}
