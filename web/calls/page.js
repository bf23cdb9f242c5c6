// For administrators: the meeting service where the team's calls take place.

import { isRefusal } from "../state/rights.js";
import { t } from "../text/i18n.js";
import { refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

const FIELD = {
  name: "url",
  label: t("Meeting URL"),
  hint: t("For example, {example}. Each call replaces {variable} with a name that cannot be guessed. Leave this empty to turn calls off.", {
    example: "https://meet.example.org/{id}",
    variable: "{id}",
  }),
  codes: /^call_url/,
};

export class CallsPage {
  #chat;
  #form;
  /** @type {string | null} */
  #url = null;
  /** @type {any} */
  #refusal = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ chat }, draw) {
    this.#chat = chat;
    this.#form = new Form("calls", draw);
  }

  enter() {
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const service = await this.#chat.callService().catch((problem) => {
        if (!isRefusal(problem)) throw problem;
        if (isCurrent()) this.#refusal = problem;
      });
      if (isCurrent()) this.#url = service?.URL ?? null;
    });
  }

  leave() {
    this.#url = this.#refusal = null;
    this.#form.reset();
  }

  view() {
    const form = this.#form;
    if (this.#refusal) return refusalView("calls", this.#refusal);
    if (this.#url === null) return form.status();
    const save = async (/** @type {{ url: string }} */ { url }) => {
      await form.run(() => this.#chat.setCallService(url), url.trim() ? t("Saved. Every room now has a call button.") : t("Calls are off."));
    };
    return html`
      <h2>${t("Meeting service")}</h2>
      <p class="help">${t("A call posts a link to a new meeting, and rings in a direct room. " +
        "Video and audio go through the service, which must open a meeting for any new name, as Jitsi Meet does.")}</p>
      ${form.view(save, html`
        ${form.labelled(FIELD, (/** @type {any} */ { id, invalid, noteID }) => html`<div class="form-pair">
          <input id=${id} name="url" inputmode="url" autocomplete="off" autocapitalize="none" spellcheck="false"
            .value=${this.#url} aria-invalid=${invalid} aria-describedby=${noteID} />
          ${form.submitButton(t("Save"))}
        </div>`)}
        ${form.status()}`)}`;
  }
}
