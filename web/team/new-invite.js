// Creates an invite link, and shows it once, with its QR code if a phone can open it.

import { Dialog } from "../dialogs/dialog.js";
import { FormDialog } from "../dialogs/form-dialog.js";
import { slots } from "../slots.js";
import { mayCreateInvite, memberMay } from "../state/member-rights.js";
import { locale, sentences, t, tn } from "../text/i18n.js";
import { sortedNames } from "../text/names.js";
import { errorText } from "../text/words.js";
import { checkbox, copyField } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { html, keyed } from "../ui/render.js";
import { AddressField } from "./mailed-invites.js";

const HOST_FLAG = "--host 0.0.0.0";
export const localAdvice = (hostname) =>
  t("For others, start the server with {flag}, and replace {hostname} with its name on the network.", { flag: HOST_FLAG, hostname });
export const LOOPBACK = /^((.*\.)?localhost|127(\.\d+){3}|\[::1\])$/;
const lifetimeText = (count, unit) => count.toLocaleString(locale, { style: "unit", unit, unitDisplay: "long" });
const usesText = (count) => tn("{count} person", "{count} people", count);
const MEMBER_LIFETIMES = { "1h": lifetimeText(1, "hour"), "1d": lifetimeText(1, "day"), "7d": lifetimeText(7, "day"), "30d": lifetimeText(30, "day") };
const LIFETIMES = { ...MEMBER_LIFETIMES, "365d": lifetimeText(1, "year") };
const MEMBER_USES = { 1: usesText(1), 5: usesText(5), 25: usesText(25) };
const USES = { 0: t("No limit"), ...MEMBER_USES, 100: usesText(100) };
const ADDRESS = {
  name: "address",
  label: t("Address of this chat"),
  hint: t("Others cannot open a local address. Start the server with {flag}, and enter its name on the network.", { flag: HOST_FLAG }),
  codes: /^address_/,
};
const ROOM = "room/"; // starts the name of a room's checkbox

const ownAddress = () => new URL("./", document.baseURI);

export function qrCode(rows, label = t("QR code of the link")) {
  const runs = (row, y) => [...row.matchAll(/1+/g)].map(({ index, 0: { length } }) => `M${index} ${y + 0.5}h${length}`);
  return html`<svg class="qr" viewBox="0 0 ${rows.length} ${rows.length}" role="img" aria-label=${label}>
    <path d=${rows.flatMap(runs).join("")}></path>
  </svg>`;
}

export class NewInvite {
  #request;
  #result;
  #mail;
  #inviteExternal;
  #invite = null;

  constructor(app) {
    const { store, chat, notice } = app;
    const mail = (this.#mail = new AddressField(store));
    const created = (invite) => {
      this.#invite = invite;
      this.#result.show("#invite-copy");
      store.changed("invites");
    };
    this.#inviteExternal = async (room) => {
      const dialogs = await import("./external-dialogs.js");
      this.#request.dialog.close();
      dialogs.inviteExternal(app, created, room);
    };
    const inviteExternal = () => this.#request.form.run(() => this.#inviteExternal());
    const view = () => this.#resultView(memberMay(store, "Invites"));
    this.#result = new Dialog({ name: "invite-link", view, closed: () => (this.#invite = null) });
    this.#request = new FormDialog({
      name: "new-invite",
      title: t("Invite people"),
      yes: () => (mail.isFilled ? t("Send invites") : t("Create link")),
      check: () => mail.check(),
      fields: (form) => fieldsView(form, store, mail, inviteExternal, () => this.#request.dialog.close()),
      send: ({ expires, uses, address = ownAddress().href, ...checked }) => {
        const rooms = Object.keys(checked).filter((name) => name.startsWith(ROOM)).map((name) => name.slice(ROOM.length));
        if (mail.isFilled) return mail.send(app, { expiresIn: expires, rooms });
        return chat.createInvite({ expiresIn: expires, uses: Number(uses) || null, rooms, address, qr: true });
      },
      done: (_, answer) => (typeof answer === "function" ? answer() : created(answer)),
      failed: (problem) => notice(errorText(problem)),
    });
    let creator = store.account;
    const follow = () => {
      const isSame = creator?.ID === store.account?.ID && creator?.Role === store.account?.Role;
      creator = store.account;
      if (isSame && mayCreateInvite(store)) return;
      if (isSame && (this.#request.dialog.open || this.#result.open)) notice(t("An administrator has turned off invites by members."));
      this.#request.discard();
      this.#result.close();
    };
    for (const topic of ["account", "member-rights"]) store.on(topic, follow);
  }

  // atOnce: create a link with the defaults, without asking.
  // externalTo: invite an external person to this room instead.
  show({ withDefaults = false, addresses = "", externalTo = "" } = {}) {
    if (externalTo) return this.#inviteExternal(externalTo);
    if (!this.#request.form.busy) this.#mail.reset(addresses);
    this.#request.show();
    return withDefaults && this.#request.submit({});
  }

  #resultView(isMember) {
    const { URL: url, QR, ExpiresAt, Uses, Role } = this.#invite;
    const { hostname } = new URL(url);
    return html`
      ${this.#result.heading(t("Your invite link"))}
      <div class="form">
        <p class="help">
          ${sentences(whoMayJoinText(Uses, Role, momentText(new Date(ExpiresAt))), t("Copy it now: it is shown only once."))}
        </p>
        ${copyField("invite", t("Invite link"), url)}
        <p class="status-line" ?hidden=${!LOOPBACK.test(hostname)}>
          ${sentences(t("This link works only on this computer."), localAdvice(hostname))}
        </p>
        ${!LOOPBACK.test(hostname) && qrCode(QR)}
        <div class="buttons trailing">
          <a class="button" href=${isMember ? "#//my-invites" : "#//team"}
            @click=${() => this.#result.close()}>${isMember ? t("Your invite links") : t("Logo and invites")}</a>
        </div>
      </div>`;
  }
}

function whoMayJoinText(uses, role, time) {
  // The page creates an external invite only for one person.
  if (role === "external") return t("1 person with this link can create an external account until {time}.", { time });
  if (!uses) return t("Anyone with this link can create an account until {time}.", { time });
  return tn("{count} person with this link can create an account until {time}.", "{count} people with this link can create an account until {time}.", uses, { time });
}

// An invite into a private room always has a limit.
function limitUses({ currentTarget: rooms }) {
  const unlimited = rooms.form.querySelector('[name=uses] [value="0"]');
  if (!unlimited) return;
  unlimited.disabled = Boolean(rooms.querySelector(":checked"));
  if (unlimited.disabled && unlimited.selected) rooms.form.elements.uses.value = "1";
}

function fieldsView(form, store, mail, inviteExternal, close) {
  const select = (name, label, options, chosen) => form.labelled({ name, label }, ({ id }) => html`
    <select id=${id} name=${name}>
      ${Object.entries(options).map(([value, text]) =>
        html`<option value=${value} ?selected=${value === chosen}>${text}</option>`)}
    </select>`);
  const isMember = memberMay(store, "Invites");
  const rooms = [...store.rooms].filter(([, { role, direct }]) => (isMember ? role === "owner" : role) && !direct).map(([name]) => name);
  const [provider] = slots.loginProviders.items;
  return html`
    <p class="help">${provider?.isOnly
      ? t("People open the link, use single sign-on, and see all public rooms.")
      : t("People open the link, choose a name and a password, and see all public rooms.")}${" "}
      <a href="#//team" ?hidden=${isMember} @click=${close}>${t("Choose the rooms in which they start")}</a></p>
    <button id="to-invite-external" type="button" ?hidden=${isMember && !rooms.length && !store.ownRooms.size} @click=${inviteExternal}>${t("Invite an external person instead")}</button>
    ${mail.view(form)}
    ${select("expires", /* Translators: Labels a choice of durations. */ t("Valid for"), isMember ? MEMBER_LIFETIMES : LIFETIMES, "7d")}
    ${!mail.isFilled && select("uses", t("Number of people"), isMember ? MEMBER_USES : USES, isMember ? "1" : "0")}
    ${!mail.isFilled && LOOPBACK.test(ownAddress().hostname) && form.labelled(ADDRESS, ({ id, invalid, noteID }) => html`
      <input id=${id} name="address" type="url" required value=${ownAddress().href} aria-invalid=${invalid}
        aria-describedby=${noteID} />`)}
    ${rooms.length > 0 && html`<fieldset class="invite-rooms" @change=${limitUses}>
      <legend>${t("Also add them to private rooms")}</legend>
      ${keyed(sortedNames(rooms), String, (name) => checkbox(ROOM + name, name))}
    </fieldset>`}`;
}
