// Which rooms an assistant may read: all, or those that the person ticks.

import { roomIconName, roomOf, titleOf } from "../frame/rooms.js";
import { roomRank } from "../text/finding.js";
import { t } from "../text/i18n.js";
import { searchField } from "../ui/controls.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";

const FOUND_MAX = 100;

export class RoomChoice {
  #store;
  #draw;
  #query = "";
  /** @type {Set<string> | null} */
  #chosen = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ store }, draw) {
    this.#store = store;
    this.#draw = draw;
    store.on("rooms", () => this.#chosen && draw());
  }

  /** The rooms' names. Null: all rooms. */
  get chosen() {
    return this.#chosen && [...this.#chosen];
  }

  reset() {
    [this.#chosen, this.#query] = [null, ""];
  }

  view() {
    const option = (/** @type {boolean} */ isLimited, /** @type {string} */ label) => {
      const choose = () => {
        this.#chosen = isLimited ? new Set() : null;
        this.#draw();
      };
      return html`<label class="form-check">
        <input type="radio" name="reach" .checked=${isLimited === Boolean(this.#chosen)} @change=${choose} />${label}</label>`;
    };
    return html`<div class="form" role="radiogroup" aria-label=${t("What the assistant may read")}>
        ${option(false, t("Everything I can read, including private rooms and direct messages"))}${option(true, t("Only the rooms that I choose"))}
      </div>
      ${this.#chosen && this.#list(this.#chosen)}`;
  }

  /** @param {Set<string>} chosen */
  #list(chosen) {
    const title = (/** @type {string} */ name) => titleOf(this.#store, name);
    const found = [...this.#store.rooms.keys()].filter((name) => roomRank(title(name), this.#query) < Infinity);
    const shown = [...new Set([...chosen, ...found.slice(0, FOUND_MAX)])].sort((a, b) => title(a).localeCompare(title(b)));
    const search = (/** @type {string} */ query) => {
      this.#query = query;
      this.#draw();
    };
    const row = (/** @type {string} */ name) => html`<li><label class="form-check">
      <input type="checkbox" .checked=${chosen.has(name)} @change=${() => chosen.delete(name) || chosen.add(name)} />
      ${icon(roomIconName(roomOf(this.#store, name)))}${roomOf(this.#store, name).direct
        ? /* Translators: Marks a direct conversation in a list of rooms. */ t("{name} (direct)", { name: title(name) })
        : html`<bdi>${title(name)}</bdi>`}
    </label></li>`;
    // Enter in the search field would submit the form, and so give the consent.
    return html`<div class="form" @keydown=${(/** @type {KeyboardEvent} */ event) => event.key === "Enter" && event.preventDefault()}>
      ${searchField("connect-find", t("Find a room"), this.#query, search)}
      <ul class="entries grouped" aria-label=${t("Rooms")}>${keyed(shown, (/** @type {string} */ name) => name, row)}</ul>
      ${found.length > FOUND_MAX && html`<p class="help">${t("Search to find the other rooms.")}</p>`}
    </div>`;
  }
}
