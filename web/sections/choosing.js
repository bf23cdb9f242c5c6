// The dialog that moves several rooms into and out of a section at once.

import { Dialog } from "../dialogs/dialog.js";
import { roomIcon } from "../frame/parts.js";
import { isUnused, roomOf, titleOf } from "../frame/rooms.js";
import { roomRank } from "../text/finding.js";
import { t, tn } from "../text/i18n.js";
import { byName, lookalikeKey } from "../text/names.js";
import { searchField } from "../ui/controls.js";
import { hasMouse } from "../ui/element.js";
import { html, keyed } from "../ui/render.js";

const SHOWN_MAX = 300;

export class RoomChoice {
  #app;
  #sections;
  #moves;
  #dialog = new Dialog({ name: "section-choice", aboutID: null, view: () => this.#view() });
  #id = 0;
  #query = "";
  /** @type {Map<string, boolean>} The boxes that the user has set. Other rooms are left alone, also if another device moves them. */
  #chosen = new Map();

  /** @param {import("../app.js").App} app @param {import("./list.js").Sections} sections @param {import("./moves.js").Moves} moves */
  constructor(app, sections, moves) {
    this.#app = app;
    this.#sections = sections;
    this.#moves = moves;
    for (const topic of ["sidebar", "account"]) app.store.on(topic, () => this.#dialog.open && this.#draw());
  }

  /** @param {number} id The section's. */
  show(id) {
    [this.#id, this.#query, this.#chosen] = [id, "", new Map()];
    if (this.#section) this.#dialog.show(hasMouse() ? "input" : "button");
  }

  get #section() {
    return this.#sections.all.find(({ ID }) => ID === this.#id);
  }

  #draw() {
    if (this.#section) this.#dialog.draw();
    else this.#dialog.close();
  }

  /** @param {string[]} rooms @param {Event} event A checkbox has changed. */
  #choose(rooms, { target }) {
    for (const room of rooms) this.#chosen.set(room, /** @type {HTMLInputElement} */ (target).checked);
    this.#draw();
  }

  #view() {
    const { store } = this.#app;
    const name = this.#section?.Name ?? "";
    const places = new Map(this.#sections.all.flatMap(({ Name, Rooms }) => Rooms.map((room) => [room, Name])));
    const isIn = (/** @type {string} */ room) => places.get(room) === name && !roomOf(store, room).starred;
    const isChosen = (/** @type {string} */ room) => this.#chosen.get(room) ?? isIn(room);
    const wanted = lookalikeKey(this.#query.trim().replace(/^#/, ""));
    const found = [...store.rooms]
      .filter(([room, known]) => known.joined && !known.archived && !known.closed && !isUnused(room, known))
      .map(([room, { direct }]) => ({ room, title: titleOf(store, room), rank: isIn(room) ? 0 : direct ? 2 : 1 }))
      .filter(({ title }) => roomRank(title, wanted) < Infinity)
      .sort((a, b) => a.rank - b.rank || byName(a.title, b.title));
    const shown = found.slice(0, SHOWN_MAX).map(({ room }) => room);
    const moves = [...this.#chosen].filter(([room, is]) => is !== isIn(room)).map(([room, is]) => ({ room, section: is ? name : "" }));

    const search = (/** @type {string} */ text) => {
      this.#query = text;
      this.#draw();
    };
    const save = () => {
      this.#dialog.close();
      this.#moves.moveRooms(moves);
    };
    const row = (/** @type {string} */ room) => html`<label class="form-check">
      <input type="checkbox" .checked=${isChosen(room)} @change=${(/** @type {Event} */ event) => this.#choose([room], event)} />
      ${roomIcon(store, roomOf(store, room))}<bdi>${titleOf(store, room)}</bdi>
      ${!isIn(room) && html`<small class="note" dir="auto">${roomOf(store, room).starred ? t("Starred") : places.get(room)}</small>`}
    </label>`;
    return html`
      ${this.#dialog.heading(t("Rooms in {section}", { section: name }))}
      ${searchField("section-choice-filter", t("Find a room"), this.#query, search)}
      <div id="section-choice-rooms">
        <label class="form-check" ?hidden=${shown.length < 2}>
          <input type="checkbox" .checked=${shown.every(isChosen)} .indeterminate=${shown.some(isChosen) && !shown.every(isChosen)}
            @change=${(/** @type {Event} */ event) => this.#choose(shown, event)} /><b>${t("Select all")}</b>
        </label>
        ${keyed(shown, (/** @type {string} */ room) => room, row)}
        <p class="note" role="status">${!shown.length ? t("Nothing found.") : found.length > shown.length && t("Type a name to find more.")}</p>
      </div>
      <div class="acts">
        <button class="yes" id="section-choice-save" type="button" ?disabled=${!moves.length} @click=${save}>
          ${moves.length ? tn("Move {count} room", "Move {count} rooms", moves.length) : t("Save")}
        </button>
      </div>`;
  }
}
