// The top of the cluster's page: the verdict, and each problem with its remedy.

import { momentText } from "../ui/element.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").HealthHint & Partial<import("../protocol.js").HealthProblem>} Problem */
/** @typedef {import("../protocol.js").ClusterHealth} Health */

/** @param {Health} health */
function verdictText({ Verdict, Survives }) {
  if (Verdict === "critical") return "Critical: people cannot post, or soon cannot";
  const servers = ["no server", "one server"][Survives] ?? `${Survives} servers`;
  if (Verdict === "warning") return `Needs attention: ${servers} may fail`;
  return Survives ? `Healthy: ${servers} may fail` : "Healthy, on a single server";
}

/** The API's nodes are servers on the page. Commands, quotes, paths and hosts stay as they are. @param {string} text */
const withServers = (text) => text.replace(/`[^`]*`|“[^”]*”|(?:^| )[Nn]ode(?=s?(?:[ ',]|[.:](?: |$)))/g,
  (found) => (/^[`“]/.test(found) ? found : found.replace("Node", "Server").replace("node", "server")));

/** A remedy has its commands between backticks. @param {string} text */
const withCode = (text) => text.split("`").map((part, at) => (at % 2 ? html`<code>${part}</code>` : part));

/**
 * The texts of the button that dismisses a hint or a problem, and of its question.
 * @param {string} code
 */
export const dismissalTexts = (code) => (["off_since_restore", "offsite_ended"].includes(code)
  ? { yes: "Leave them off", question: "Leave them off?", explain: "No administrator is reminded again. You can still turn them on later." }
  : { yes: "Dismiss", question: "Dismiss this hint?", explain: "No administrator sees it again, until a backup is restored." });

/** @param {Problem} problem @param {(code: string) => void} dismiss */
const problemView = ({ Code, Detail, Remedy, Since, Dismissible }, dismiss) => html`<li>
  <strong>${withServers(Detail)}</strong>
  <span>${withCode(withServers(Remedy))}</span>
  ${Since && html`<small>Since ${momentText(new Date(Since))}</small>`}
  ${Dismissible && html`<button type="button" @click=${() => dismiss(Code)}>${dismissalTexts(Code).yes}</button>`}
</li>`;

/** @param {Health} health @param {(code: string) => void} dismiss */
export const healthView = (health, dismiss) => html`<div class="verdict ${health.Verdict}" id="health">
  <div role="status"><h2>${verdictText(health)}</h2></div>
  <ul>${[...health.Problems, ...health.Hints].map((problem) => problemView(problem, dismiss))}</ul>
</div>`;
