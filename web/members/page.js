// For administrators: the switches for what members may do.

import { isRefusal } from "../state/rights.js";
import { t, tc } from "../text/i18n.js";
import { refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** @type {[import("../slot-items.js").MemberRight, string, string][]} Each switch with its label and its hint. */
const SWITCHES = [
  [/* untranslated */ "Invites", tc("permission", "Invite people"), t("A link lets up to 25 people join as members. A room’s owners can also invite external people to it. You see all links under Team. Turning this off revokes the links that members created.")],
  [/* untranslated */ "Emoji", t("Add emoji"), t("Members can remove only the emoji that they added.")],
];

export class PermissionsPage {
  #chat;
  #draw;
  #form;
  /** @type {import("../protocol.js").MemberRights | null} */
  #switches = null;
  /** @type {unknown} */
  #refusal = null;
  #loads = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ store, chat }, draw) {
    this.#chat = chat;
    this.#draw = draw;
    this.#form = new Form("permissions", draw);
    store.on("member-rights", () => store.shows("permissions") && this.enter());
  }

  async enter() {
    const load = ++this.#loads;
    const { switches, problem } = await this.#chat.memberRights().then(
      (answer) => ({ switches: answer, problem: null }),
      (thrown) => ({ switches: null, problem: thrown }),
    );
    if (load !== this.#loads) return;
    if (switches) this.#switches = switches;
    else if (isRefusal(problem)) this.#refusal = problem;
    else this.#form.fail(problem);
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    this.#switches = this.#refusal = null;
    this.#form.reset();
  }

  /** @param {Record<string, string>} values */
  async #save(values) {
    // Unchanged switches are left out, so the audit log names only what was changed.
    const [invites, emoji] = SWITCHES.map(([name]) => (name in values === this.#switches?.[name] ? undefined : name in values));
    await this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const switches = await this.#chat.setMemberRights({ invites, emoji });
      if (isCurrent()) this.#switches = switches;
    }, t("Saved."));
  }

  view() {
    const [form, switches] = [this.#form, this.#switches];
    if (this.#refusal) return refusalView("permissions", this.#refusal);
    if (!switches) return form.status();
    return form.view(this.#save.bind(this), html`
      <div><h2>${t("What members may do")}</h2><p class="help">${t("External people, guests and bots get none of these rights.")}</p></div>
      ${SWITCHES.map(([name, label, hint]) => html`<div class="form-field">
        <label class="form-check">
          <input name=${name} type="checkbox" .checked=${switches[name]} aria-describedby="permissions-${name}" />${label}
        </label>
        <small id="permissions-${name}">${hint}</small>
      </div>`)}
      <div class="buttons">${form.submitButton(t("Save"))}</div>
      ${form.status()}`);
  }
}
