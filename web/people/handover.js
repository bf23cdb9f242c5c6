// For administrators: disabling or deleting an account, and naming who takes over what it alone looks after.

import { Dialog } from "../dialogs/dialog.js";
import { foresee, lossView } from "./grants.js";
import { findPeople } from "../state/lookups.js";
import { people, shownName } from "../state/people.js";
import { roomLabel } from "../state/room-settings.js";
import { personNamed } from "../state/typed-person.js";
import { isolated, listText, sentences, t, tn } from "../text/i18n.js";
import { cleanName } from "../text/names.js";
import { messagesText } from "../text/units.js";
import { checkbox } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { PersonField } from "../ui/person-field.js";
import { html, keyed } from "../ui/render.js";

/** @typedef {import("../app.js").App} App */
/** @typedef {import("../protocol.js").Holdings} Holdings */
/** @typedef {Holdings["Rooms"][number]} Held */
/** @typedef {"disable" | "delete" | ""} Change What happens to the account after the handover. */

const SUCCESSOR = { name: "user", label: t("Successor"), codes: /^(successor_|account_not_found)/ };

/** @param {Held} held */
const thingsText = ({ InTrash, Owner, Hooks, Reminders, Tasks }) => listText([
  InTrash && t("In the trash"),
  Owner && t("Sole owner"),
  Hooks && tn("{count} webhook", "{count} webhooks", Hooks),
  Reminders && tn("{count} reminder", "{count} reminders", Reminders),
  Tasks && tn("{count} open task", "{count} open tasks", Tasks),
].filter((each) => typeof each === "string"), { type: "unit", style: "short" });

/** The rooms that go with a deleted account. @param {App} app @param {string} user */
async function soleRoomsView({ chat }, user) {
  /** @type {import("../protocol.js").SoleRoom[] | null} */
  const rooms = await chat.soleRooms(user).catch(() => null);
  const names = rooms?.map(({ RoomName, Messages, Direct }) =>
    `${Direct ? t("Notes or direct messages") : isolated(`#${RoomName}`)} (${messagesText(Messages)})`);
  return lossView(t("These rooms will be deleted:"), names ?? [t("The rooms could not be listed.")]);
}

class Handover {
  #app;
  #user = "";
  /** @type {Change} */
  #change = "";
  /** @type {Holdings | null} Null: they could not be listed, which must not keep anybody from being disabled. */
  #holdings = null;
  /** The successor for whom `#holdings` says who gets what. */
  #previewed = "";
  #turn = 0;
  /** @type {unknown} */
  #stopped = null;
  /** @type {(isDone: boolean) => void} */
  #settle = () => {};
  #draw = () => this.#dialog.draw();
  /** @type {Dialog} */
  #dialog = new Dialog({ name: "handover", aboutID: null, view: () => this.#view(), closed: () => this.#form.busy || this.#settle(false) });
  #form = new Form("handover", this.#draw);
  #field = new PersonField((/** @type {string} */ text) => this.#suggest(text), () => this.#follow());

  /** @param {App} app */
  constructor(app) {
    this.#app = app;
  }

  /** @param {string} user @param {Change} change @returns {Promise<boolean>} */
  async show(user, change) {
    const [holdings, grants, rooms] = await Promise.all([
      change === "disable" ? this.#app.chat.holdings(user).catch(() => null) : this.#app.chat.holdings(user),
      change ? foresee(this.#app, user, change) : null,
      change === "delete" && soleRoomsView(this.#app, user),
    ]);
    this.#dialog.close();
    this.#settle(false);
    this.#turn += 1;
    [this.#user, this.#change, this.#holdings, this.#previewed, this.#stopped] = [user, change, holdings, "", html`${grants?.notice}${rooms}`];
    this.#form.reset();
    this.#field.set("");
    this.#dialog.show(change ? "#handover-no" : "input[name=user], #handover-no");
    const isDone = await new Promise((settle) => (this.#settle = settle));
    if (isDone) await grants?.after();
    return isDone;
  }

  /** @param {string} user */
  #isFit(user) {
    const person = people.get(user);
    return user !== this.#user && !(person?.Bot || person?.Disabled || person?.Role === "external");
  }

  /** @param {string} text */
  async #suggest(text) {
    const found = await findPeople(this.#app.chat, text);
    return found.map((/** @type {{ User: string }} */ { User }) => User).filter((/** @type {string} */ user) => this.#isFit(user));
  }

  /** Shows who would get what, as soon as the field names somebody. */
  async #follow() {
    const named = personNamed(cleanName(this.#field.text)) ?? "";
    const to = named && this.#isFit(named) ? named : "";
    const turn = ++this.#turn;
    if (to !== this.#previewed) this.#previewed = "";
    this.#draw();
    if (!to || to === this.#previewed) return;
    const holdings = await this.#app.chat.holdings(this.#user, { to }).catch(() => null);
    if (!holdings || turn !== this.#turn) return;
    [this.#holdings, this.#previewed] = [holdings, to];
    this.#draw();
  }

  /** @param {{ user?: string, purge?: string }} values */
  async #submit({ user: typed, purge }) {
    const [{ chat, notice }, user, change, settle] = [this.#app, this.#user, this.#change, this.#settle];
    const to = typed?.trim() || !change ? this.#field.take(this.#form) : null;
    if (to === "") return;
    const isDone = await this.#form.run(async () => {
      // The handover comes first, so that the webhooks miss no post.
      if (to) await chat.handOver(user, to);
      if (change === "disable") await (purge ? chat.deleteUserMessages(user) : chat.disableUser(user));
      if (change === "delete") await chat.deleteUser(user, { deleteRooms: true });
    });
    if (settle !== this.#settle || (!isDone && this.#dialog.open)) return;
    if (!isDone) notice(this.#form.text || Object.values(this.#form.errors).join(" "));
    settle(isDone);
    this.#dialog.close();
  }

  /** @param {string} sign @param {string} name @param {string} things @param {string | undefined} heir */
  #row(sign, name, things, heir) {
    const fate = heir ? t("Goes to {user}", { user: shownName(heir) }) : t("Nobody can take it");
    return html`<li>${icon(sign)}
      <div><bdi>${name}</bdi><small>${things}</small></div>
      ${this.#previewed && html`<span class=${heir ? "heir" : "heir bad"}>${fate}</span>`}
    </li>`;
  }

  /** @param {Holdings} holdings */
  #holdingsView({ Rooms, Groups }) {
    const room = (/** @type {Held} */ held) =>
      this.#row(held.Private ? "lock" : "hash", roomLabel(this.#app.store, held.RoomName), thingsText(held), held.To);
    const hint = this.#change && !this.#previewed && (this.#change === "delete"
      ? t("Without one, their webhooks and reminders are deleted.")
      : t("Without one, their webhooks and reminders stop. You can also name one later."));
    const isSplit = this.#previewed && Rooms.some(({ To }) => To !== this.#previewed);
    return html`
      ${this.#form.labelled({ ...SUCCESSOR, hint }, (/** @type {any} */ field) => this.#field.view({ ...field, optional: Boolean(this.#change) }))}
      <ul class="entries scrolls" id="holdings" tabindex="0" aria-label=${t("What they look after")}>
        ${keyed(Rooms, (/** @type {Held} */ { RoomName }) => RoomName, room)}
        ${keyed(Groups, String, (/** @type {string} */ name) => this.#row("at", name, t("Sole owner"), this.#previewed))}
      </ul>
      <p class="help" id="holdings-split" role="status">${isSplit && t("Nobody is added to a private room. Where the successor cannot read or post, somebody from that room takes over.")}</p>
      ${Rooms.some(({ Hooks }) => Hooks) && html`<p class="help">${sentences(
        t("Webhooks keep their secret URLs, which the previous owner may still know."),
        t("Those that send messages to another server stop until the successor has checked them."),
      )}</p>`}`;
  }

  #view() {
    const [form, user, holdings, change] = [this.#form, this.#user, this.#holdings, this.#change];
    const hasAny = Boolean(holdings?.Rooms.length || holdings?.Groups.length);
    const about = people.get(user)?.Bot
      ? /* Translators: Said of a bot. */ t("Its tokens do not work until you enable it again.")
      : t("This ends all their logins and tokens. They cannot log in until you enable the account again.");
    const [title, explain, yes] = {
      disable: [t("Disable {user}?", { user }), about, t("Disable")],
      delete: [
        t("Delete the account of {user}?", { user }),
        t("This cannot be undone. Their messages stay, but private rooms with no other member are deleted. Anyone can then take the name."),
        t("Delete account"),
      ],
      "": [t("Hand over from {user}", { user }), "", t("Hand over")],
    }[change];
    return html`
      ${this.#dialog.heading(title)}
      ${form.view((/** @type {{}} */ values) => this.#submit(values), html`
        ${explain && html`<p class="help">${explain}</p>`}
        ${holdings && hasAny && this.#holdingsView(holdings)}
        ${!holdings && html`<p class="help">${t("What they look after could not be listed. You can hand it over later.")}</p>`}
        ${!change && !hasAny && html`<p class="help">${t("There is nothing to hand over.")}</p>`}
        ${this.#stopped}
        ${change === "disable" && !this.#field.text.trim() && html`<div class="form-field">${checkbox("purge", t("Also delete their messages"))}
          <small>${t("Use this for spam. It deletes their messages in all rooms, including those that their webhooks posted. This cannot be undone.")}</small></div>`}
        ${form.status()}
        <div class="buttons trailing">
          <button id="handover-no" type="button" @click=${() => this.#dialog.close()}>${t("Cancel")}</button>
          ${(change || hasAny) && html`<button class=${change ? "danger" : "yes"} id="handover-yes" type="submit"
            aria-disabled=${form.busy}>${yes}</button>`}
        </div>`)}`;
  }
}

/** @type {Handover | undefined} */
let handover;

/** Asks, hands over and disables. Resolves to whether the account was disabled. @param {App} app @param {string} user */
export const disablePerson = (app, user) => (handover ??= new Handover(app)).show(user, "disable");

/** The same, but it deletes the account. Throws Problem. @param {App} app @param {string} user */
export const deletePerson = (app, user) => (handover ??= new Handover(app)).show(user, "delete");

/** The same without disabling, as for somebody who is disabled already. Throws Problem. @param {App} app @param {string} user */
export const handOverFrom = (app, user) => (handover ??= new Handover(app)).show(user, "");
