// For administrators: how many people were active in each month, and how many messages were posted.

import { isRefusal } from "../state/rights.js";
import { locale, t } from "../text/i18n.js";
import { numberText } from "../text/units.js";
import { errorText } from "../text/words.js";
import { refusalView } from "../ui/controls.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").MonthOfUse} Month */

const MONTHS_SHOWN = 13; // so that a month can be compared with that of the year before
const monthNames = new Intl.DateTimeFormat(locale, { month: "short", year: "numeric", timeZone: "UTC" });

export class UsagePage {
  #chat;
  #draw;
  /** @type {Month[] | null} */
  #months = null;
  /** @type {any} */
  #problem = null;
  #loads = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ chat }, draw) {
    this.#chat = chat;
    this.#draw = draw;
  }

  async enter() {
    const load = ++this.#loads;
    const [months, problem] = await this.#chat.usage().then((found) => [found, null], (failure) => [null, failure]);
    if (load !== this.#loads) return;
    [this.#months, this.#problem] = [months, problem];
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    [this.#months, this.#problem] = [null, null];
  }

  view() {
    const [months, problem] = [this.#months?.slice(-MONTHS_SHOWN).reverse() ?? [], this.#problem];
    if (problem && isRefusal(problem)) return refusalView("usage", problem);
    const cell = (/** @type {Month} */ month, /** @type {"ActivePeople" | "Messages"} */ figure) => html`<td><div>
      <span>${numberText(month[figure])}</span>
      <progress aria-hidden="true" value=${month[figure]} max=${Math.max(1, ...months.map((each) => each[figure]))}></progress>
    </div></td>`;
    return html`
      <h2 id="usage-title">${t("Usage")}</h2>
      <p class="help">${this.#months?.length === 0 ? t("Nobody has been active yet.") : t("A person is active in a month in which they log in or read a room.")}</p>
      ${problem && html`<p class="status-line bad" role="alert">
        ${errorText(problem)} <button type="button" @click=${() => this.enter()}>${t("Try again")}</button></p>`}
      <table class="usage" aria-labelledby="usage-title" ?hidden=${!months.length}>
        <thead><tr><th scope="col">${t("Month")}</th><th scope="col">${t("Active people")}</th><th scope="col">${t("Messages")}</th></tr></thead>
        <tbody id="usage">${months.map((month) => html`<tr>
          <th scope="row">${monthNames.format(new Date(`${month.Month}-01`))}</th>${cell(month, "ActivePeople")}${cell(month, /* untranslated */ "Messages")}
        </tr>`)}</tbody>
      </table>`;
  }
}
