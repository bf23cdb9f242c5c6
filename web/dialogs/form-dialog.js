// A dialog that is one form, such as "Add user".

import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { Dialog } from "./dialog.js";

const textOf = (given) => (typeof given === "function" ? given() : given);

export class FormDialog {
  // `title` and `yes` are texts, or functions that give them.
  // `fields(form)` draws the fields, `send(values)` makes the request, `done(values, answer)` follows its success.
  // `check(values)` may return errors by field name. `failed(problem)` gets a failure that comes after closing.
  constructor({ name, title, yes, fields, send, done, failed, check = () => null }, Host = Dialog) {
    Object.assign(this, { send, done, failed, check });
    const form = (this.form = new Form(name, () => this.dialog.draw()));
    const view = () => html`
      ${this.dialog.heading(textOf(title))}
      ${form.view((values) => this.submit(values), html`
        ${fields(form)}
        ${form.status()}
        <div class="buttons trailing">
          ${form.submitButton(textOf(yes))}
        </div>
      `)}
    `;
    this.dialog = new Host({ name, view });
  }

  show() {
    if (!this.form.busy) this.form.reset();
    this.dialog.show("input:not([hidden], [data-secret]), textarea[name=mail]");
  }

  // Closes the dialog, and drops the answer to a request that is under way.
  discard() {
    this.dialog.close();
    this.form.reset();
  }

  async submit(values) {
    const errors = this.check(values);
    if (errors) return this.form.reject(errors);
    let answer;
    const isSent = await this.form.run(async (isCurrent) => {
      try {
        answer = await this.send(values);
      } catch (problem) {
        if (isCurrent() && !this.dialog.open) this.failed(problem);
        throw problem;
      }
    });
    if (!isSent) return;
    this.dialog.close();
    this.done(values, answer);
  }
}
