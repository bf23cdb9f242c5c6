// For administrators: the three switches for what members may do.

import { isRefusal } from "../state/rights.js";
import { refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** @type {[import("../slot-items.js").MemberRight, string, string][]} Each switch with its label and its hint. */
const SWITCHES = [
  ["Rooms", "Retitle and archive public rooms that they created", "Not rooms that an administrator has archived or limited to announcements, nor those that began with a message or before version 0.5.0."],
  ["Invites", "Invite people", "A link lets up to 25 people join as members. You see all links under Team. Turning this off revokes those of members."],
  ["Emoji", "Add emoji", "They can remove only their own."],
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
    store.on("member-rights", () => store.shown === "permissions" && this.enter());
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
    const [rooms, invites, emoji] = SWITCHES.map(([name]) => (name in values === this.#switches?.[name] ? undefined : name in values));
    await this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const switches = await this.#chat.setMemberRights({ rooms, invites, emoji });
      if (isCurrent()) this.#switches = switches;
    }, "Saved.");
  }

  view() {
    const [form, switches] = [this.#form, this.#switches];
    if (this.#refusal) return refusalView("permissions", this.#refusal);
    if (!switches) return form.status();
    return form.view(this.#save.bind(this), html`
      <div><h2>What members may do</h2><p class="help">External people, guests and bots get none of these rights.</p></div>
      ${SWITCHES.map(([name, label, hint]) => html`<div class="form-field">
        <label class="form-check">
          <input name=${name} type="checkbox" .checked=${switches[name]} aria-describedby="permissions-${name}" />${label}
        </label>
        <small id="permissions-${name}">${hint}</small>
      </div>`)}
      <div class="buttons">${form.submitButton("Save")}</div>
      ${form.status()}`);
  }
}
