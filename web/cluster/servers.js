// The cluster's servers as cards with their disks and backups.

import { sizeText } from "../text/units.js";
import { momentText } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

/** @typedef {import("./health.js").Health} Health */
/** @typedef {import("../protocol.js").Member} Member */

/** @param {Member} member */
function diskView({ ID, Disk }) {
  if (!Disk) return html`<small>Disk: unknown</small>`;
  const { FreeBytes, SizeBytes } = Disk;
  return html`
    <meter aria-label="Disk used on server ${ID}" max="1" high="0.9" optimum="0"
      value=${1 - FreeBytes / (SizeBytes || 1)}></meter>
    <small>${sizeText(FreeBytes)} of ${sizeText(SizeBytes)} free</small>`;
}

/**
 * @param {Member} member
 * @param {Health | null} health null: the node that answers is too old to tell.
 * @param {{ role: string, state: unknown, menu: unknown }} parts
 */
export function serverCard(member, health, { role, state, menu }) {
  const backup = health?.Backups.find(({ Node }) => Node === member.ID);
  const hasProblem = health?.Problems.some(({ Node }) => Node === member.ID);
  return html`<li class="server ${hasProblem && "troubled"}">
    <header>${icon("server")}<h3>Server ${member.ID}<small>${role}</small></h3>${menu}</header>
    <small>${member.URL}</small>
    <div>${state}</div>
    ${diskView(member)}
    ${health && html`<small>${backup ? `Last backup: ${momentText(new Date(backup.Time))}` : "No backup"}</small>`}
  </li>`;
}
