// The administrators' page of pushes: how each service fares, and where pushes may go.

import { isRefusal } from "../state/rights.js";
import { t, tc, tn } from "../text/i18n.js";
import { refusalView } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { obstacle, OBSTACLES } from "./support.js";

/** @typedef {import("../protocol.js").PushService} Service */
/** @typedef {import("../protocol.js").TeamPush} Settings */

const NOT_YOURS = new Error(t("You are not an administrator."));
const CONTACT = {
  name: "contact",
  label: tc("noun", "Contact"),
  hint: t("Where a push service can reach you, such as {example}. If it is empty, the chat's domain is used.", { example: "mailto:it@example.org" }),
  codes: /^contact_/,
};
const ALLOWED = {
  name: "allowed",
  label: t("Allowed services"),
  hint: t("One address on each line. A host may begin with “*.”. The servers connect to no other service."),
  codes: /^allowed_/,
};

/** @param {Service} service */
const serviceView = ({ Origin, Devices, Failing, Error: reason, FailedAt }) => html`<li>
  <div>
    <span class="label">${Origin}</span>
    <small>${tn("{count} device", "{count} devices", Devices)}
      ${FailedAt && ` · ${t("last failure {time}", { time: momentText(new Date(FailedAt)) })}`}</small>
    ${reason && html`<small><span class="form-error">${t("Push failed: {reason}", { reason })}</span></small>`}
  </div>
  <span class="tag ${Failing > 0 && "bad"}">${Failing ? /* Translators: Counts devices. */ tn("{count} failing", "{count} failing", Failing) : t("No failures")}</span>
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
    }, t("The settings were saved."));
  }

  view() {
    const form = this.#form;
    if (this.#refusal) return refusalView("pushes", this.#refusal);
    if (!this.#settings) return form.status();
    const { On, Contact, Allowed, Services } = /** @type {Required<Settings>} */ (this.#settings);
    return html`
      <h2>${t("Push services")}</h2>
      <p class="help">${t("The leader sends each push notification, encrypted, to the push service of the person's browser.")}</p>
      ${obstacle() === "insecure" && html`<p class="status-line bad">${OBSTACLES.insecure}</p>`}
      ${!On && html`<p class="status-line bad" id="pushes-off">${t("Push notifications are off. Restoring a backup also turns them off.")}</p>`}
      <ul class="entries sessions" id="push-services">${Services.map(serviceView)}</ul>
      ${!Services.length && html`<p class="help">${t("Nobody has turned notifications on yet.")}</p>`}
      <section>
        <h2>${t("Settings")}</h2>
        ${form.view(this.#save.bind(this), html`
          <label class="form-check"><input name="on" type="checkbox" .checked=${On} />${t("Send push notifications")}</label>
          ${form.labelled(CONTACT, (/** @type {any} */ { id, invalid, noteID }) => html`
            <input id=${id} name="contact" dir="ltr" autocomplete="off" autocapitalize="none" spellcheck="false" .value=${Contact}
              aria-invalid=${invalid} aria-describedby=${noteID} />`)}
          ${form.labelled(ALLOWED, (/** @type {any} */ { id, invalid, noteID }) => html`
            <textarea id=${id} name="allowed" dir="ltr" rows="6" autocapitalize="none" spellcheck="false"
              .value=${Allowed.join("\n")} aria-invalid=${invalid} aria-describedby=${noteID}></textarea>`)}
          <div class="buttons">${form.submitButton(t("Save"))}</div>
          ${form.status()}
        `)}
      </section>`;
  }
}
