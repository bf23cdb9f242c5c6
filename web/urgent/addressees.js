// The element <urgent-addressees>: who has seen an urgent message, and whom it cannot ring.
// No frame tells that somebody else has read a message, so it asks again while it is in view and somebody has not.

import { icon } from "../ui/icons.js";
import { html, render } from "../ui/render.js";
import { stateTexts } from "./words.js";

const RINGING_MS = 3000;
const WAITING_MS = 30_000;
/** @type {Record<string, string>} */
const ICONS = { seen: "check", ringing: "bell", unseen: "clock" };

/** @param {import("../app.js").App} app */
export function defineAddressees({ chat }) {
  // A room of alerts has many such messages, and only those in view cost a request.
  const inView = new IntersectionObserver((changes) => {
    for (const { target, isIntersecting } of changes) /** @type {Addressees} */ (target).follow(isIntersecting);
  });

  class Addressees extends HTMLElement {
    #timer = 0;
    #turn = 0;

    connectedCallback() {
      inView.observe(this);
    }

    disconnectedCallback() {
      inView.unobserve(this);
      this.follow(false);
    }

    /** @param {boolean} isOn */
    async follow(isOn) {
      clearTimeout(this.#timer);
      const turn = ++this.#turn;
      if (!isOn) return;
      const pauseMs = document.hidden ? RINGING_MS : await this.#load();
      if (pauseMs && turn === this.#turn) this.#timer = setTimeout(() => this.follow(true), pauseMs);
    }

    /** Returns the time until it should ask again, or 0. */
    async #load() {
      try {
        const people = await chat.urgentAddressees(/** @type {any} */ (this).message);
        render(stateTexts(people).map(({ state, text }) => html`<span data-state=${state}>${icon(ICONS[state] ?? "bell-off")}${text}</span>`), this);
        if (people.some(({ State }) => State === "ringing")) return RINGING_MS;
        return people.some(({ State }) => State !== "seen") ? WAITING_MS : 0;
      } catch (problem) {
        return /** @type {any} */ (problem).passing ? RINGING_MS : 0;
      }
    }
  }
  customElements.define("urgent-addressees", Addressees);
}
