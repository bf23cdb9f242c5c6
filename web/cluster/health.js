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

/** @param {Problem} problem */
const problemView = ({ Detail, Remedy, Since }) => html`<li>
  <strong>${withServers(Detail)}</strong>
  <span>${withCode(withServers(Remedy))}</span>
  ${Since && html`<small>Since ${momentText(new Date(Since))}</small>`}
</li>`;

/** @param {Health} health */
export const healthView = (health) => html`<div class="verdict ${health.Verdict}" id="health">
  <div role="status"><h2>${verdictText(health)}</h2></div>
  <ul>${[...health.Problems, ...health.Hints].map(problemView)}</ul>
</div>`;
