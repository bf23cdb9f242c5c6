// The groups that one @name mentions: all for administrators, and a member's own.

import { Dialog } from "../dialogs/dialog.js";
import { mayAdminister } from "../frame/settings-navigation.js";
import { people, shownName } from "../state/people.js";
import { ownGroups, teamLists } from "../state/team-lists.js";
import { isolated, t, tc, tn } from "../text/i18n.js";
import { cleanName, lookalikeKey } from "../text/names.js";
import { avatar } from "../ui/avatar.js";
import { refusalView, rowMenu, searchField } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { nameView } from "../ui/person-name.js";
import { html, keyed } from "../ui/render.js";

const NAMED_MAX = 8;
const OFFERED_MAX = 30;
const NAME = { name: "group", label: tc("of a room, group or other thing", "Name"), hint: t("People type it after @ to mention the group."), maxlength: 255, codes: /^(user_|name_)/ };

/** @param {string[]} users */
function summary(users) {
  const names = users.slice(0, NAMED_MAX).map((user) => isolated(shownName(user))).join(", ");
  return users.length > NAMED_MAX ? tn("{names} and {count} more", "{names} and {count} more", users.length - NAMED_MAX, { names }) : names || t("No members");
}

export class GroupsPage {
  #app;
  #page;
  #list;
  #form = new Form("group", () => this.#dialog.draw());
  /** @type {Dialog} */
  #dialog = new Dialog({ name: "group", aboutID: null, view: () => this.#dialogView() });
  /** `name` is empty for a new group. `listed` stay in view, also once they are unticked. */
  #edited = { name: "", query: "", chosen: new Set([""]), owners: new Set([""]), listed: [""] };

  /** @param {import("../app.js").App} app @param {() => void} draw @param {"groups" | "my-groups"} page */
  constructor(app, draw, page = "groups") {
    this.#page = page;
    this.#app = app;
    this.#list = new Form(page, draw);
    app.store.on("people", () => app.store.shows(page) && draw());
  }

  enter() {
    this.#list.reset();
  }

  leave() {
    this.#dialog.close();
    this.#list.reset();
  }

  #edit(name = "") {
    const users = teamLists.groups.get(name) ?? [];
    const owners = name ? teamLists.groupOwners.get(name) ?? [] : [this.#app.store.name];
    this.#edited = { name, query: "", chosen: new Set(users), owners: new Set(owners), listed: [...owners, ...users] };
    this.#form.reset();
    this.#dialog.show("input");
  }

  /** @param {string} name */
  async #save(name) {
    const isKnown = [...teamLists.groups.keys()].some((each) => lookalikeKey(each) === lookalikeKey(name));
    if (!this.#edited.name && isKnown) return this.#form.reject({ group: t("A group with this name already exists.") });
    const { chosen, owners } = this.#edited;
    // Unchanged owners are left out, so that groups can be edited while an upgrade is pending.
    const before = this.#edited.name ? teamLists.groupOwners.get(name) ?? [] : [this.#app.store.name];
    const isSame = before.length === owners.size && before.every((user) => owners.has(user));
    if (!(await this.#form.run(() => this.#app.chat.setGroup(name, [...chosen], isSame ? {} : { owners: [...owners] })))) return;
    this.#dialog.close();
    this.#list.setStatus(t("The group {group} was saved.", { group: `@${name}` }));
  }

  /** @param {string} name */
  async #remove(name) {
    const explain = t("The group's members keep their accounts, and earlier messages keep their mentions.");
    if (!(await this.#app.ask(t("Remove {name}?", { name: `@${name}` }), { explain, yes: t("Remove"), danger: true }))) return;
    this.#list.run(() => this.#app.chat.setGroup(name, null), t("The group {group} was removed.", { group: `@${name}` }));
  }

  #dialogView() {
    const [form, edited] = [this.#form, this.#edited];
    const { name, query, chosen, owners, listed } = edited;
    const found = people.find(query, { limit: OFFERED_MAX }).map(({ User }) => User);
    const search = (/** @type {string} */ text) => {
      Object.assign(edited, { query: text, listed: [...owners, ...chosen] });
      this.#dialog.draw();
    };
    const row = (/** @type {string} */ user) => {
      const toggle = (/** @type {Set<string>} */ among) => () => {
        if (!among.delete(user)) among.add(user);
        this.#dialog.draw();
      };
      return html`<li><label class="form-check"><input type="checkbox" .checked=${chosen.has(user)} @change=${toggle(chosen)} />
        ${avatar(user)}${nameView(user)}</label>
        ${(chosen.has(user) || owners.has(user) || query) && people.get(user)?.Role !== "external" && html`<button class="group-owner" type="button"
          aria-pressed=${owners.has(user)} aria-label=${t("Owner: {user}", { user: shownName(user) })} @click=${toggle(owners)}>${owners.has(user) && icon("check")}${t("Owner")}</button>`}</li>`;
    };
    return html`
      ${this.#dialog.heading(name ? isolated(`@${name}`) : t("New group"))}
      ${form.view((/** @type {{ group?: string }} */ { group = name }) => this.#save(cleanName(group).replace(/^[@＠]/, "")), html`
        ${!name && form.field(NAME)}
        ${searchField("find-grouped", t("Find a person"), query, search)}
        <ul class="entries grouped" aria-label=${t("People")}>${keyed([...new Set([...(query ? [] : listed), ...found])], (/** @type {string} */ user) => user, row)}</ul>
        <p class="help">${t("Owners can change the group. They need not be in it.")}</p>
        ${form.status()}
        <div class="buttons trailing"><span class="help">${/* Translators: counts people. */ tn("{count} selected", "{count} selected", chosen.size)}</span>${form.submitButton(t("Save"))}</div>`)}`;
  }

  view() {
    const { store } = this.#app;
    if (!store.shows(this.#page)) return null;
    const isAll = this.#page === "groups";
    const own = new Set(ownGroups(store));
    const groups = [...teamLists.groups].filter(([name]) => isAll || own.has(name));
    if (!store.account || (isAll && !mayAdminister(store))) return refusalView(this.#page, { code: store.account ? "admin_only" : "login_required" });
    const row = (/** @type {[string, string[]]} */ [name, users]) => html`<li>
      <div><bdi class="label">@${name}</bdi><small>${summary(users)}</small>
        ${Boolean(teamLists.groupOwners.get(name)?.length) && html`<small>${t("Owners: {names}", { names: summary(teamLists.groupOwners.get(name) ?? []) })}</small>`}</div>
      ${rowMenu(name, this.#list.busy, () => [
        { label: t("Edit members"), icon: "users", run: () => this.#edit(name) },
        ...(isAll ? [{ label: t("Remove"), icon: "trash", danger: true, run: () => this.#remove(name) }] : []),
      ])}</li>`;
    return html`
      <div class="section-head">
        <div>
          <h2>${t("Groups")}</h2>
          <p class="help">${t("Mentioning a group, such as @design, notifies those of its members who can read the room. A group grants no permissions.")}</p>
        </div>
        ${isAll && html`<button class="yes" id="add-group" type="button" aria-haspopup="dialog" @click=${() => this.#edit()}>${t("New group")}</button>`}
      </div>
      ${this.#list.status()}
      <ul class="entries sessions" id=${this.#page}>${keyed(groups, (/** @type {[string]} */ [name]) => name, row)}</ul>
      ${!groups.length && html`<p class="help">${t("No groups yet.")}</p>`}`;
  }
}
