// The page on which a person chooses between Markdown's marks and Slack's.

import { t, tc } from "../text/i18n.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { chosenDialect } from "../writing/dialect.js";

export class WritingPage {
  #chat;
  #form;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ store, chat }, draw) {
    this.#chat = chat;
    this.#form = new Form("marks", draw);
    store.on("composer", () => store.shows("writing") && draw());
  }

  enter() {
    this.#form.reset();
  }

  leave() {
    this.#form.reset();
  }

  view() {
    const [form, chosen] = [this.#form, chosenDialect().name];
    const save = async (/** @type {{ marks: "markdown" | "slack" }} */ { marks }) => {
      await form.run(() => this.#chat.setWritingMarks(marks), t("Saved for all your devices."));
    };
    const option = (/** @type {string} */ value, /** @type {string} */ label, /** @type {string} */ bold, /** @type {string} */ struck) => html`
      <div class="form-field">
        <label class="form-check">
          <input type="radio" name="marks" value=${value} .checked=${value === chosen} aria-describedby="marks-${value}" />${label}
        </label>
        <small id="marks-${value}">${bold}<strong>${tc("text style", "bold")}</strong>${bold}, _<em>${tc("text style", "italic")}</em>_, ${struck}<s>${tc("text style", "strikethrough")}</s>${struck}</small>
      </div>`;
    return form.view(save, html`
      <div>
        <h2 id="marks-title">${t("Formatting syntax")}</h2>
        <p class="help">${t("Messages look the same to everyone, whichever you choose.")}</p>
      </div>
      <div class="form" role="radiogroup" aria-labelledby="marks-title">
        ${option("markdown", /* untranslated */ "Markdown", "**", "~~")}${option("slack", t("As in Slack"), "*", "~")}
      </div>
      <div class="buttons">${form.submitButton(t("Save"))}</div>
      ${form.status()}`);
  }
}
