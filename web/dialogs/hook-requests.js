// The log of an incoming webhook, in the list of a room's webhooks.

import { t, tc, tn, tx } from "../text/i18n.js";
import { momentText } from "../ui/element.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").HookRequests} Requests */

const RESULTS = {
  posted: tc("a request to a webhook", "Posted"),
  repeated: tc("a request to a webhook", "Already posted"),
  skipped: tc("a request to a webhook", "Skipped"),
  refused: tc("a request to a webhook", "Refused"),
};

/** @param {string} text */
const english = (text) => html`<span lang="en" dir="ltr">${text}</span>`;

/** @param {Requests} requests */
const rowView = ({ Result, Detail, Count, LastAt }) => html`<small>
  ${momentText(new Date(LastAt))} · ${RESULTS[Result]} ·
  ${Count > 1 && `${tn("{count} request", "{count} requests", Count)} · `}${english(Detail)}
</small>`;

/** @param {Requests[]} log Newest first. */
export function requestsView(log) {
  const [last] = log;
  if (!last) return html`<small>${t("No requests since the last restart.")}</small>`;
  const refusal = last.Result === "refused" && tx("The last request was refused: {reason}", { reason: english(last.Detail) });
  return html`
    ${refusal && html`<small><span class="form-error">${refusal}</span></small>`}
    <details><summary>${t("Last requests")}</summary>${log.map(rowView)}</details>
  `;
}
