// The cluster's servers as cards with their disks and backups, and the commands that add another.

import { sizeText } from "../text/units.js";
import { momentText } from "../ui/element.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";

/** @typedef {import("./health.js").Health} Health */
/** @typedef {{ ID: number, URL: string, Disk?: { FreeBytes: number, SizeBytes: number } }} Member */

const NEW_HOST = "NEW-SERVER";

/** @param {Member} member */
function diskView({ ID, Disk }) {
  if (!Disk) return html`<small>Disk: unknown</small>`;
  const { FreeBytes, SizeBytes } = Disk;
  return html`
    <meter aria-label="Disk used on node ${ID}" max="1" high="0.9" optimum="0"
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
    <header>${icon("server")}<h3>Node ${member.ID}<small>${role}</small></h3>${menu}</header>
    <small>${member.URL}</small>
    <div>${state}</div>
    ${diskView(member)}
    ${health && html`<small>${backup ? `Last backup: ${momentText(new Date(backup.Time))}` : "No backup"}</small>`}
  </li>`;
}

/** @param {Member[]} members By ascending ID. */
export function addingView(members) {
  const last = members[members.length - 1];
  const id = last.ID + 1;
  const url = [last.URL.split(":")[0], "://", NEW_HOST, ":12379"].join("");
  const urls = Array.from({ length: last.ID }, (_, at) => members.find(({ ID }) => ID === at + 1)?.URL ?? "");
  const cluster = [...urls, url].join(",");
  const isLocal = /^(127\.|localhost$|\[::1\])/.test(new URL(last.URL).hostname);
  return html`<details id="adding">
    <summary>Add a server from the command line</summary>
    ${isLocal && html`<p class="help">Other machines cannot reach this node yet. First follow
      “From one node to three” in docs/cluster.md.</p>`}
    <p class="help">Copy <code>cluster.key</code> and <code>/etc/raft-chat</code> from a node to the new server. Put its
      address in place of ${NEW_HOST}, and run the first command on a node, the second on the new server.</p>
    <pre>raft-chat member add ${id} ${url}</pre>
    <pre>raft-chat service install --id ${id} --join --cluster-key-file cluster.key --cluster ${cluster}</pre>
  </details>`;
}
