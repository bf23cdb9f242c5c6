// Small templates that pages and dialogs share.

import { t } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { copy } from "./copy.js";
import { icon } from "./icons.js";
import { showMenu } from "./menu.js";
import { html } from "./render.js";

export const iconButton = ({ id, sign, label, run, opens = null, hidden = false }) =>
  html`<button class="icon-button" id=${id} type="button" aria-label=${label} title=${label} aria-haspopup=${opens}
    ?hidden=${hidden} @click=${run}>${icon(sign)}</button>`;

export const checkbox = (name, label) =>
  html`<label class="form-check"><input name=${name} type="checkbox" />${label}</label>`;

export const searchField = (id, label, value, search, placeholder = label) => html`
  <div class="filter" id=${id}>
    ${icon("search")}
    <input type="search" aria-label=${label} placeholder=${placeholder} maxlength="255" dir="auto" autocomplete="off"
      .value=${value} @input=${(event) => search(event.target.value)} />
  </div>
`;

// A secret or a link to be copied. The IDs are NAME-value and NAME-copy.
export const copyField = (name, label, value) => html`
  <div class="form-pair">
    <input id="${name}-value" aria-label=${label} data-secret readonly dir="ltr" autocomplete="off" spellcheck="false" .value=${value}
      @focus=${(event) => event.target.select()} />
    <button class="yes" id="${name}-copy" type="button"
      @click=${(event) => copy(value, event.currentTarget)}>${t("Copy")}</button>
  </div>
`;

// The button that opens the actions of a row. `items()` are as for `showMenu`.
export const rowMenu = (subject, busy, items) => html`
  <button class="icon-button" type="button" aria-haspopup="menu" aria-label=${t("Actions for {name}", { name: subject })}
    aria-disabled=${busy} @click=${(event) => busy || showMenu(event.currentTarget, items())}>${icon("more")}</button>
`;

// Replaces the content of a page that the server refuses.
export const refusalView = (page, problem) => html`
  <div class="refusal" id="${page}-barred">
    ${icon("lock")}
    <h2>${t("This page is for administrators")}</h2>
    <p class="help" id="${page}-barred-why">${errorText(problem)}</p>
    <a class="button yes" id="${page}-login" href="#//account" ?hidden=${problem.code !== "login_required"}>${t("Log in")}</a>
  </div>
`;
