// The form for the retention limits of a room or the cluster. It saves only what was previewed and confirmed.

import { sentences, t, tc, tn } from "../text/i18n.js";
import { CLUSTER_LIMITS, fromField, previewText, roomPreviewText, toField, UNIT_NAMES } from "../text/policy.js";
import { permalink } from "./element.js";
import { focusInvalid, Form } from "./form.js";
import { html, keyed } from "./render.js";

const SHOWN_MAX = 100;
const RELOADED = t("Nothing was changed, because the form was reloaded. Try again.");
const TOO_LONG = t("Only administrators can keep messages longer than the default.");

export class PolicyForm {
  loaded = false; // until then nothing can be saved: empty fields would erase the stored limits
  fields = {}; // name → { text, unit, units }
  preview = null; // the answer of a dry run
  #options;
  #stored = {}; // name → the value that the field was filled with
  #turn = 0;

  // api: policy(), tryPolicy(policy), setPolicy(policy), tryRemoval(), removePolicy().
  // `subject()` names the room, unless the limits are the cluster's.
  constructor({ id, limits, api, subject = () => "", aboutDefault, ask, draw, saved = () => {} }) {
    this.#options = { limits, api, subject, aboutDefault, ask, draw, saved };
    this.form = new Form(id, draw);
    this.#fill(null);
  }

  #fill(policy) {
    this.loaded = Boolean(policy);
    this.preview = null;
    for (const limit of this.#options.limits) {
      this.fields[limit.name] = toField(limit, policy?.[limit.name]);
      this.#stored[limit.name] = fromField(limit, this.fields[limit.name]).value;
    }
  }

  // Starts over with a stored policy, or with null. Whatever is under way is dropped.
  show(policy) {
    this.#turn += 1;
    this.#fill(policy);
    this.form.reset();
  }

  edit(name, change) {
    Object.assign(this.fields[name], change);
    this.preview = null;
    if (!this.form.busy) this.form.reject({ ...this.form.errors, [name]: "" });
    else this.#options.draw();
  }

  load() {
    return this.#receive(() => this.#options.api.policy());
  }

  #receive(request, done) {
    return this.form.run(async (isCurrent) => {
      const policy = await request();
      if (isCurrent()) this.#fill(policy);
    }, done);
  }

  // Previews the fields. Resolves to their policy if that worked.
  async dryRun() {
    if (!this.loaded || this.form.busy) return;
    const [policy, errors] = [{}, {}];
    for (const limit of this.#options.limits) {
      ({ value: policy[limit.name], error: errors[limit.name] } = fromField(limit, this.fields[limit.name]));
      // Somebody else may have changed a limit since the form was filled.
      if (policy[limit.name] === this.#stored[limit.name]) delete policy[limit.name];
    }
    if (Object.values(errors).some(Boolean)) return this.form.reject(errors);
    const isAnswered = await this.form.run(async (isCurrent) => {
      const preview = await this.#options.api.tryPolicy(policy).catch((problem) => {
        if (problem.values?.cause === "longer_than_cluster") return null;
        throw problem;
      });
      if (isCurrent()) this.preview = preview;
    });
    if (isAnswered) return this.preview ? policy : this.form.reject({ MaxAge: TOO_LONG });
  }

  async save() {
    const { limits, api, subject } = this.#options;
    const policy = await this.dryRun();
    if (!policy) return;
    const explain = sentences(previewText(this.preview), t("From then on, whatever exceeds a limit is deleted permanently."));
    const question = limits === CLUSTER_LIMITS ? t("Save these limits for all rooms?") : t("Save these limits for {room}?", { room: subject() });
    const texts = { question, explain, yes: t("Save"), done: t("Saved.") };
    await this.#change(texts, () => api.setPolicy(policy));
  }

  async useDefault() {
    if (!this.loaded || this.form.busy) return;
    const { limits, api, subject, aboutDefault } = this.#options;
    let preview = null;
    if (!(await this.form.run(async () => (preview = await api.tryRemoval())))) return;
    const explain = sentences(aboutDefault, previewText(preview));
    const question = limits === CLUSTER_LIMITS ? t("Use the default for all rooms?") : t("Use the default for {room}?", { room: subject() });
    const texts = { question, explain, yes: t("Use default"), done: t("The default now applies.") };
    await this.#change(texts, () => api.removePolicy().then(() => api.policy()));
  }

  async #change({ question, explain, yes, done }, request) {
    const turn = this.#turn;
    if (!(await this.#options.ask(question, { explain, yes, danger: true }))) return;
    if (turn !== this.#turn) this.form.setStatus(RELOADED, true);
    else if (await this.#receive(request, done)) this.#options.saved();
  }

  view() {
    const { form } = this;
    const dryRun = ({ target }) => this.dryRun().then(() => {
      focusInvalid(target.form);
      // In a dialog, the result may lie below the edge.
      if (this.preview) requestAnimationFrame(() => document.getElementById(`${form.id}-goes`)?.scrollIntoView({ block: "nearest" }));
    });
    return form.view(() => this.save(), html`
      <fieldset class="form limits" id="${form.id}-fields" aria-label=${t("Limits")} ?disabled=${!this.loaded}>
        ${this.#options.limits.map((limit) => this.#field(limit))}
        <div class="buttons">
          ${form.submitButton(t("Save"))}
          <button id="${form.id}-try" type="button" aria-disabled=${form.busy}
            @click=${dryRun}>${tc("verb", "Preview")}</button>
          <button id="${form.id}-remove" type="button" aria-disabled=${form.busy}
            @click=${() => this.useDefault()}>${t("Use default")}</button>
        </div>
      </fieldset>
      ${form.status()}
      <div class="status-line goes" id="${form.id}-goes" role="status">
        ${this.preview && previewView(this.preview)}
      </div>
    `);
  }

  #field({ name, label, empty }) {
    const { text, unit, units } = this.fields[name];
    const option = (each) => html`<option value=${each} .selected=${each === unit}>${UNIT_NAMES[each]}</option>`;
    return this.form.labelled({ name, label }, ({ id, invalid, noteID }) => html`
      <div class="form-pair">
        <input id=${id} name=${name} inputmode=${unit ? "decimal" : "numeric"} placeholder=${empty} autocomplete="off"
          aria-invalid=${invalid} aria-describedby=${noteID} ?readonly=${this.form.busy} .value=${text}
          @input=${({ target }) => this.edit(name, { text: target.value })} />
        ${unit && html`
          <select name="${name}Unit" aria-label="${label}: ${/* Translators: Of measurement, such as days or GiB. */ t("unit")}" ?disabled=${this.form.busy}
            @change=${({ target }) => this.edit(name, { unit: target.value })}>${keyed(units, String, option)}</select>
        `}
      </div>
    `);
  }
}

function previewView(preview) {
  const { Rooms } = preview;
  const row = (room) =>
    html`<li><a href=${permalink(room.Name)} dir="auto">${room.Name}</a>: ${roomPreviewText(room)}</li>`;
  return html`
    ${previewText(preview)}
    ${Rooms.length > 0 && html`<ul>${Rooms.slice(0, SHOWN_MAX).map(row)}</ul>`}
    ${Rooms.length > SHOWN_MAX && tn("and {count} more room", "and {count} more rooms", Rooms.length - SHOWN_MAX)}
  `;
}
