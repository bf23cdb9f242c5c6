// Stands in for a page, or a section of one, whose code is loaded when it is first shown.

import { t } from "../text/i18n.js";
import { notLoadedText, whenConnected } from "./not-loaded.js";
import { loader } from "./on-demand.js";
import { html } from "./render.js";

/** @typedef {import("../slot-items.js").Page} Page */

export class LazyPage {
  /** @type {Page | undefined} */
  #page;
  #isShown = false;
  #hasFailed = false;
  #draw;
  #retry = () => this.#isShown && this.#hasFailed && this.enter();

  /** @param {(draw: () => void) => Promise<Page>} load @param {() => void} draw */
  constructor(load, draw) {
    this.load = loader(async () => (this.#page = await load(draw)));
    this.#draw = draw;
  }

  async enter() {
    this.#isShown = true;
    this.#hasFailed = !(await this.load());
    if (this.#hasFailed) whenConnected(this.#retry);
    if (this.#isShown) this.#page?.enter();
    this.#draw();
  }

  leave() {
    this.#isShown = false;
    this.#page?.leave();
  }

  view() {
    if (!this.#hasFailed) return this.#page?.view();
    return html`<p class="status-line bad" role="alert">
      ${notLoadedText(t("This page could not be loaded. If the chat was upgraded meanwhile, reload it."))}${" "}
      <button type="button" @click=${() => this.enter()}>${t("Try again")}</button>
    </p>`;
  }
}
