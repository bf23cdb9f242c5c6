// For administrators: how long messages are kept.

import { retentionCalls } from "../state/lookups.js";
import { isRefusal } from "../state/rights.js";
import { t } from "../text/i18n.js";
import { CLUSTER_LIMITS } from "../text/policy.js";
import { errorText } from "../text/words.js";
import { refusalView } from "../ui/controls.js";
import { PolicyForm } from "../ui/policy-form.js";
import { html } from "../ui/render.js";

const RETRY_MS = 2000;

export class RetentionPage {
  #store;
  #chat;
  #draw;
  #policy;
  /** @type {any} */
  #problem = null;
  #turn = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#store = app.store;
    this.#chat = app.chat;
    this.#draw = draw;
    this.#policy = new PolicyForm({
      id: "retention",
      limits: CLUSTER_LIMITS,
      api: retentionCalls(app.chat),
      aboutDefault: t("Messages will be kept forever, except in rooms with their own limits."),
      ask: app.ask,
      draw,
    });
  }

  async enter() {
    const turn = ++this.#turn;
    const [policy, problem] = await retentionCalls(this.#chat).policy().then((/** @type {object} */ found) => [found, null], (/** @type {any} */ failure) => [null, failure]);
    if (turn !== this.#turn) return;
    this.#problem = problem;
    if (policy) this.#policy.show(policy);
    else if (!isRefusal(problem)) setTimeout(() => turn === this.#turn && this.enter(), RETRY_MS);
    this.#draw();
  }

  leave() {
    this.#turn += 1;
    this.#problem = null;
    this.#policy.show(null);
  }

  view() {
    if (!this.#store.shows("retention")) return null;
    if (this.#problem && isRefusal(this.#problem)) return refusalView("retention", this.#problem);
    return html`
      <p class="status-line bad" role="status">${this.#problem && errorText(this.#problem)}</p>
      <h2>${t("Message history")}</h2>
      <p class="help">${t("These limits apply to all rooms combined. When one is exceeded, the oldest messages or rooms are deleted.")}</p>
      ${this.#policy.view()}`;
  }
}
