// For administrators: who changed what, the newest first.

import { isRefusal } from "../state/rights.js";
import { errorText } from "../text/words.js";
import { refusalView, searchField } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { html, keyed } from "../ui/render.js";

const LOADED_MAX = 10_000;
const SHOWN_MAX = 200;

/** @typedef {{ ID: number, At: string, By: string, From: string, What: string, Of: string, Detail?: string }} Act */

/** @param {Act} act */
const actView = ({ At, By, From, What, Of, Detail }) => html`<li><div>
  <bdi class="label">${By || "On the server"}</bdi>: ${What} <bdi class="label">${Of}</bdi>
  <small><time datetime=${At}>${momentText(new Date(At))}</time>${From && ` · from ${From}`}${Detail && html` · <bdi>${Detail}</bdi>`}</small>
</div></li>`;

export class AuditPage {
  #chat;
  #draw;
  /** @type {Act[] | null} */
  #acts = null;
  /** @type {any} */
  #problem = null;
  #query = "";
  #turn = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ chat }, draw) {
    this.#chat = chat;
    this.#draw = draw;
  }

  async enter() {
    const turn = ++this.#turn;
    const [acts, problem] = await this.#chat.audit(LOADED_MAX).then((found) => [found.reverse(), null], (failure) => [null, failure]);
    if (turn !== this.#turn) return;
    [this.#acts, this.#problem] = [acts, problem];
    this.#draw();
  }

  leave() {
    this.#turn += 1;
    [this.#acts, this.#problem, this.#query] = [null, null, ""];
    this.#draw();
  }

  view() {
    const [problem, wanted] = [this.#problem, this.#query.trim().toLowerCase()];
    if (problem && isRefusal(problem)) return refusalView("audit", problem);
    if (problem) {
      return html`<p class="status-line bad" role="alert">
        ${errorText(problem)} <button type="button" @click=${() => this.enter()}>Try again</button></p>`;
    }
    if (!this.#acts) return html`<p class="help">Loading…</p>`;
    const found = this.#acts.filter(({ By, From, What, Of, Detail }) => [By, What, Of, From, Detail].join(" ").toLowerCase().includes(wanted));
    const search = (/** @type {string} */ text) => {
      this.#query = text;
      this.#draw();
    };
    return html`
      <div class="section-head">
        <div>
          <h2>What administrators and owners did</h2>
          <p class="help">An action is recorded before it runs, so it may have been refused.</p>
        </div>
        ${searchField("find-act", "Find a record", this.#query, search)}
      </div>
      <ul class="entries sessions" id="audit">${keyed(found.slice(0, SHOWN_MAX), (/** @type {Act} */ { ID }) => ID, actView)}</ul>
      <p class="help" role="status">
        ${!found.length && (wanted ? "No record matches." : "Nothing is recorded yet.")}
        ${found.length > SHOWN_MAX && `These are the newest ${SHOWN_MAX} of ${found.length.toLocaleString()}. Search to find the others.`}
      </p>`;
  }
}
