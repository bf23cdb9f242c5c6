// What an account made that gives access. A change of the account names what it stops, and then shows what is left.

import { Dialog } from "../dialogs/dialog.js";
import { people } from "../state/people.js";
import { language, sentences, t, tn, tx } from "../text/i18n.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";

/** @typedef {import("../protocol.js").Grant} Grant */
/** @typedef {import("../app.js").App} App */

const ABOUT = t("Revoke anything that an intruder or a former member could still use. For a bot that you still need, create new tokens instead, and check its request URLs.");
const ABOUT_SUSPENDED = t("A password reset suspended these, because an intruder could have set them up. Confirm the ones that you recognize, and revoke the others.");
const ABOUT_LEFT = t("These are suspended, because whoever set them up has left and may have kept their secrets. Confirm the ones that you trust, and revoke the others.");
const UNSUSPENDED = t("An intruder may still get in: a password reset suspends nothing until all servers are upgraded.");
const UNLISTED = t("The tokens and invites that this account created could not be listed, and may still work.");
const REVOKED = new Map([
  ["account", t("The account is disabled. Check the access that it has given, too.")],
  ["mail", t("The address was removed. It can no longer reset the password.")],
  ["sign-on", t("Revoked. If an intruder had access to that sign-on, reset the password again.")],
]);

/** @param {string} title @param {string[]} lines */
export const lossView = (title, lines) => lines.length > 0 && html`<div class="losses">
  <b>${title}</b>
  <ul>${lines.map((line) => html`<li><bdi>${line}</bdi></li>`)}</ul>
</div>`;

/**
 * Call it before a change. `notice` belongs into the question, and `after()` shows what still works, if anything does.
 * @param {App} app @param {string} user @param {Grant["StoppedBy"][number]} change
 */
export async function foresee(app, user, change, title = /* Translators: A list of tokens and links that will stop working follows. */ t("This also stops:")) {
  /** @type {Grant[] | null} The change must work even if they cannot be listed. */
  const before = await app.chat.grants({ user, language }).catch(() => null);
  // The dialog of a handover lists the hooks.
  const stopped = before?.filter(({ Kind, StoppedBy }) => (Kind !== "hook" || change === "reset") && StoppedBy.includes(change));
  const described = (/** @type {boolean} */ suspends) =>
    (stopped ?? []).filter((each) => suspends === (change === "reset" && Boolean(each.SuspendedByReset))).map((each) => each.Description);
  const losses = html`${lossView(title, described(false))}${lossView(t("These are suspended until their owner confirms them:"), described(true))}`;
  return {
    notice: stopped ? losses : html`<p class="help">${UNLISTED}</p>`,
    after: () => showGrants(app, user, change, before ?? []),
  };
}

/** @type {GrantsDialog | undefined} */
let dialog;

/**
 * After a `change`, it opens only if something is left. Without one, it throws Problem.
 * @param {App} app @param {string} [user] Missing: one's own. @param {Grant[]} before The list before the change.
 */
export async function showGrants(app, user, change = "", before = []) {
  // A deleted account has no list any more. What it set up for the team is in that of every administrator.
  const wasListed = (/** @type {Grant[]} */ own) => own.filter(({ ID, Suspended }) => Suspended && before.some((each) => each.ID === ID));
  const listing = change === "delete" ? app.chat.grants({ language }).then(wasListed) : app.chat.grants({ user, language });
  /** @type {Grant[]} */
  const now = await (change ? listing.catch(() => []) : listing);
  const all = new Map(now.map((grant) => [grant.ID, grant]));
  for (const grant of before) if (!all.has(grant.ID)) all.set(grant.ID, grant);
  const isLeaving = ["disable", "delete"].includes(change);
  const left = [...all.values()].filter(({ StoppedBy, Suspended }) => (isLeaving && Suspended) || !(/** @type {string[]} */ (StoppedBy).includes(change)));
  if (!change || left.length) (dialog ??= new GrantsDialog(app)).show(user, left, change);
}

/**
 * After a reset of one's own password, opens if something was suspended, or still works although it should not.
 * @param {App} app @param {boolean} wasMailed The link came by mail, which proves the address and suggests no intruder.
 * @param {string} status What was done.
 */
export async function showAfterReset(app, wasMailed, status) {
  /** @type {Grant[]} */
  const all = await app.chat.grants({ language }).catch(() => []);
  const isLeft = (/** @type {Grant} */ { Kind, StoppedBy }) => !StoppedBy.includes("reset") && !(wasMailed && ["mail", "account"].includes(Kind));
  const shown = all.filter((each) => each.Suspended || isLeft(each));
  if (shown.length) (dialog ??= new GrantsDialog(app)).show(undefined, shown, app.store.account?.SuspendedGrants ? "" : "reset", status);
}

class GrantsDialog {
  #app;
  #user = "";
  #change = "";
  /** @type {Grant[]} */
  #grants = [];
  /** @type {Dialog} */
  #dialog = new Dialog({ name: "grants", aboutID: "grants-about", view: () => this.#view() });
  #form = new Form("grants", () => this.#dialog.draw());

  /** @param {import("../app.js").App} app */
  constructor(app) {
    this.#app = app;
    app.store.on("account", () => app.store.account || this.#dialog.close());
  }

  /** @param {string | undefined} user @param {Grant[]} grants @param {string} change What has left these, if anything. */
  show(user, grants, change, status = "") {
    [this.#user, this.#grants, this.#change] = [user ?? "", grants, change];
    this.#form.reset();
    this.#form.setStatus(status);
    this.#dialog.show();
  }

  /** @param {string} yes @param {Grant[]} grants */
  async #revoke(yes, grants) {
    const more = lossView(t("The following will stop working immediately:"), grants.map((each) => each.Description));
    if (this.#form.busy || !(await this.#app.ask(t("End this access?"), { yes, more, danger: true }))) return;
    await this.#form.run(async () => {
      let failure;
      for (const grant of grants) {
        const problem = await this.#app.chat.revokeGrant(grant.ID).then(() => null, (/** @type {any} */ error) => error);
        if (problem && problem.code !== "grant_not_found") failure ??= problem;
        else this.#grants = this.#grants.filter((each) => each !== grant);
      }
      this.#app.store.changed("grants");
      if (failure) throw failure;
    }, grants.map(({ Kind }) => REVOKED.get(Kind)).find(Boolean) ?? t("Revoked."));
  }

  /** @param {Grant[]} grants */
  #confirm(grants) {
    return this.#form.run(async () => {
      for (const grant of grants) {
        await this.#app.chat.confirmGrant(grant.ID);
        grant.Suspended = false;
      }
      this.#app.store.changed("grants");
    }, t("Confirmed."));
  }

  /** @param {Grant[]} grants */
  #rows(grants) {
    return keyed(grants, (/** @type {Grant} */ { ID }) => ID, (/** @type {Grant} */ each) => this.#row(each));
  }

  /** @param {Grant[]} grants */
  #suspendedView(grants) {
    const hasLeft = this.#change === "disable" || people.get(this.#user)?.Disabled || grants.every(({ Orphaned }) => Orphaned);
    return html`<p class="help" id="grants-about">${hasLeft ? ABOUT_LEFT : ABOUT_SUSPENDED}</p>
      <ul class="entries sessions" id="grants-suspended">${this.#rows(grants)}</ul>
      ${grants.length > 1 && html`<div class="buttons">
        <button id="grants-confirm" type="button" @click=${() => this.#confirm(grants)}>${t("Confirm all")}</button>
      </div>`}`;
  }

  /** @param {Grant} grant */
  #row(grant) {
    const { Kind, Description, CreatedAt } = grant;
    const [verb, label] = Kind === "account"
      ? [t("Disable"), /* Translators: For screen readers. The placeholder describes an account. */ t("Disable {description}", { description: Description })]
      : [t("Revoke"), /* Translators: For screen readers. The placeholder describes a token, link or hook. */ t("Revoke {description}", { description: Description })];
    return html`<li>
      <div><bdi>${Description}</bdi>${CreatedAt && html`<small>${momentText(new Date(CreatedAt))}</small>`}</div>
      ${grant.Suspended && html`<button type="button" aria-label=${t("Confirm {description}", { description: Description })}
        @click=${() => this.#confirm([grant])}>${t("Confirm")}</button>`}
      <button type="button" aria-label=${label} @click=${() => this.#revoke(verb, [grant])}>${verb}</button>
    </li>`;
  }

  #view() {
    const [suspended, grants] = [this.#grants.filter((each) => each.Suspended), this.#grants.filter((each) => !each.Suspended)];
    const secrets = grants.filter(({ Kind, Orphaned }) => Kind !== "account" && !Orphaned);
    const about = grants.length ? sentences((this.#change !== "" || suspended.length > 0) && /* Translators: Said of the tokens and invites below. */ t("These still work."), ABOUT) : t("There are no tokens or invites.");
    const title = this.#user ? tx("Tokens and invites created by {user}", { user: html`<bdi>${this.#user}</bdi>` }) : t("Tokens and invites you created");
    return html`${this.#dialog.heading(title)}
      <div class="form">
        ${this.#form.status()}
        ${this.#change === "reset" && secrets.length > 0 && html`<p class="status-line bad" role="alert">${UNSUSPENDED}</p>`}
        ${suspended.length > 0 && this.#suspendedView(suspended)}
        ${(grants.length > 0 || !suspended.length) && html`<p class="help" id=${suspended.length ? null : "grants-about"}>${about}</p>`}
        ${secrets.length > 1 && html`<div class="buttons">
          <button id="grants-end" type="button" @click=${() => this.#revoke(t("Revoke"), secrets)}>
            ${secrets.length < grants.length ? tn("Revoke {count} of these…", "Revoke {count} of these…", secrets.length) : t("Revoke all")}
          </button>
        </div>`}
        <ul class="entries sessions" id="grants-list">${this.#rows(grants)}</ul>
      </div>`;
  }
}
