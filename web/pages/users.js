// All accounts, for administrators: find and add people, and change their roles, passwords and logins.

import { isolated, t, tc } from "../text/i18n.js";
import { untilText } from "../ui/external.js";
import { Dialog } from "../dialogs/dialog.js";
import { FormDialog } from "../dialogs/form-dialog.js";
import { foresee, showGrants } from "../people/grants.js";
import { deleting } from "../people/leaver.js";
import { renamePerson, renamingText } from "../people/rename.js";
import { slots } from "../slots.js";
import { findUsers } from "../state/lookups.js";
import { isRefusal } from "../state/rights.js";
import { cleanName } from "../text/names.js";
import { numberText } from "../text/units.js";
import { errorText, roleText } from "../text/words.js";
import { avatar } from "../ui/avatar.js";
import { checkbox, refusalView, rowMenu, searchField } from "../ui/controls.js";
import { dateText, fullText } from "../ui/element.js";
import { Form, NAME, NEW_PASSWORD } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { SessionList } from "../ui/session-list.js";

const PAGE_SIZE = 100;
const POLL_MS = 2000; // while messages are being deleted
const NO_ADMIN = t("There is no administrator yet. Until you add one, anyone on the server's own machine can act as one.");

const actions = (chat, user) => ({
  promote: {
    yes: t("Make administrator"),
    question: t("Make {user} an administrator?", { user }),
    explain: t("Administrators can change everything: users, rooms, message history and the cluster."),
    danger: true,
    call: () => chat.setRole(user, "admin"),
    done: t("{user} is now an administrator.", { user }),
  },
  demote: {
    change: "demote",
    yes: t("Make member"),
    question: t("Make {user} a regular member?", { user }),
    explain: t("They will lose their administrator rights."),
    call: () => chat.setRole(user, "member"),
    done: t("{user} is now a member.", { user }),
  },
  admit: {
    yes: t("Make member"),
    question: t("Make {user} a regular member?", { user }),
    explain: t("They will see all public rooms and all people, and their access will not expire."),
    danger: true,
    call: () => chat.setRole(user, "member"),
    done: t("{user} is now a member.", { user }),
  },
  password: {
    change: "reset",
    yes: t("Reset password"),
    question: t("Reset the password of {user}?", { user }),
    explain: t("This also ends all their logins and tokens."),
    field: t("New password"),
    danger: true,
    call: (password) => chat.setPassword(user, password),
    done: t("{user} has a new password.", { user }),
  },
  enable: {
    change: "enable",
    yes: t("Enable"),
    question: t("Enable {user}?", { user }),
    explain: t("They will be able to log in again."),
    call: () => chat.enableUser(user),
    done: t("{user} is enabled.", { user }),
  },
  remove: {
    change: "delete",
    yes: t("Delete account"),
    question: t("Delete the account of {user}?", { user }),
    explain: t("This cannot be undone. Their messages stay, but private rooms with no other member are deleted. Anyone can then take the name."),
    danger: true,
    prepare: () => deleting(chat, user, () => chat.deleteUser(user, { deleteRooms: true })),
    done: t("The account of {user} was deleted.", { user }),
  },
});

export class UsersPage {
  #app;
  #draw;
  #notes;
  #query = "";
  #limit = PAGE_SIZE;
  #found = {}; // { users, more, query }, and `problem` if the last load failed
  #loading = new AbortController();
  #form;
  #adding;
  #sessions;
  #sessionsDialog;

  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("users", draw);
    this.#sessions = new SessionList(app, "user-sessions", () => this.#sessionsDialog.draw(), () => this.#load());
    this.#sessionsDialog = new Dialog({
      name: "user-sessions",
      view: () => [this.#sessionsDialog.heading(t("Logins and tokens of {user}", { user: this.#sessions.user })), this.#sessions.view()],
    });
    app.store.on("grants", () => app.store.shows("users") && this.#load());
    this.#adding = new FormDialog({
      name: "add-user",
      title: t("Add a user"),
      yes: t("Add"),
      fields: (form) => [form.field(NAME), form.field(NEW_PASSWORD), checkbox("admin", t("Make them an administrator"))],
      check: ({ user }) => !cleanName(user) && { user: t("Enter a name.") },
      send: ({ user, password, admin }) =>
        app.chat.createUser({ user: cleanName(user), password, role: admin ? "admin" : "member" }),
      done: ({ user }) => {
        this.#form.setStatus(t("{user} can now log in.", { user: cleanName(user) }));
        this.#load();
      },
      failed: (problem) => this.#form.fail(problem),
    });
  }

  enter() {
    this.#search("");
    Promise.all(slots.userNotes.all()).then((view) => {
      this.#notes = view;
      this.#draw();
    });
  }

  leave() {
    this.#loading.abort();
    this.#found = {};
    this.#adding.discard();
    this.#sessionsDialog.close();
    this.#form.reset();
  }

  #search(query, limit = PAGE_SIZE) {
    this.#query = query;
    this.#limit = limit;
    this.#draw();
    this.#load();
  }

  async #load() {
    this.#loading.abort();
    const { signal } = (this.#loading = new AbortController());
    const query = cleanName(this.#query);
    const found = await findUsers(this.#app.chat, query, this.#limit, signal).then(
      (page) => ({ ...page, query }),
      (problem) => ({ ...this.#found, problem }),
    );
    if (signal.aborted) return;
    this.#found = found;
    if (found.users?.some((user) => user.DeletingMessages || user.Renaming)) setTimeout(() => signal.aborted || this.#load(), POLL_MS);
    this.#draw();
  }

  async #change(action, user) {
    const { question, call, done, change, more, ...options } = { ...action, ...(await action.prepare?.()) };
    const grants = change && (await foresee(this.#app, user, change));
    const answer = await this.#app.ask(question, { ...options, more: [grants?.notice, more] });
    if (answer && (await this.#form.run(() => call(answer).then(() => this.#load()), done))) await grants?.after();
  }

  async #handOver(dialog, user, done) {
    try {
      if (!(await (await import("../handover/dialog.js"))[dialog](this.#app, user))) return;
      this.#form.setStatus(done);
      this.#load();
    } catch (problem) {
      this.#form.fail(problem);
    }
  }

  #menu(user) {
    const { User, Role, Disabled, Bot } = user;
    const { promote, demote, admit, password, enable, remove } = actions(this.#app.chat, User);
    const item = (action) => ({ label: action.yes, danger: action === remove, run: () => this.#change(action, User) });
    const rename = { label: t("Rename"), run: async () => (await renamePerson(this.#app, User)) && this.#load() };
    const handover = Disabled
      ? { label: t("Hand over"), run: () => this.#handOver("handOverFrom", User, t("What {user} looked after was handed over.", { user: User })) }
      : { label: t("Disable"), run: () => this.#handOver("disablePerson", User, t("{user} is disabled.", { user: User })) };
    if (Bot) return [{ label: t("Manage bots"), href: "#//bots" }, rename, handover, ...(Disabled ? [item(enable)] : [])];
    const showSessions = () => {
      this.#sessions.reset(User);
      this.#sessionsDialog.show();
      this.#sessions.load();
    };
    const changes = [password, { admin: demote, external: admit }[Role] ?? promote, ...(Disabled ? [enable] : [])];
    const edit = async () => (await import("../team/external-dialogs.js")).editExternal(this.#app, user, () => this.#load());
    const access = { label: Role === "external" ? /* Translators: Edits an external person's rooms, and the last day of their access. */ t("Rooms and last day") : t("Make external"), run: () => this.#form.run(edit) };
    changes.splice(1, 0, ...slots.userActions.all(user).filter(Boolean));
    const showLink = async () => (await import("../people/reset-link.js")).showResetLink(this.#app, User);
    const link = Disabled ? [] : [{ label: t("Create reset link"), run: () => this.#form.run(showLink) }];
    const grants = { label: /* Translators: They is one person. */ t("Tokens and invites they created"), run: () => this.#form.run(() => showGrants(this.#app, User)) };
    return [{ label: t("Logins and tokens"), run: showSessions }, grants, ...link, rename, ...(Role === "admin" ? [] : [access]), ...changes.map(item), handover, item(remove)];
  }

  #row(user) {
    const { User, DisplayName, Email, ConfirmedEmail, Role, Disabled, DeletingMessages, Sessions, CreatedAt } = user;
    const known = [DisplayName, Email, ConfirmedEmail?.toLowerCase() !== Email?.toLowerCase() && ConfirmedEmail].filter(Boolean).map(isolated).join(" · ");
    const created = new Date(CreatedAt);
    return html`<tr>
      <td class="picture">${avatar(User)}</td>
      <th scope="row"><bdi>${User}</bdi>${known && html`<small><bdi>${known}</bdi></small>`}</th>
      <td>${user.Bot ? t("Bot") : roleText(Role)} ${Disabled && html`<span class="tag bad">${tc("state of an account", "Disabled")}</span>`}
        ${user.Until && html`<small>${untilText(user.Until)}</small>`}
        ${user.SecondFactor && html`<small>${t("Two-step login")}</small>`}
        ${user.Renaming && html`<small>${renamingText(user.Renaming)}</small>`}
        ${DeletingMessages && html`<small>${t("Deleting messages…")}</small>`}</td>
      <td data-label=${/* Translators: A column: how many sessions an account has. */ t("Logins")}>${numberText(Sessions)}</td>
      <td data-label=${tc("date of joining", "Joined")}><time datetime=${CreatedAt} title=${fullText(created)}>${dateText(created)}</time></td>
      <td>${rowMenu(User, this.#form.busy, () => this.#menu(user))}</td>
    </tr>`;
  }

  view() {
    const { users, more, query, problem } = this.#found;
    if (problem && isRefusal(problem)) return refusalView("users", problem);
    const none = query ? t("No user matches “{query}”.", { query }) : t("There are no users yet.");
    return html`<div id="users-open">
      ${users && !this.#app.store.account && html`<p class="status-line" id="users-first">${NO_ADMIN}</p>`}
      ${this.#notes}
      <div class="section-head">
        ${searchField("find-user", t("Find by name"), this.#query, (text) => this.#search(text))}
        <button class="yes" id="to-add-user" type="button" aria-haspopup="dialog"
          @click=${() => this.#adding.show()}>${icon("plus")}${t("Add user")}</button>
      </div>
      ${this.#form.status()}
      ${problem && html`<p class="status-line bad" role="alert">
        ${errorText(problem)} <button type="button" @click=${() => this.#load()}>${t("Try again")}</button>
      </p>`}
      <table class="listing" aria-label=${t("Users")} ?hidden=${!users?.length}>
        <thead>
          <tr>
            <th scope="col" colspan="2">${t("Name")}</th>
            <th scope="col">${t("Role")}</th>
            <th scope="col">${t("Logins")}</th>
            <th scope="col">${tc("date of joining", "Joined")}</th>
            <th scope="col"><span class="hidden">${t("Actions")}</span></th>
          </tr>
        </thead>
        <tbody id="users">${keyed(users ?? [], ({ ID }) => ID, (user) => this.#row(user))}</tbody>
      </table>
      <p class="help" id="users-none" role="status">${users?.length === 0 && none}</p>
      ${more && html`<button id="users-more" type="button"
        @click=${() => this.#search(this.#query, users.length + PAGE_SIZE)}>${t("Show more")}</button>`}
    </div>`;
  }
}
