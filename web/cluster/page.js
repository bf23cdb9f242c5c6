// The cluster, for administrators: its health and its nodes.

import { isRefusal } from "../state/rights.js";
import { sentences, t, tc, tn, tx } from "../text/i18n.js";
import { numberText, sizeText } from "../text/units.js";
import { errorText } from "../text/words.js";
import { refusalView, rowMenu } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";
import { AddingSection } from "./adding.js";
import { FormerDomainsSection } from "./former-domains.js";
import { dismissalTexts, healthView } from "./health.js";
import { serverCard } from "./servers.js";

/** @typedef {import("../protocol.js").Member} Member */
/** @typedef {Awaited<ReturnType<import("../app.js").Chat["status"]>>} Status */

const REFRESH_MS = 2000;
/** @type {Record<string, string>} */
const RAFT_ROLES = {
  follower: tc("role in Raft", "follower"),
  precandidate: tc("role in Raft", "pre-candidate"),
  candidate: tc("role in Raft", "candidate"),
  leader: tc("role in Raft", "leader"),
  learner: tc("role in Raft", "learner"),
};

/** @param {import("../app.js").Chat} chat @param {number} id */
const actions = (chat, id) => ({
  transfer: {
    call: () => chat.transferLeadership(id),
    yes: /* Translators: The leader is the server that coordinates the cluster. */ t("Make leader"),
    question: t("Make server {id} the leader?", { id }),
    explain: t("New messages wait for a moment while the server takes over."),
    done: t("Server {id} is now the leader.", { id }),
  },
  promote: {
    call: () => chat.promoteNode(id),
    yes: /* Translators: A voting server counts towards the cluster's majority. */ t("Make voting"),
    question: t("Let server {id} vote?", { id }),
    explain: t("The server will count towards the majority of servers that must be up."),
    done: t("Server {id} now votes.", { id }),
  },
  demote: {
    call: () => chat.demoteNode(id),
    yes: t("Make non-voting"),
    question: t("Stop server {id} from voting?", { id }),
    explain: t("The server keeps a full copy, but no longer helps the chat survive the failure of another server."),
    danger: true,
    done: t("Server {id} no longer votes.", { id }),
  },
  remove: {
    call: () => chat.removeNode(id),
    yes: t("Remove server"),
    question: t("Remove server {id} from the cluster?", { id }),
    explain: t("The server shuts down and cannot start again with this ID."),
    danger: true,
    done: t("Server {id} was removed.", { id }),
  },
});

/** @param {Member} member */
function roleText({ Leader, Role, Promoting, Recovering }) {
  if (Recovering && Role === "voter") return Leader ? t("Leader, recovering") : tc("state of a server", "Recovering");
  if (Leader) return t("Leader");
  if (Role === "voter") return tc("state of a server", "Voting");
  return Promoting ? tc("state of a server", "Catching up, will vote") : tc("state of a server", "Non-voting");
}

/** @param {Member} node @param {Status} status */
const isConnected = (node, status) => node.ID === status.ID || node.Connected;

/** @param {Member} node @param {Status} status */
function contactText(node, status) {
  if (node.ID === status.ID) return t("This server");
  if (!node.Connected) return tc("state of a server", "Not connected");
  const silentMs = node.LastContactMs ?? 0;
  return silentMs > REFRESH_MS
    ? tn("No contact for {count} second", "No contact for {count} seconds", Math.round(silentMs / 1000))
    : tc("state of a server", "Connected");
}

/** @param {Status} status */
function factsView(status) {
  const { Members, Leader, Log, Store } = status;
  const connected = Members.filter((node) => isConnected(node, status)).length;
  /** @param {string} name @param {string} text */
  const fact = (name, text, isBad = false) => html`<div class=${isBad ? "bad" : null}><dt>${name}</dt><dd>${text}</dd></div>`;
  return html`
    <dl class="facts" id="facts">
      ${fact(t("Servers connected"), /* Translators: Numbers of servers. */
        t("{connected} of {total}", { connected: numberText(connected), total: numberText(Members.length) }), connected < Members.length)}
      ${fact(t("Leader"), Leader ? t("Server {id}", { id: Leader }) : tc("no leader", "None"), !Leader)}
      ${fact(t("Messages"), Store ? sizeText(Store.LiveBytes) : "–")}
      ${fact(t("Disk used here"), Log ? sizeText(Log.Bytes) : "–")}
    </dl>
    <details>
      <summary>${t("Technical details")}</summary>
      <dl class="facts">
        ${fact(t("This server"), `${status.ID}, ${RAFT_ROLES[status.Role] ?? status.Role}`)}
        ${fact(/* Translators: The number of the election period in the Raft protocol. */ t("Raft term"), numberText(status.Term))}
        ${fact(t("Commit index"), numberText(status.CommitIndex))}
        ${fact(/* Translators: The files of the replicated log, which holds the data. */ t("Log files"), Log ? numberText(Log.Segments) : "–")}
      </dl>
    </details>
  `;
}

export class ClusterPage {
  #app;
  #draw;
  /**
   * @type {{ status?: Status, health?: import("./health.js").Health,
   *   domains?: import("../protocol.js").FormerDomain[], problem?: any }} `problem`: the last refresh failed.
   */
  #found = {};
  #turn = 0;
  #timer = 0;
  #form;
  #adding;
  #dismissal;
  #formerDomains;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("cluster", draw);
    this.#dismissal = new Form("dismissal", draw);
    this.#adding = new AddingSection(app, draw);
    this.#formerDomains = new FormerDomainsSection(app, draw, () => this.#refresh());
  }

  enter() {
    this.#refresh();
  }

  leave() {
    clearTimeout(this.#timer);
    this.#turn += 1;
    this.#found = {};
    this.#adding.reset();
    this.#formerDomains.reset();
    this.#form.reset();
    this.#dismissal.reset();
  }

  async #refresh() {
    clearTimeout(this.#timer);
    const turn = ++this.#turn;
    if (!document.hidden) {
      const { chat } = this.#app;
      const found = await Promise.all([chat.status(), chat.health(), chat.formerDomains()]).then(
        ([status, health, domains]) => ({ status, health, domains }),
        (problem) => ({ ...this.#found, problem }),
      );
      if (turn !== this.#turn) return;
      this.#found = found;
      this.#draw();
      if ("problem" in found && isRefusal(found.problem)) return;
    }
    this.#timer = setTimeout(() => this.#refresh(), REFRESH_MS);
  }

  /** Asks, and then dismisses a hint or a problem. @param {string} code */
  async #dismiss(code) {
    const { ask, chat } = this.#app;
    const { question, ...options } = dismissalTexts(code);
    if ((await ask(question, options)) && (await this.#dismissal.run(() => chat.dismissHealth(/** @type {import("../protocol.js").Dismissal["Code"]} */ (code)), t("Dismissed.")))) this.#refresh();
  }

  /** @param {Member} member */
  #menu({ ID, Role, Leader }) {
    const { ask, chat } = this.#app;
    const { transfer, promote, demote, remove } = actions(chat, ID);
    const changes = Role === "learner" ? [promote] : Leader ? [demote] : [transfer, demote];
    return [...changes, remove].map((action) => {
      const { call, question, done, ...options } = action;
      const run = async () => {
        if ((await ask(question, options)) && (await this.#form.run(call, done))) this.#refresh();
      };
      return { label: options.yes, danger: action === remove, run };
    });
  }

  /** @param {Member} node @param {Status} status @param {import("./health.js").Health} health */
  #row(node, status, health) {
    return serverCard(node, health, {
      role: roleText(node),
      state: html`
        <span class="tag ${!isConnected(node, status) && "bad"}">${contactText(node, status)}</span>
        ${(node.Lag ?? 0) > 0 && html`<small>${/* Translators: How far a server lags. */ tn("{count} change behind", "{count} changes behind", node.Lag ?? 0)}</small>`}
        ${node.Waiting && html`<small>${tx("Waiting: {reason}", { reason: html`<span lang="en" dir="ltr">${node.Waiting}</span>` })}</small>`}
      `,
      menu: rowMenu(t("Server {id}", { id: node.ID }), this.#form.busy, () => this.#menu(node)),
    });
  }

  view() {
    const { status, health, problem } = this.#found;
    if (problem && isRefusal(problem)) return refusalView("cluster", problem);
    return html`
      <p class="status-line bad" id="cluster-stale" role="status">
        ${problem && sentences(/* Translators: Said of what the page shows. */ t("Not up to date."), errorText(problem))}
      </p>
      ${status && health ? this.#statusView(status, health) : html`<p class="help">${t("Loading…")}</p>`}
    `;
  }

  /** @param {Status} status @param {import("./health.js").Health} health */
  #statusView(status, health) {
    return html`<div id="cluster-open">
      ${healthView(health, status.Members.length, (code) => this.#dismiss(code))}
      ${this.#dismissal.status()}
      ${factsView(status)}
      <section>
        <h2>${t("Servers")}</h2>
        <p class="help">${status.Members.some((node) => node.Bucket)
          ? t("Each server has all messages, but older files may be only in the bucket. More than half of the servers that vote must be up. Commands and logs call them nodes.")
          : t("Each server has a full copy. More than half of those that vote must be up. Commands and logs call them nodes.")}</p>
        ${this.#form.status()}
        <ul class="servers" id="members" aria-label=${t("Servers")}>
          ${keyed(status.Members, (/** @type {Member} */ { ID }) => ID, (/** @type {Member} */ node) => this.#row(node, status, health))}
        </ul>
      </section>
      ${this.#formerDomains.view(this.#found.domains ?? [])}
      ${this.#adding.view(health)}
    </div>`;
  }
}
