// The table of all accounts, for administrators: add people, and change their profiles, rooms, roles, passwords and logins.

import { isolated, t, tc, tn } from "../text/i18n.js";
import { untilText } from "../ui/external.js";
import { Dialog } from "../dialogs/dialog.js";
import { FormDialog } from "../dialogs/form-dialog.js";
import { foresee, showGrants } from "../people/grants.js";
import { renamePerson, renamingText } from "../people/rename.js";
import { slots } from "../slots.js";
import { allUsers } from "../state/lookups.js";
import { AddToRoom, EditUser } from "../team/user-dialogs.js";
import { cleanName } from "../text/names.js";
import { roleText } from "../text/words.js";
import { avatar } from "../ui/avatar.js";
import { checkbox, refusalView } from "../ui/controls.js";
import { dateText, fullText } from "../ui/element.js";
import { NAME, NEW_PASSWORD } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { html } from "../ui/render.js";
import { SessionList } from "../ui/session-list.js";
import { dayView, isOlder, selectedNames, Table } from "../ui/table.js";

const INACTIVE_DAYS = 30;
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
});

const isPerson = (user) => !user.Bot && !user.Disabled;
const kindText = (user) => (user.Bot ? t("Bot") : roleText(user.Role));

function nameView({ User, DisplayName, Email, ConfirmedEmail }) {
  const known = [DisplayName, Email, ConfirmedEmail?.toLowerCase() !== Email?.toLowerCase() && ConfirmedEmail].filter(Boolean).map(isolated).join(" · ");
  return html`<bdi>${User}</bdi>${known && html`<small><bdi>${known}</bdi></small>`}`;
}

const roleView = (user) => html`${kindText(user)} ${user.Disabled && html`<span class="tag bad">${tc("state of an account", "Disabled")}</span>`}
  ${user.Until && html`<small>${untilText(user.Until)}</small>`}
  ${user.SecondFactor && html`<small>${t("Two-step login")}</small>`}
  ${user.Renaming && html`<small>${renamingText(user.Renaming)}</small>`}
  ${user.DeletingMessages && html`<small>${t("Deleting messages…")}</small>`}`;

const joinedView = ({ CreatedAt }) => html`<time datetime=${CreatedAt} title=${fullText(new Date(CreatedAt))}>${dateText(new Date(CreatedAt))}</time>`;

const COLUMNS = [
  { title: t("Name"), value: (user) => user.User, view: nameView, picture: (user) => avatar(user.User) },
  { title: t("Role"), value: kindText, view: roleView },
  { title: t("Last active"), value: (user) => user.LastActiveOn ?? "", view: (user) => dayView(user.LastActiveOn), isFigure: true },
  { title: tc("date of joining", "Joined"), value: (user) => user.ID, view: joinedView, isFigure: true },
];

const FILTERS = [
  [t("All accounts"), () => true],
  [t("Administrators"), (user) => isPerson(user) && user.Role === "admin"],
  [tc("role", "Members"), (user) => isPerson(user) && user.Role === "member"],
  [t("External people"), (user) => isPerson(user) && user.Role === "external"],
  [t("Bots"), (user) => user.Bot],
  [tn("Inactive for {count} day", "Inactive for {count} days", INACTIVE_DAYS), (user) => isPerson(user) && isOlder(user.LastActiveOn ?? user.CreatedAt, INACTIVE_DAYS)],
  [t("Without two-step login"), (user) => isPerson(user) && !user.SecondFactor],
  [tc("state of an account", "Disabled"), (user) => user.Disabled],
];

export class UsersPage {
  #app;
  #draw;
  #notes;
  #table;
  #poll = 0;
  #editing;
  #addingToRoom;
  #form;
  #adding;
  #sessions;
  #sessionsDialog;

  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#table = new Table(app.chat, draw, {
      id: "users",
      label: t("Users"),
      searchLabel: t("Find by name or e-mail address"),
      path: "users",
      firstCellOf: (user) => user.User,
      load: (signal) => allUsers(app.chat, signal),
      keyOf: (user) => user.ID,
      nameOf: (user) => user.User,
      textsOf: (user) => [user.User, user.DisplayName, user.Title, user.Email, user.ConfirmedEmail, ...(user.FormerNames ?? [])],
      columns: COLUMNS,
      filters: FILTERS,
      countText: (count) => tn("{count} account", "{count} accounts", count),
      noneText: (query) => (query ? t("No user matches “{query}”.", { query }) : this.#table.rows.length ? t("No user matches.") : t("There are no users yet.")),
      menu: (user) => this.#menu(user),
      actions: (users) => this.#actionsFor(users),
    });
    this.#form = this.#table.form;
    const failed = (problem) => this.#form.fail(problem);
    const edited = (text, isBad) => {
      this.#form.setStatus(text, isBad);
      this.#load();
    };
    this.#editing = new EditUser(app.chat, { done: edited, failed });
    // The selection stays, since new people often need several rooms.
    this.#addingToRoom = new AddToRoom(app.chat, { done: (text) => this.#form.setStatus(text), failed });
    this.#sessions = new SessionList(app, "user-sessions", () => this.#sessionsDialog.draw(), () => this.#load());
    this.#sessionsDialog = new Dialog({
      name: "user-sessions",
      view: () => [this.#sessionsDialog.heading(t("Logins and tokens of {user}", { user: this.#sessions.user })), this.#sessions.view()],
    });
    app.store.on("people", () => app.store.shows("users") && draw());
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
      failed,
    });
  }

  enter() {
    this.#load();
    Promise.all(slots.userNotes.all()).then((view) => {
      this.#notes = view;
      this.#draw();
    });
  }

  leave() {
    clearTimeout(this.#poll);
    for (const dialog of [this.#adding, this.#editing, this.#addingToRoom]) dialog.discard();
    this.#sessionsDialog.close();
    this.#table.reset();
  }

  async #load() {
    if (!(await this.#table.load())) return;
    clearTimeout(this.#poll);
    if (this.#table.rows?.some((user) => user.DeletingMessages || user.Renaming)) this.#poll = setTimeout(() => this.#load(), POLL_MS);
  }

  #addToRoom(users) {
    return this.#form.run((isCurrent) => this.#addingToRoom.show(users.map(({ User }) => User), isCurrent));
  }

  #actionsFor(users) {
    const [disabled, enabled] = [users.filter((user) => user.Disabled), users.filter((user) => !user.Disabled)];
    // Whoever selects everybody must not lock themselves out halfway.
    const others = enabled.filter(({ ID }) => ID !== this.#app.store.account?.ID);
    return [
      enabled.length > 0 && { label: t("Add to a room"), run: () => this.#addToRoom(enabled) },
      others.length > 0 && { label: t("Disable"), run: () => this.#disableAll(others) },
      disabled.length > 0 && { label: t("Enable"), run: () => this.#enableAll(disabled) },
    ];
  }

  async #changeAll(users, question, options, change, done) {
    const more = selectedNames(users.map(({ User }) => User));
    if (await this.#app.ask(question, { ...options, more })) await this.#table.changeEach(users, ({ User }) => change(User), done);
  }

  #disableAll(users) {
    const [{ length: count }, [{ User: user }]] = [users, users];
    if (count === 1) return this.#handOver("disablePerson", user, t("{user} is disabled.", { user }));
    const explain = t("This ends all their logins and tokens. Administrators get a message about what is left to hand over.");
    const options = { explain, yes: t("Disable"), danger: true };
    const done = tn("{count} account is disabled.", "{count} accounts are disabled.", count);
    return this.#changeAll(users, tn("Disable {count} account?", "Disable {count} accounts?", count), options, (name) => this.#app.chat.disableUser(name), done);
  }

  #enableAll(users) {
    const count = users.length;
    const options = { explain: t("They will be able to log in again."), yes: t("Enable") };
    const done = tn("{count} account is enabled.", "{count} accounts are enabled.", count);
    return this.#changeAll(users, tn("Enable {count} account?", "Enable {count} accounts?", count), options, (name) => this.#app.chat.enableUser(name), done);
  }

  async #change(action, user) {
    const { question, call, done, change, more, ...options } = action;
    const grants = change && (await foresee(this.#app, user, change));
    const answer = await this.#app.ask(question, { ...options, more: [grants?.notice, more] });
    if (answer && (await this.#form.run(() => call(answer).then(() => this.#load()), done))) await grants?.after();
  }

  async #handOver(dialog, user, done) {
    try {
      if (!(await (await import("../people/handover.js"))[dialog](this.#app, user))) return;
      this.#form.setStatus(done);
      this.#load();
    } catch (problem) {
      this.#form.fail(problem);
    }
  }

  #menu(user) {
    const { User, Role, Disabled, Bot } = user;
    const { promote, demote, admit, password, enable } = actions(this.#app.chat, User);
    const item = (action) => ({ label: action.yes, run: () => this.#change(action, User) });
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
    return [
      { label: t("Edit profile"), run: () => this.#editing.show(user) },
      rename,
      !Disabled && { label: t("Add to a room"), run: () => this.#addToRoom([user]) },
      "-",
      { label: t("Logins and tokens"), run: showSessions },
      grants,
      ...link,
      "-",
      Role !== "admin" && access,
      ...changes.map(item),
      handover,
      { label: t("Delete account"), danger: true, run: () => this.#handOver("deletePerson", User, t("The account of {user} was deleted.", { user: User })) },
    ];
  }

  view() {
    const table = this.#table;
    if (table.isRefused) return refusalView("users", table.problem);
    return html`<div id="users-open">
      ${table.rows && !this.#app.store.account && html`<p class="status-line" id="users-first">${NO_ADMIN}</p>`}
      ${this.#notes}
      ${table.view(html`<button class="yes" id="to-add-user" type="button" aria-haspopup="dialog"
        @click=${() => this.#adding.show()}>${icon("plus")}${t("Add user")}</button>`)}
    </div>`;
  }
}
