// For administrators: the rooms in which new people start. A section of the team's page.

import { t, tn } from "../text/i18n.js";
import { sortedNames } from "../text/names.js";
import { searchField } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";

const FILTER_FROM = 12; // rooms

const keepFromSubmitting = (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && event.preventDefault();

export class DefaultRooms {
  #app;
  #draw;
  #form;
  /** @type {import("../protocol.js").DefaultRooms | null} As the cluster has it. */
  #saved = null;
  #isChosen = false;
  /** @type {Set<string>} The ticked rooms, also those that the filter hides. */
  #ticked = new Set();
  #filter = "";

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("default-rooms", draw);
    app.store.on("rooms", () => this.#saved && draw());
  }

  enter() {
    return this.#show(() => this.#app.chat.defaultRooms());
  }

  leave() {
    [this.#saved, this.#filter] = [null, ""];
    this.#form.reset();
  }

  /** @param {() => Promise<import("../protocol.js").DefaultRooms>} call @param {string} [done] */
  async #show(call, done) {
    await this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const saved = await call();
      if (isCurrent()) [this.#saved, this.#isChosen, this.#ticked] = [saved, saved.Rooms !== null, new Set(saved.Rooms)];
    }, done);
  }

  #save() {
    return this.#show(() => this.#app.chat.setDefaultRooms(this.#isChosen ? [...this.#ticked] : null), t("Saved."));
  }

  /** @param {() => unknown} change */
  #edit(change) {
    change();
    this.#form.setStatus("");
  }

  view() {
    const [form, saved] = [this.#form, this.#saved];
    const open = [...this.#app.store.rooms].filter(([, { role, direct, archived }]) => !role && !direct && !archived).map(([name]) => name);
    const choice = (/** @type {boolean} */ isChosen, /** @type {string} */ label) => html`<label class="form-check">
      <input name="rule" type="radio" .checked=${isChosen === this.#isChosen}
        @change=${() => this.#edit(() => (this.#isChosen = isChosen))} />${label}</label>`;
    return html`<section>
      <h2 id="default-rooms-title">${t("Default rooms")}</h2>
      ${form.view(() => this.#save(), html`
        <p class="help">${t("New people can find and join any public room later. Those who are already here keep their rooms.")}</p>
        ${saved ? html`
          <div role="radiogroup" aria-labelledby="default-rooms-title">
            ${choice(false, t("New people start in all public rooms"))}
            ${choice(true, t("New people start only in the rooms that I choose"))}
          </div>
          ${this.#isChosen && this.#roomsView(open, saved)}
          <div class="buttons">${form.submitButton(t("Apply"))}</div>`
        : form.bad && html`<div class="buttons"><button type="button" @click=${() => this.enter()}>${t("Try again")}</button></div>`}
        ${form.status()}`)}
    </section>`;
  }

  /** @param {string[]} open The rooms that can be chosen. @param {import("../protocol.js").DefaultRooms} saved */
  #roomsView(open, { Rooms, Skipped }) {
    const { store } = this.#app;
    const labelOf = (/** @type {string} */ name) => store.rooms.get(name)?.title || name;
    // The saved rooms come first. A tick moves nothing, so the list stays still under the pointer.
    const all = [...new Set([...sortedNames(Rooms ?? []), ...sortedNames([...open, ...this.#ticked])])];
    const shown = all.filter((name) => `${name} ${labelOf(name)}`.toLowerCase().includes(this.#filter.trim().toLowerCase()));
    const filter = (/** @type {string} */ text) => {
      this.#filter = text;
      this.#draw();
    };
    const count = this.#ticked.size;
    return html`
      ${all.length >= FILTER_FROM && html`<div @keydown=${keepFromSubmitting}>
        ${searchField("default-rooms-filter", t("Find a room"), this.#filter, filter)}</div>`}
      <fieldset class="invite-rooms" id="default-rooms-list">
        <legend>${count ? tn("{count} room chosen", "{count} rooms chosen", count) : t("No room is chosen, so new people start in none.")}</legend>
        ${keyed(shown, String, (/** @type {string} */ name) => html`<label class="form-check">
          <input type="checkbox" .checked=${this.#ticked.has(name)}
            @change=${() => this.#edit(() => this.#ticked.delete(name) || this.#ticked.add(name))} />
          <span><bdi>${labelOf(name)}</bdi> ${Skipped.includes(name) && html`<small>${t("Archived or deleted, so nobody joins it")}</small>`}</span>
        </label>`)}
      </fieldset>`;
  }
}
