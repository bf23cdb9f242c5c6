// Whether people's notifications are paused, and the element <paused-note>, which says so on a person's card.

import { t } from "../text/i18n.js";
import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";

/** @typedef {import("../protocol.js").Availability} Availability */

const FRESH_MS = 30_000;

export class Availabilities {
  #app;
  /** @type {Map<string, { askedAt: number, value?: Availability }>} */
  #known = new Map();

  /** @param {Pick<import("../app.js").App, "store" | "chat">} app */
  constructor(app) {
    this.#app = app;
    app.store.on("owner", () => this.#known.clear());
  }

  /** Returns what is known now. If that is old, it asks, and the composers are drawn again. @param {string} user */
  of(user) {
    const { askedAt = -Infinity, value } = this.#known.get(user) ?? {};
    if (Date.now() - askedAt >= FRESH_MS) this.ask(user).then(() => this.#app.store.changed("composer"));
    return value;
  }

  /** Resolves to undefined if the node does not tell. @param {string} user */
  async ask(user) {
    const known = { ...this.#known.get(user), askedAt: Date.now() };
    this.#known.set(user, known);
    return (known.value = await this.#app.chat.availability(user).catch(() => undefined));
  }
}

/** @param {Availabilities} known */
export function definePausedNote(known) {
  customElements.define("paused-note", class extends HTMLElement {
    async connectedCallback() {
      const answer = await known.ask(/** @type {any} */ (this).user);
      render(answer?.Paused && html`<p>${icon("bell-off")}${t("Notifications are paused")}</p>`, this);
    }
  });
}
