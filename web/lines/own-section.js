// On the page Account: who has had a way into it. Nobody can remove anything from this list.

import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { html } from "../ui/render.js";
import { lineView } from "./views.js";
import { ownText } from "./words.js";

const PAGE = 10;

export class OwnLines {
  /** @type {import("../protocol.js").Line[]} */
  #lines = [];
  #hasMore = false;
  #problem = "";
  #turn = 0;
  #app;
  #draw;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
  }

  enter() {
    return this.#read([]);
  }

  leave() {
    this.#turn += 1;
    [this.#lines, this.#problem] = [[], ""];
  }

  /** @param {import("../protocol.js").Line[]} newer */
  async #read(newer) {
    const turn = ++this.#turn;
    try {
      const page = await this.#app.chat.ownLines({ limit: PAGE, before: newer.at(-1)?.ID });
      if (turn === this.#turn) [this.#lines, this.#hasMore, this.#problem] = [[...newer, ...page], page.length >= PAGE, ""];
    } catch (problem) {
      if (turn === this.#turn) this.#problem = errorText(problem);
    }
    this.#draw();
  }

  view() {
    return (this.#lines.length > 0 || this.#problem) && html`
      <section id="own-lines">
        <div class="section-head">
          <div>
            <h2>${t("Access by others")}</h2>
            <p class="help">${t("Nobody can delete from this list. If something surprises you, change your password and revoke the tokens below.")}</p>
          </div>
        </div>
        ${this.#lines.map((line) => html`<p class="room-line">${lineView(line, ownText(this.#app.store, line))}</p>`)}
        ${this.#problem && html`<p class="status-line bad" role="alert">${this.#problem}</p>`}
        ${this.#hasMore && html`<button type="button" @click=${() => this.#read(this.#lines)}>${t("Show more")}</button>`}
      </section>`;
  }
}
