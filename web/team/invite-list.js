// The list of invite links: all for an administrator, and their own for a member.

import { isRefusal } from "../state/rights.js";
import { sortedNames } from "../text/names.js";
import { momentText } from "../ui/element.js";
import { untilText } from "../ui/external.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";

/** @typedef {import("../protocol.js").Answers["GET"]["invites"][number]} Invite */

/** @type {Record<string, string>} */
const ENDED = { expired: "Expired", "used up": "Used up", void: "Its creator is no longer an administrator" };

export class InviteList {
  /** @type {Invite[] | null} Null until they are loaded. */
  invites = null;
  /** @type {unknown} Why the user may not see them. */
  refusal = null;
  #app;
  #draw;
  #form;
  #loads = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {string} page The name of the page that shows it. */
  constructor(app, draw, page) {
    const { store } = (this.#app = app);
    this.#draw = draw;
    this.#form = new Form(page === "team" ? "invites" : page, draw);
    const reload = () => {
      this.#form.reset();
      if (store.shown === page) this.enter();
    };
    for (const topic of ["invites", "member-rights"]) store.on(topic, reload);
  }

  async enter() {
    const load = ++this.#loads;
    try {
      const invites = await this.#app.chat.team.invites();
      if (load === this.#loads) [this.invites, this.refusal] = [invites, null];
    } catch (problem) {
      if (load !== this.#loads) return;
      if (isRefusal(/** @type {any} */ (problem))) this.refusal = problem;
      else this.#form.fail(problem);
    }
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    this.invites = this.refusal = null;
    this.#form.reset();
  }

  view() {
    if (!this.invites) return this.#form.status();
    return html`
      <div class="section-head">
        <div><h2>Invite links</h2><p class="help">Accounts stay when their link is revoked.</p></div>
        <button class="yes" type="button" aria-haspopup="dialog"
          @click=${() => this.#app.invite()}>Invite people</button>
      </div>
      ${this.#form.status()}
      <ul class="entries sessions" id=${this.#form.id}>
        ${keyed(this.invites, (/** @type {Invite} */ { ID }) => ID, this.#inviteView.bind(this))}
      </ul>
      ${!this.invites.length && html`<p class="help">There are no invite links.</p>`}`;
  }

  /** @param {Invite} invite */
  #inviteView({ ID, By, CreatedAt, ExpiresAt, Uses, Used, Rooms, State, Role, Until }) {
    const action = State === "valid" ? "Revoke" : "Remove";
    const created = momentText(new Date(CreatedAt));
    const facts = [
      ENDED[State] ?? `Valid until ${momentText(new Date(ExpiresAt))}`,
      ...(Role === "external" ? [`External${Until ? `, ${untilText(Until)}` : ""}`] : []),
      `${Used}${Uses ? ` of ${Uses}` : ""} joined`,
      ...sortedNames(Rooms).map((room) => `#${room}`),
    ];
    const revoke = async () => {
      await this.#form.run(() => this.#app.chat.team.revoke(ID), "The link no longer works.");
      this.enter();
    };
    return html`<li>
      <div><bdi>${By || "Administrator"}</bdi>, ${created}<small>${facts.join(" · ")}</small></div>
      <button type="button" aria-label="${action} the link of ${created}" aria-disabled=${this.#form.busy}
        @click=${revoke}>${action}</button>
    </li>`;
  }
}
