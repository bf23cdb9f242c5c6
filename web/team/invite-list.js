// The list of invite links: all for an administrator, and their own for a member.

import { shownName } from "../state/people.js";
import { isRefusal } from "../state/rights.js";
import { isolated, t, tc, tn } from "../text/i18n.js";
import { sortedNames } from "../text/names.js";
import { momentText } from "../ui/element.js";
import { accessEndText } from "../ui/external.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";

/** @typedef {import("../protocol.js").Answers["GET"]["invites"][number]} Invite */

/** @type {Record<string, string>} */
const ENDED = {
  expired: tc("state of an invite link", "Expired"),
  "used up": tc("state of an invite link", "Used up"),
  void: tc("state of an invite link", "Its creator is no longer an administrator"),
};

// While a mail waits, the list is loaded again after ever longer pauses: a mail server can be down for days.
const PAUSE_MIN_MS = 1000;
const PAUSE_MAX_MS = 30_000;
const NAMED_MAX = 5;

/** @param {string[]} users */
function namesText(users) {
  const names = users.slice(0, NAMED_MAX).map((user) => isolated(shownName(user))).join(", ");
  return users.length > NAMED_MAX ? tn("{names} and {count} more", "{names} and {count} more", users.length - NAMED_MAX, { names }) : names;
}

export class InviteList {
  /** @type {Invite[] | null} Null until they are loaded. */
  invites = null;
  /** @type {unknown} Why the user may not see them. */
  refusal = null;
  #app;
  #draw;
  #form;
  #loads = 0;
  #timer = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {string} page The name of the page that shows it. */
  constructor(app, draw, page) {
    const { store } = (this.#app = app);
    this.#draw = draw;
    this.#form = new Form(page === "team" ? "invites" : page, draw);
    const reload = () => {
      this.#form.reset();
      if (store.shows(page)) this.enter();
    };
    for (const topic of ["invites", "member-rights"]) store.on(topic, reload);
  }

  enter() {
    return this.#load(PAUSE_MIN_MS);
  }

  /** @param {number} pauseMs Until the next time, if a mail waits. */
  async #load(pauseMs) {
    const load = ++this.#loads;
    clearTimeout(this.#timer);
    try {
      const invites = await this.#app.chat.invites();
      if (load === this.#loads) [this.invites, this.refusal] = [invites, null];
    } catch (problem) {
      if (load !== this.#loads) return;
      if (isRefusal(/** @type {any} */ (problem))) this.refusal = problem;
      else if (pauseMs === PAUSE_MIN_MS) this.#form.fail(problem);
    }
    if (load === this.#loads && !this.refusal && this.invites?.some(({ MailWaits }) => MailWaits)) {
      this.#timer = setTimeout(() => this.#load(Math.min(pauseMs * 2, PAUSE_MAX_MS)), pauseMs);
    }
    this.#draw();
  }

  leave() {
    this.#loads += 1;
    clearTimeout(this.#timer);
    this.invites = this.refusal = null;
    this.#form.reset();
  }

  view() {
    if (!this.invites) return this.#form.status();
    return html`
      <div class="section-head">
        <div><h2>${t("Invite links")}</h2><p class="help">${t("Accounts stay when their link is revoked.")}</p></div>
        <button class="yes" type="button" aria-haspopup="dialog"
          @click=${() => this.#app.invite()}>${t("Invite people")}</button>
      </div>
      ${this.#form.status()}
      <ul class="entries sessions" id=${this.#form.id}>
        ${keyed(this.invites, (/** @type {Invite} */ { ID }) => ID, this.#inviteView.bind(this))}
      </ul>
      ${!this.invites.length && html`<p class="help">${t("There are no invite links.")}</p>`}`;
  }

  /** @param {Invite} invite */
  #inviteView({ ID, By, CreatedAt, ExpiresAt, Uses, Used, Users = [], Rooms, State, Role, Until, Mail, MailWaits }) {
    const created = momentText(new Date(CreatedAt));
    const [action, label] = State === "valid"
      ? [t("Revoke"), t("Revoke the link created on {time}", { time: created })]
      : [t("Remove"), t("Remove the link created on {time}", { time: created })];
    const facts = [
      ...(Mail ? [MailWaits ? t("The mail to {address} is not sent yet", { address: Mail }) : t("Mailed to {address}", { address: Mail })] : []),
      ENDED[State] ?? t("Valid until {time}", { time: momentText(new Date(ExpiresAt)) }),
      ...(Role === "external" ? [Until ? /* Translators: An invite for external people, whose access ends then. */ t("External, until {date}", { date: accessEndText(Until) }) : t("External")] : []),
      Uses
        ? /* Translators: How many people used an invite link. */ tn("{count} of {limit} joined", "{count} of {limit} joined", Used, { limit: Uses })
        : /* Translators: How many people used an invite link. */ tn("{count} joined", "{count} joined", Used),
      ...(Users.length ? [namesText(Users)] : []),
      ...sortedNames(Rooms).map((room) => isolated(`#${room}`)),
    ];
    const revoke = async () => {
      const options = { explain: t("Whoever has not used it yet needs a new one."), yes: action, danger: true };
      if (State === "valid" && !(await this.#app.ask(t("Revoke this invite link?"), options))) return;
      await this.#form.run(() => this.#app.chat.revokeInvite(ID), t("The link no longer works."));
      this.enter();
    };
    return html`<li>
      <div><bdi>${By || t("Administrator")}</bdi>, ${created}<small>${facts.join(" · ")}</small></div>
      <button type="button" aria-label=${label} aria-disabled=${this.#form.busy}
        @click=${revoke}>${action}</button>
    </li>`;
  }
}
