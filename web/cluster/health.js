// The top of the cluster's page: the verdict, and each problem with its remedy.

import { t, tn } from "../text/i18n.js";
import { momentText } from "../ui/element.js";
import { html } from "../ui/render.js";
import { headlineOf } from "./headlines.js";

/** @typedef {import("../protocol.js").HealthHint & Partial<import("../protocol.js").HealthProblem>} Problem */
/** @typedef {import("../protocol.js").ClusterHealth} Health */

/** @param {Health} health @param {number} servers */
function verdictText({ Verdict, Survives }, servers) {
  if (Verdict === "critical") return t("Critical: people cannot post, or soon will not be able to");
  if (servers === 1 && Verdict === "warning") return t("Needs attention");
  if (!Survives) return Verdict === "warning" ? t("Needs attention: cannot survive a server failure") : t("Healthy, on a single server");
  return Verdict === "warning"
    ? tn("Needs attention: can survive {count} server failure", "Needs attention: can survive {count} server failures", Survives)
    : tn("Healthy: can survive {count} server failure", "Healthy: can survive {count} server failures", Survives);
}

/** The API's nodes are servers on the page. Commands, quotes, paths and hosts stay as they are. @param {string} text */
export const withServers = (text) => text.replace(/`[^`]*`|“[^”]*”|(?:^| )[Nn]ode(?=s?(?:[ ',]|[.:](?: |$)))/g,
  /* untranslated */ (found) => (/^[`“]/.test(found) ? found : found.replace("Node", "Server").replace("node", "server")));

/** A remedy has its commands between backticks. @param {string} text */
const withCode = (text) => text.split("`").map((part, at) => (at % 2 ? html`<code>${part}</code>` : part));

/**
 * The texts of the button that dismisses a hint or a problem, and of its question.
 * @param {string} code
 */
export function dismissalTexts(code) {
  if (code === "paused_since_recover") {
    return { yes: t("Resume deletion"), question: t("Resume deletion?"), explain: t("Retention and the trash will remove messages for good again.") };
  }
  if (code === "history_ended") {
    return { yes: t("Dismiss"), question: t("Dismiss this problem?"), explain: t("First export the messages that you need from the other copy.") };
  }
  if (code === "backups_outlive_files") {
    return { yes: t("Dismiss"), question: t("Dismiss this problem?"), explain: t("Old backups may restore without some files.") };
  }
  if (["off_since_restore", "offsite_ended"].includes(code)) {
    // Translators: "Them" are features that are off since a restore, or off-site copies of backups.
    return { yes: t("Leave them off"), question: t("Leave them off?"), explain: t("Administrators will not be reminded again. You can still turn them on later.") };
  }
  return { yes: t("Dismiss"), question: t("Dismiss this hint?"), explain: t("Administrators will not see this hint again unless a backup is restored.") };
}

/** @param {Problem} problem @param {(code: string) => void} dismiss */
const problemView = ({ Code, Detail, Remedy, Since, Dismissible }, dismiss) => html`<li>
  <strong>${headlineOf(Code)}</strong>
  <span lang="en" dir="ltr">${withServers(Detail)}</span>
  <span lang="en" dir="ltr">${withCode(withServers(Remedy))}</span>
  ${Since && html`<small>${t("Since {time}", { time: momentText(new Date(Since)) })}</small>`}
  ${Dismissible && html`<button type="button" @click=${() => dismiss(Code)}>${dismissalTexts(Code).yes}</button>`}
</li>`;

/**
 * Shows whether public access was checked. Shows nothing for a blocked address, which is listed among the problems.
 * @param {Health["PublicAccess"]} access
 */
const accessView = (access) => access.State !== "blocked" && html`<li id="public-access">
  <strong>${access.State === "confirmed" ? t("The servers reach the chat's public addresses.") : t("Access from outside has not been checked.")}</strong>
  <span lang="en" dir="ltr">${withServers(access.Detail)}</span>
  ${access.LastVisitor && html`<small>${t("Last visitor from outside: {time}", { time: momentText(new Date(access.LastVisitor)) })}</small>`}
</li>`;

/** @param {Health} health @param {number} servers @param {(code: string) => void} dismiss */
export const healthView = (health, servers, dismiss) => html`<div class="verdict ${health.Verdict}" id="health">
  <div role="status"><h2>${verdictText(health, servers)}</h2></div>
  <ul>${[...health.Problems, ...health.Hints].map((problem) => problemView(problem, dismiss))}</ul>
  <ul class="access">${accessView(health.PublicAccess)}</ul>
</div>`;
