// The choice of the group that an incoming webhook's critical alerts ring, in the dialog of a room's webhooks.

import { teamLists } from "../state/team-lists.js";
import { t } from "../text/i18n.js";
import { html } from "../ui/render.js";

const FIELD = {
  name: "urgentFor",
  label: t("Group on call"),
  hint: t("Critical alerts of Alertmanager and Grafana ring this group through quiet times, until they are seen."),
  codes: /^urgent/,
};

/** A team without groups has nothing to choose. @param {string} [chosen] */
export const offersUrgency = (chosen) => teamLists.groups.size > 0 || Boolean(chosen);

/** @param {import("../ui/form.js").Form} form @param {string} chosen */
export const urgencyField = (form, chosen = "") => offersUrgency(chosen) && form.labelled(FIELD, (/** @type {any} */ { id, invalid, noteID }) => html`
  <select id=${id} name=${FIELD.name} aria-invalid=${invalid} aria-describedby=${noteID}>
    <option value="">${t("Nobody")}</option>
    ${[...teamLists.groups.keys()].map((name) => html`<option value=${name} .defaultSelected=${name === chosen}>@${name}</option>`)}
  </select>`);

/** @param {string} [group] */
export const urgencyView = (group) => group && html`<small>${teamLists.groups.has(group)
  ? t("Critical alerts are urgent for {group}", { group: `@${group}` })
  : html`<span class="form-error">${t("Critical alerts ring nobody: the group {group} is gone.", { group: `@${group}` })}</span>`}</small>`;
