// The state of a form or a group of actions: one request at a time, its outcome, and errors beside their fields.
// A busy button is only `aria-disabled`, because a disabled one would lose the focus.

import { isolated, locale, sentences, t, tn } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { html } from "./render.js";

export const NAME = { name: "user", label: t("Name"), maxlength: 255, codes: /^(user_|name_|account_)/ };
export const NEW_PASSWORD = {
  name: "password",
  label: t("Password"),
  type: "password",
  autocomplete: "new-password",
  minlength: 8,
  hint: t("At least 8 characters."),
  codes: /^password_/,
};
export const REPEAT_PASSWORD = {
  name: "again",
  label: t("Repeat password"),
  type: "password",
  autocomplete: "new-password",
};

export const passwordMismatch = ({ password, again = password }) =>
  password !== again && { again: t("The passwords do not match.") };

function invalidText({ validity, minLength, validationMessage }) {
  if (validity.valueMissing) return t("Fill in this field.");
  if (validity.tooShort) return tn("Use at least {count} character.", "Use at least {count} characters.", minLength);
  // The browser's message names the bound, but in the browser's language.
  return navigator.language.slice(0, 2) === locale.slice(0, 2) ? validationMessage : sentences(t("This value is not valid."), isolated(validationMessage));
}

export function focusInvalid(form) {
  const field = form.querySelector('[aria-invalid="true"]');
  field?.focus();
  if (field?.type === "password") field.select();
}

export class Form {
  busy = false;
  text = "";
  bad = false;
  errors = {}; // field name → text
  #codes = new Map(); // field name → pattern of the server's error codes that concern it
  #resets = 0;
  #draw;

  constructor(id, draw) {
    this.id = id;
    this.#draw = draw;
  }

  setStatus(text, bad = false) {
    Object.assign(this, { text, bad, errors: {} });
    this.#draw();
  }

  reject(errors) {
    Object.assign(this, { text: "", bad: false, errors });
    this.#draw();
  }

  fail(problem) {
    const [name] = [...this.#codes].find(([, codes]) => codes.test(problem.code)) ?? [];
    if (name) this.reject({ [name]: errorText(problem) });
    else this.setStatus(errorText(problem), true);
  }

  // Also drops the outcome of a request that is under way.
  reset() {
    this.#resets += 1;
    this.busy = false;
    this.setStatus("");
  }

  // Resolves to whether `call(isCurrent)` succeeded. Then the form says `done`.
  async run(call, done = "") {
    if (this.busy) return false;
    const resets = this.#resets;
    const isCurrent = () => resets === this.#resets;
    this.busy = true;
    this.setStatus(/* Translators: Shown while a request is under way. */ t("Working…"));
    let problem = null;
    try {
      await call(isCurrent);
    } catch (thrown) {
      problem = thrown;
    }
    if (!isCurrent()) return false;
    this.busy = false;
    if (problem) this.fail(problem);
    else this.setStatus(done);
    return !problem;
  }

  // The <form>. `submit(values)` gets valid fields by name. If it resolves to true, the fields are emptied.
  view(submit, content) {
    const onSubmit = async (event) => {
      event.preventDefault();
      if (this.busy) return;
      const form = event.target;
      const invalid = [...form.querySelectorAll("input:invalid")];
      if (invalid.length) this.reject(Object.fromEntries(invalid.map((input) => [input.name, invalidText(input)])));
      else if (await submit(Object.fromEntries(new FormData(form)))) form.reset();
      focusInvalid(form);
    };
    const onInput = ({ target: { name } }) => this.errors[name] && this.reject({ ...this.errors, [name]: "" });
    return html`<form class="form" id=${this.id} novalidate @submit=${onSubmit} @input=${onInput}>${content}</form>`;
  }

  // A label, `control({ id, invalid, noteID })`, and below it the error or else the hint.
  labelled({ name, label, hint, codes }, control) {
    if (codes) this.#codes.set(name, codes);
    const id = `${this.id}-${name}`;
    const error = this.errors[name];
    return html`<div class="form-field">
      <label for=${id}>${label}</label>
      ${control({ id, invalid: Boolean(error), noteID: `${id}-note` })}
      <small id="${id}-note">${error ? html`<span class="form-error" role="alert">${error}</span>` : hint}</small>
    </div>`;
  }

  field(options) {
    const { name, type = "text", autocomplete = "off", optional, minlength, maxlength, min, max } = options;
    return this.labelled(options, ({ id, invalid, noteID }) => html`
      <input id=${id} name=${name} type=${type} autocomplete=${autocomplete} ?required=${!optional} dir="auto"
        minlength=${minlength} maxlength=${maxlength} min=${min} max=${max} autocapitalize="none" spellcheck="false"
        aria-invalid=${invalid} aria-describedby=${noteID} />
    `);
  }

  submitButton(label) {
    return html`<button class="yes" type="submit" aria-disabled=${this.busy}>${label}</button>`;
  }

  // Stays in the document while empty: screen readers announce only changes of a region that they know.
  status() {
    const className = this.bad ? "status-line bad" : "status-line";
    return html`<p class=${className} id="${this.id}-status" role="status">${this.text}</p>`;
  }
}
