// For administrators: the groups that one @name mentions.

import { Dialog } from "../dialogs/dialog.js";
import { mayAdminister } from "../frame/settings-navigation.js";
import { people, shownName } from "../state/people.js";
import { teamLists } from "../state/team-lists.js";
import { isolated, t, tc, tn } from "../text/i18n.js";
import { cleanName, lookalikeKey } from "../text/names.js";
import { avatar } from "../ui/avatar.js";
import { refusalView, rowMenu, searchField } from "../ui/controls.js";
import { Form } from "../ui/form.js";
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
  #list;
  #form = new Form("group", () => this.#dialog.draw());
  /** @type {Dialog} */
  #dialog = new Dialog({ name: "group", aboutID: null, view: () => this.#dialogView() });
  /** `name` is empty for a new group. `listed` stay in view, also once they are unticked. */
  #edited = { name: "", query: "", chosen: new Set([""]), listed: [""] };

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#list = new Form("groups", draw);
    app.store.on("people", () => app.store.shows("groups") && draw());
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
    this.#edited = { name, query: "", chosen: new Set(users), listed: users };
    this.#form.reset();
    this.#dialog.show("input");
  }

  /** @param {string} name */
  async #save(name) {
    const isKnown = [...teamLists.groups.keys()].some((each) => lookalikeKey(each) === lookalikeKey(name));
    if (!this.#edited.name && isKnown) return this.#form.reject({ group: t("A group with this name already exists.") });
    if (!(await this.#form.run(() => this.#app.chat.setGroup(name, [...this.#edited.chosen])))) return;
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
    const { name, query, chosen, listed } = edited;
    const found = people.find(query, { limit: OFFERED_MAX }).map(({ User }) => User);
    const search = (/** @type {string} */ text) => {
      Object.assign(edited, { query: text, listed: [...chosen] });
      this.#dialog.draw();
    };
    const row = (/** @type {string} */ user) => {
      const toggle = () => {
        if (!chosen.delete(user)) chosen.add(user);
        this.#dialog.draw();
      };
      return html`<li><label class="form-check"><input type="checkbox" .checked=${chosen.has(user)} @change=${toggle} />
        ${avatar(user)}${nameView(user)}</label></li>`;
    };
    return html`
      ${this.#dialog.heading(name ? isolated(`@${name}`) : t("New group"))}
      ${form.view((/** @type {{ group?: string }} */ { group = name }) => this.#save(cleanName(group).replace(/^[@＠]/, "")), html`
        ${!name && form.field(NAME)}
        ${searchField("find-grouped", t("Find a person"), query, search)}
        <ul class="entries grouped" aria-label=${t("People")}>${keyed([...new Set([...(query ? [] : listed), ...found])], (/** @type {string} */ user) => user, row)}</ul>
        ${form.status()}
        <div class="buttons trailing"><span class="help">${/* Translators: counts people. */ tn("{count} selected", "{count} selected", chosen.size)}</span>${form.submitButton(t("Save"))}</div>`)}`;
  }

  view() {
    const { store } = this.#app;
    if (!store.shows("groups")) return null;
    if (!store.account || !mayAdminister(store)) return refusalView("groups", { code: store.account ? "admin_only" : "login_required" });
    const row = (/** @type {[string, string[]]} */ [name, users]) => html`<li>
      <div><bdi class="label">@${name}</bdi><small>${summary(users)}</small></div>
      ${rowMenu(name, this.#list.busy, () => [
        { label: t("Edit members"), icon: "users", run: () => this.#edit(name) },
        { label: t("Remove"), icon: "trash", danger: true, run: () => this.#remove(name) },
      ])}</li>`;
    return html`
      <div class="section-head">
        <div>
          <h2>${t("Groups")}</h2>
          <p class="help">${t("Mentioning a group, such as @design, notifies those of its members who can read the room. A group grants no permissions.")}</p>
        </div>
        <button class="yes" id="add-group" type="button" aria-haspopup="dialog" @click=${() => this.#edit()}>${t("New group")}</button>
      </div>
      ${this.#list.status()}
      <ul class="entries sessions" id="groups">${keyed([...teamLists.groups], (/** @type {[string]} */ [name]) => name, row)}</ul>
      ${!teamLists.groups.size && html`<p class="help">${t("No groups yet.")}</p>`}`;
  }
}
