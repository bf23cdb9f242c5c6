// The administrators' page of the team: its name, its logo, who gets in, and the invite links.

import { untilText } from "../ui/external.js";
import { pictureButtons } from "../files/picture-buttons.js";
import { isRefusal } from "../state/rights.js";
import { sortedNames } from "../text/names.js";
import { refusalView } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";
import { logo, teamName } from "../team/brand.js";
import { closedChoice } from "../team/closed.js";

const ENDED = { expired: "Expired", "used up": "Used up", void: "Its creator is no longer an administrator" };

export class TeamPage {
  #app;
  #draw;
  #profile;
  #access;
  #list;
  #invites = null;
  #refusal = null;
  #loads = 0;

  constructor(app, draw) {
    const { store } = (this.#app = app);
    this.#draw = draw;
    this.#profile = new Form("team-profile", draw);
    this.#access = new Form("team-access", draw);
    this.#list = new Form("invites", draw);
    store.on("team", draw);
    store.on("invites", () => {
      this.#list.reset();
      if (store.shown === "team") this.enter();
    });
  }

  async enter() {
    const load = ++this.#loads;
    try {
      const invites = await this.#app.chat.team.invites();
      if (load === this.#loads) this.#invites = invites;
    } catch (problem) {
      if (load !== this.#loads) return;
      if (isRefusal(problem)) this.#refusal = problem;
      else this.#list.fail(problem);
    }
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    this.#invites = this.#refusal = null;
    this.#profile.reset();
    this.#access.reset();
    this.#list.reset();
  }

  view() {
    if (this.#refusal) return refusalView("team", this.#refusal);
    if (!this.#invites) return this.#list.status();
    return html`
      ${this.#profileView()}
      ${this.#accessView()}
      <section>
        <div class="section-head">
          <div><h2>Invite links</h2><p class="help">Accounts stay when their link is revoked.</p></div>
          <button class="yes" type="button" aria-haspopup="dialog"
            @click=${() => this.#app.invite()}>Invite people</button>
        </div>
        ${this.#list.status()}
        <ul class="entries sessions" id="invites">
          ${keyed(this.#invites, ({ ID }) => ID, (invite) => this.#inviteView(invite))}
        </ul>
        ${!this.#invites.length && html`<p class="help">There are no invite links.</p>`}
      </section>`;
  }

  #profileView() {
    const { store, chat } = this.#app;
    const form = this.#profile;
    const rename = async ({ name }) => {
      await form.run(async () => store.setTeam(await chat.team.rename(name)), "The name was saved.");
    };
    const save = (blob) => chat.setLogo(blob);
    return html`
      <div class="section-head">
        <div class="who profile">${logo(store)}<h2><bdi>${teamName(store)}</bdi></h2></div>
        <div class="buttons">${pictureButtons(form, { noun: "logo", isSet: store.team.Logo, crop: false, save })}</div>
      </div>
      <section>
        ${form.view(rename, html`
          ${form.labelled({ name: "name", label: "Team name", codes: /^name_/ }, ({ id, invalid, noteID }) => html`
            <div class="form-pair">
              <input id=${id} name="name" maxlength="60" dir="auto" .value=${store.team.Name} aria-invalid=${invalid}
                aria-describedby=${noteID} />
              ${form.submitButton("Save")}
            </div>`)}
          ${form.status()}
        `)}
      </section>`;
  }

  #accessView() {
    const { store, chat } = this.#app;
    const form = this.#access;
    const save = async ({ closed }) => {
      const done = closed ? "The team is closed. Existing accounts stay." : "The team is open.";
      await form.run(async () => store.setTeam(await chat.team.setClosed(Boolean(closed))), done);
      return true; // The box shows what holds again, also after a refusal.
    };
    return html`<section>
      <h2>Who gets in</h2>
      ${form.view(save, html`
        ${closedChoice({ id: "team-closed", closed: store.team.Closed, nodeAuth: store.nodeAuth })}
        <div class="buttons">${form.submitButton("Apply")}</div>
        ${form.status()}
      `)}
    </section>`;
  }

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
      await this.#list.run(() => this.#app.chat.team.revoke(ID), "The link no longer works.");
      this.enter();
    };
    return html`<li>
      <div><bdi>${By || "Administrator"}</bdi>, ${created}<small>${facts.join(" · ")}</small></div>
      <button type="button" aria-label="${action} the link of ${created}" aria-disabled=${this.#list.busy}
        @click=${revoke}>${action}</button>
    </li>`;
  }
}
