// The administrators' page of pushes: how each service fares, and where pushes may go.

import { isRefusal } from "../state/rights.js";
import { countText } from "../text/units.js";
import { refusalView } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { obstacle, OBSTACLES } from "./support.js";

/** @typedef {import("../protocol.js").PushService} Service */
/** @typedef {import("../protocol.js").TeamPush} Settings */

const NOT_YOURS = { detail: "Your account is not an administrator's." };
const CONTACT = {
  name: "contact",
  label: "Contact",
  hint: "Whom a push service may ask, such as mailto:it@example.org. If it is empty, the chat's domain is given.",
  codes: /^contact_/,
};
const ALLOWED = {
  name: "allowed",
  label: "Allowed services",
  hint: "One address on each line. A host may begin with “*.”. The servers connect to no other service.",
  codes: /^allowed_/,
};

/** @param {Service} service */
const serviceView = ({ Origin, Devices, Failing, Error: reason, FailedAt }) => html`<li>
  <div>
    <span class="label">${Origin}</span>
    <small>${countText(Devices, "device")}${FailedAt && ` · last failure ${momentText(new Date(FailedAt))}`}</small>
    ${reason && html`<small><span class="form-error">${reason}</span></small>`}
  </div>
  <span class="tag ${Failing > 0 && "bad"}">${Failing ? `${Failing} failing` : "No failures"}</span>
</li>`;

export class PushesPage {
  #chat;
  #draw;
  #form;
  /** @type {Settings | null} */
  #settings = null;
  /** @type {unknown} */
  #refusal = null;
  #loads = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ chat }, draw) {
    this.#chat = chat;
    this.#draw = draw;
    this.#form = new Form("pushes", draw);
  }

  async enter() {
    const load = ++this.#loads;
    try {
      const settings = await this.#chat.pushSettings();
      if (load !== this.#loads) return;
      if (settings.Services) this.#settings = settings;
      else this.#refusal = NOT_YOURS;
    } catch (problem) {
      if (load !== this.#loads) return;
      if (isRefusal(Object(problem))) this.#refusal = problem;
      else this.#form.fail(problem);
    }
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    this.#settings = this.#refusal = null;
    this.#form.reset();
  }

  /** @param {Record<string, string>} values */
  async #save({ on, contact, allowed }) {
    const change = { on: Boolean(on), contact: contact.trim(), allowed: allowed.split(/\s+/).filter(Boolean) };
    await this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const settings = await this.#chat.setPushSettings(change);
      if (isCurrent()) this.#settings = settings;
    }, "The settings were saved.");
  }

  view() {
    const form = this.#form;
    if (this.#refusal) return refusalView("pushes", this.#refusal);
    if (!this.#settings) return form.status();
    const { On, Contact, Allowed, Services } = /** @type {Required<Settings>} */ (this.#settings);
    return html`
      <h2>Push services</h2>
      <p class="help">The leader sends each push, encrypted, to the service of the person's browser.</p>
      ${obstacle() === "insecure" && html`<p class="status-line bad">${OBSTACLES.insecure}</p>`}
      ${!On && html`<p class="status-line bad" id="pushes-off">Pushes are off. They are also off after a restore.</p>`}
      <ul class="entries sessions" id="push-services">${Services.map(serviceView)}</ul>
      ${!Services.length && html`<p class="help">Nobody has turned notifications on yet.</p>`}
      <section>
        <h2>Settings</h2>
        ${form.view(this.#save.bind(this), html`
          <label class="form-check"><input name="on" type="checkbox" .checked=${On} />Send pushes</label>
          ${form.labelled(CONTACT, (/** @type {any} */ { id, invalid, noteID }) => html`
            <input id=${id} name="contact" autocomplete="off" autocapitalize="none" spellcheck="false" .value=${Contact}
              aria-invalid=${invalid} aria-describedby=${noteID} />`)}
          ${form.labelled(ALLOWED, (/** @type {any} */ { id, invalid, noteID }) => html`
            <textarea id=${id} name="allowed" rows="6" autocapitalize="none" spellcheck="false"
              .value=${Allowed.join("\n")} aria-invalid=${invalid} aria-describedby=${noteID}></textarea>`)}
          <div class="buttons">${form.submitButton("Save")}</div>
          ${form.status()}
        `)}
      </section>`;
  }
}
