// One's own profile, which colleagues see, and the switches for one's own settings.

import { pictureButtons } from "../files/picture-buttons.js";
import { people } from "../state/people.js";
import { isolated, t, tc, tx } from "../text/i18n.js";
import { localTime, statusEnd } from "../text/profile.js";
import { PERSON_SWITCHES } from "../text/switches.js";
import { roleText } from "../text/words.js";
import { avatar } from "../ui/avatar.js";
import { dateText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { nameView } from "../ui/person-name.js";
import { html } from "../ui/render.js";
import { SwitchSections } from "../ui/switches.js";

export class ProfilePage {
  #app;
  #form;
  #switches;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#form = new Form("picture", draw);
    const { chat } = app;
    this.#switches = new SwitchSections(PERSON_SWITCHES, { load: () => chat.settings(), save: (options) => chat.setSettings(options) }, draw);
    for (const topic of ["people", "team"]) app.store.on(topic, () => app.store.shown === "profile" && draw());
  }

  enter() {
    this.#form.reset();
    if (this.#app.store.account) this.#switches.enter();
  }

  leave() {
    this.#form.reset();
    this.#switches.leave();
  }

  view() {
    const { store, chat, files, editProfile, editStatus } = this.#app;
    if (!store.account) return html`<p class="help">${tx("<link>Log in</link> to see your profile.", { link: (text) => html`<a href="#//account">${text}</a>` })}</p>`;
    const { User, Role, CreatedAt } = store.account;
    const { DisplayName, Title, Status, StatusUntil, TimeZone } = people.get(User) ?? {};
    const save = (/** @type {Blob | null} */ blob) => chat.setAvatar(blob);
    const facts = [[t("Display name"), DisplayName], [tc("job", "Title"), Title], [t("Status"), Status && `${isolated(Status)} ${statusEnd({ StatusUntil })}`], [t("Local time"), localTime(TimeZone)]];
    return html`
      <div class="section-head">
        <div class="who profile" id="profile-facts">
          ${avatar(User)}
          <div>
            <h2>${nameView(User)}</h2>
            <p class="help"><bdi>@${User}</bdi> · ${roleText(Role)} · ${/* Translators: When the account was created. */ t("joined {date}", { date: dateText(new Date(CreatedAt)) })}</p>
          </div>
        </div>
        <div class="buttons">
          <button class="yes" id="to-edit-profile" type="button" aria-haspopup="dialog" @click=${editProfile}>${t("Edit profile")}</button>
          <button type="button" aria-haspopup="dialog" @click=${editStatus}>${t("Set a status")}</button>
          ${pictureButtons(this.#form, { noun: "picture", isSet: files.avatars.has(User), crop: true, save, ask: this.#app.ask })}
        </div>
      </div>
      ${this.#form.status()}
      <dl class="details">
        ${facts.map(([name, value]) => html`<dt>${name}</dt><dd><bdi class=${value ? null : "help"}>${value || t("Not set")}</bdi></dd>`)}
      </dl>
      ${this.#switches.view()}`;
  }
}
