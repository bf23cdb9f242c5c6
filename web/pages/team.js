// The administrators' page of the team: its name, its logo, who gets in, and the invite links.

import { pictureButtons } from "../files/picture-buttons.js";
import { memberMay } from "../state/member-rights.js";
import { t } from "../text/i18n.js";
import { TEAM_SWITCHES } from "../text/switches.js";
import { refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { SwitchSections } from "../ui/switches.js";
import { logo, teamName } from "../team/brand.js";
import { closedChoice } from "../team/closed.js";
import { DefaultRooms } from "../team/default-rooms.js";
import { FileTextsProgress } from "../team/file-texts.js";
import { InviteList } from "../team/invite-list.js";

export class TeamPage {
  #app;
  #profile;
  #access;
  #switches;
  #fileTexts;
  #rooms;
  #list;

  constructor(app, draw) {
    const { store, chat } = (this.#app = app);
    this.#profile = new Form("team-profile", draw);
    this.#access = new Form("team-access", draw);
    this.#fileTexts = new FileTextsProgress(chat, draw);
    const save = (options) => chat.setTeamSettings(options).finally(() => store.shows("team") && this.#fileTexts.enter());
    this.#switches = new SwitchSections(TEAM_SWITCHES, { load: () => chat.teamSettings(), save }, draw);
    this.#rooms = new DefaultRooms(app, draw);
    this.#list = new InviteList(app, draw, "team");
    store.on("team", draw);
    store.on("team", () => store.shows("team") && this.#switches.enter());
  }

  enter() {
    this.#rooms.enter();
    this.#switches.enter();
    this.#fileTexts.enter();
    return this.#list.enter();
  }

  leave() {
    this.#profile.reset();
    this.#access.reset();
    this.#switches.leave();
    this.#fileTexts.leave();
    this.#rooms.leave();
    this.#list.leave();
  }

  view() {
    // Members who may invite get a list too, but nothing else on this page is for them.
    const refusal = memberMay(this.#app.store, "Invites") ? { code: "admin_only" } : this.#list.refusal;
    if (refusal) return refusalView("team", refusal);
    if (!this.#list.invites) return this.#list.view();
    return html`
      ${this.#profileView()}
      ${this.#accessView()}
      <section>${this.#list.view()}</section>
      ${this.#rooms.view()}
      ${this.#switches.view({ SearchInFiles: this.#fileTexts.view() })}`;
  }

  #profileView() {
    const { store, chat } = this.#app;
    const form = this.#profile;
    const rename = async ({ name }) => {
      await form.run(async () => store.setTeam(await chat.renameTeam(name)), t("The name was saved."));
    };
    const save = (blob) => chat.setLogo(blob);
    return html`
      <div class="section-head">
        <div class="who profile">${logo(store)}<h2><bdi>${teamName(store)}</bdi></h2></div>
        <div class="buttons">${pictureButtons(form, { noun: "logo", isSet: store.team.Logo, crop: false, save, ask: this.#app.ask })}</div>
      </div>
      <section>
        ${form.view(rename, html`
          ${form.labelled({ name: "name", label: t("Team name"), codes: /^name_/ }, ({ id, invalid, noteID }) => html`
            <div class="form-pair">
              <input id=${id} name="name" maxlength="60" dir="auto" .value=${store.team.Name} aria-invalid=${invalid}
                aria-describedby=${noteID} />
              ${form.submitButton(t("Save"))}
            </div>`)}
          ${form.status()}
        `)}
      </section>`;
  }

  #accessView() {
    const { store, chat } = this.#app;
    const form = this.#access;
    const save = async ({ closed }) => {
      const done = closed ? /* Translators: Closed means that only invited people can join. */ t("The team is closed. Existing accounts stay.") : t("The team is open.");
      await form.run(async () => store.setTeam(await chat.setClosed(Boolean(closed))), done);
      return true; // The box shows what holds again, also after a refusal.
    };
    return html`<section>
      <h2>${t("Who can join")}</h2>
      ${form.view(save, html`
        ${closedChoice({ id: "team-closed", closed: store.team.Closed, nodeAuth: store.nodeAuth })}
        <div class="buttons">${form.submitButton(t("Apply"))}</div>
        ${form.status()}
      `)}
    </section>`;
  }
}
