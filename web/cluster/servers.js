// The cluster's servers as cards with their disks and backups.

import { t } from "../text/i18n.js";
import { sizeText } from "../text/units.js";
import { momentText } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

/** @typedef {import("./health.js").Health} Health */
/** @typedef {import("../protocol.js").Member} Member */

/** @param {Member} member */
function diskView({ ID, Disk }) {
  if (!Disk) return html`<small>${t("Disk: unknown")}</small>`;
  const { FreeBytes, SizeBytes } = Disk;
  return html`
    <meter aria-label=${t("Disk used on server {id}", { id: ID })} max="1" high="0.9" optimum="0"
      value=${1 - FreeBytes / (SizeBytes || 1)}></meter>
    <small>${/* Translators: Disk space. */ t("{free} of {total} free", { free: sizeText(FreeBytes), total: sizeText(SizeBytes) })}</small>`;
}

/**
 * @param {Member} member
 * @param {Health} health
 * @param {{ role: string, state: unknown, menu: unknown }} parts
 */
export function serverCard(member, health, { role, state, menu }) {
  const backup = health.Backups.find(({ Node }) => Node === member.ID);
  const hasProblem = health.Problems.some(({ Node }) => Node === member.ID);
  return html`<li class="server ${hasProblem && "troubled"}">
    <header>${icon("server")}<h3>${t("Server {id}", { id: member.ID })}<small>${role}</small></h3>${menu}</header>
    <small><bdi>${member.URL}</bdi></small>
    <div>${state}</div>
    ${diskView(member)}
    <small>${backup ? t("Last backup: {time}", { time: momentText(new Date(backup.Time)) }) : t("No backup")}</small>
  </li>`;
}
