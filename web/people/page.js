// Everybody in the team, for everybody: found by name or title. A click opens the person's card.

import { presenceAvatar } from "../frame/parts.js";
import { people } from "../state/people.js";
import { t, tn, tx } from "../text/i18n.js";
import { botTag } from "../ui/bot-tag.js";
import { searchField } from "../ui/controls.js";
import { soon } from "../ui/element.js";
import { externalTag } from "../ui/external.js";
import { nameView } from "../ui/person-name.js";
import { html, keyed } from "../ui/render.js";
import { showCard } from "./card.js";

const STEP = 100; // rows drawn at first, and added by "Show more"

/** @typedef {import("../state/people.js").Person} Person */

export class PeoplePage {
  #app;
  #draw;
  #query = "";
  #limit = STEP;
  #isShown = false;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    const drawSoon = soon(draw);
    for (const topic of ["people", "presence"]) app.store.on(topic, () => this.#isShown && drawSoon());
  }

  enter() {
    this.#isShown = true;
    this.#search("");
  }

  leave() {
    this.#isShown = false;
    this.#draw();
  }

  /** @param {string} query */
  #search(query, limit = STEP) {
    [this.#query, this.#limit] = [query, limit];
    this.#draw();
  }

  /** @param {Person} person */
  #row({ User, Title, Status, Disabled }) {
    const { store } = this.#app;
    const open = (/** @type {{ currentTarget: HTMLElement }} */ event) =>
      showCard(this.#app, event.currentTarget, { User });
    return html`<li><button type="button" aria-haspopup="dialog" @click=${open}>
      ${presenceAvatar(store, User)}
      <span>
        <strong>${nameView(User)} ${botTag({ User })}${externalTag(people.get(User))}</strong>
        <span class="hidden">${store.online.has(User) && ` ${t("online")}`}</span>
        <small><bdi>${Disabled ? t("Deactivated") : Title || `@${User}`}</bdi></small>
        ${Status && !Disabled && html`<small><bdi>${Status}</bdi></small>`}
      </span>
    </button></li>`;
  }

  view() {
    if (!this.#isShown) return null;
    if (!this.#app.store.account) return html`<p class="help">${tx("<link>Log in</link> to see who is here.", { link: (text) => html`<a href="#//account">${text}</a>` })}</p>`;
    // Those who have left are found, but not listed.
    const found = people.find(this.#query, { titles: true, disabled: this.#query.trim() !== "" });
    const none = people.size ? t("Nobody matches “{query}”.", { query: this.#query }) : t("The list of people has not loaded yet.");
    const count = tn("{count} person", "{count} people", found.length);
    const search = (/** @type {string} */ text) => this.#search(text);
    const row = (/** @type {Person} */ person) => this.#row(person);
    return html`
      <div class="section-head">
        ${searchField("find-person", /* Translators: The title is a job title. */ t("Find by name or title"), this.#query, search)}
        <button id="people-edit" type="button" aria-haspopup="dialog"
          @click=${this.#app.editProfile}>${t("Edit your profile")}</button>
      </div>
      <p class="help" id="people-count" role="status">${found.length ? count : none}</p>
      <ul id="people" aria-label=${t("People")}>
        ${keyed(found.slice(0, this.#limit), (/** @type {Person} */ { ID }) => ID, row)}
      </ul>
      ${found.length > this.#limit && html`<button id="people-more" type="button"
        @click=${() => this.#search(this.#query, this.#limit + STEP)}>${t("Show more")}</button>`}`;
  }
}
