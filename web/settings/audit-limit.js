// For administrators: after how many days records leave the audit log.

import { t, tn } from "../text/i18n.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

// As in chat/audit/limit.py.
const DAYS_MIN = 7;
const DAYS_MAX = 36_500;

export class AuditLimit {
  #app;
  #form;
  #saved;
  /** @type {import("../protocol.js").AuditLimit | null} Until it is known, an empty field would remove the limit. */
  #limit = null;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {() => void} saved */
  constructor(app, draw, saved) {
    this.#app = app;
    this.#saved = saved;
    this.#form = new Form("audit-limit", draw);
  }

  enter() {
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const limit = await this.#app.chat.auditLimit();
      if (isCurrent()) this.#limit = limit;
    });
  }

  leave() {
    this.#limit = null;
    this.#form.reset();
  }

  /** @param {number | null} days */
  async #save(days) {
    const { MaxDays = null, Paused = false } = this.#limit ?? {};
    if (days && (Paused || days < (MaxDays ?? Infinity))) {
      const question = tn("Remove all records that are older than {count} day?", "Remove all records that are older than {count} days?", days);
      if (!(await this.#app.ask(question, { explain: t("This cannot be undone."), yes: t("Remove"), danger: true }))) return;
    }
    if (await this.#form.run(async () => (this.#limit = await this.#app.chat.setAuditLimit(days)), t("Saved."))) this.#saved();
  }

  view() {
    const [form, limit] = [this.#form, this.#limit];
    if (!limit) return form.bad && form.status();
    const hint = limit.Paused
      ? t("Nothing is removed since the chat was recovered. Apply the limit again to resume.")
      : t("Records hold names and IP addresses. Leave the field empty to keep them permanently.");
    return form.view((/** @type {Record<string, string>} */ { days }) => this.#save(days ? Number(days) : null), html`
      ${form.labelled({ name: "days", label: t("Days to keep records"), hint, codes: /^max_days_/ }, (/** @type {any} */ { id, invalid, noteID }) => html`
        <div class="audit-limit">
          <input id=${id} name="days" type="number" min=${DAYS_MIN} max=${DAYS_MAX} placeholder=${t("no limit")} value=${limit.MaxDays ?? ""}
            aria-invalid=${invalid} aria-describedby=${noteID} />
          ${form.submitButton(t("Apply"))}
        </div>`)}
      ${form.status()}
    `);
  }
}
