// The pages behind links: #//setup/CODE creates the first administrator, #//invite/CODE a member.

import { slots } from "../slots.js";
import { sentences, t, tc, tx } from "../text/i18n.js";
import { accessEndText } from "../ui/external.js";
import { OR } from "../ui/login-parts.js";
import { cleanName } from "../text/names.js";
import { errorText } from "../text/words.js";
import { updateEntry } from "../ui/back.js";
import { hasMouse, permalink } from "../ui/element.js";
import { Form, NAME, NEW_PASSWORD, passwordMismatch, REPEAT_PASSWORD } from "../ui/form.js";
import { html } from "../ui/render.js";
import { startNewTeamIn } from "../team/first-room.js";
import { logo, teamName } from "../team/brand.js";
import { closedChoice } from "../team/closed.js";

const TEAM = { name: "team", label: t("Team name"), maxlength: 60, autocomplete: "organization" };
const OWN_NAME = { ...NAME, label: t("Your name"), autocomplete: "username", hint: t("Others see it, and you log in with it.") };

const isDeadLink = (problem) => /^(setup|invite)_/.test(problem?.code);

// Subclasses give `title()`, `intro(facts)`, `fields`, `action` and `arrived(values)`. `choices(facts)` follow the
// fields, and `chosen(values)` reads them for `chat.register`.
class LinkPage {
  #kind;
  #draw;
  #form;
  #signOn;
  #code = null;
  #facts = null;
  #problem = null;
  #wantsAnother = false; // account, although somebody is logged in
  #attempted = ""; // the name of an account that may exist, although its answer was lost

  constructor(app, draw, kind) {
    this.app = app;
    this.#kind = kind;
    this.#draw = draw;
    this.#form = new Form(`${kind}-form`, draw);
    this.#signOn = new Form(`${kind}-sign-on`, draw);
    app.store.on("team", draw);
    app.store.on("account", draw);
    // Another link of the same kind does not enter the page again.
    addEventListener("hashchange", () => location.hash.startsWith(`#//${kind}/`) && this.enter());
  }

  enter() {
    const code = /^#\/\/\w+\/(\w*)/.exec(location.hash)?.[1] ?? "";
    if (code !== this.#code && !this.#form.busy) this.#check(code);
  }

  leave() {
    if (this.#form.busy) return;
    this.#code = this.#facts = this.#problem = null;
    this.#form.reset();
  }

  async #check(code) {
    [this.#code, this.#facts, this.#problem, this.#wantsAnother] = [code, null, null, false];
    this.#draw();
    const asked = this.app.chat.checkLink({ [this.#kind]: code });
    const outcome = await asked.then((facts) => [facts, null], (problem) => [null, problem]);
    if (code !== this.#code) return;
    [this.#facts, this.#problem] = outcome;
    this.#drawAndFocus();
  }

  #showForm() {
    this.#wantsAnother = true;
    this.#drawAndFocus();
  }

  #drawAndFocus() {
    this.#draw();
    if (hasMouse()) this.app.find(this.#form.id)?.elements[0].focus();
  }

  // The setup link takes the account that is logged in.
  get #promotes() {
    return this.#kind === "setup" && this.app.store.account !== null && !this.#wantsAnother && !this.#attempted;
  }

  async #submit(values) {
    const { Rooms, DefaultRooms = [] } = this.#facts;
    const [room = "general"] = Rooms.length || DefaultRooms.includes("general") ? Rooms : DefaultRooms;
    let getIn = () => this.#promote(this.chosen(values));
    if (!this.#promotes) {
      const given = { user: cleanName(values.user), password: values.password };
      const errors = given.user ? passwordMismatch(values) : { user: t("Enter a name.") };
      if (errors) return this.#form.reject(errors);
      getIn = () => this.#getIn(given, this.chosen?.(values));
    }
    if (!(await this.#form.run(getIn))) return false;
    // The back button must not lead to a spent link.
    updateEntry({}, permalink(room));
    dispatchEvent(new HashChangeEvent("hashchange"));
    this.arrived?.(values);
    return true;
  }

  // It can be repeated if a later step fails.
  async #promote({ closed }) {
    const { chat, store } = this.app;
    await chat.setUpTeam(this.#code, { closed }).catch(async (problem) => {
      if ((await chat.identify())?.Role !== "admin") throw problem;
    });
    await chat.identify();
    store.setTeam(await chat.teamProfile());
  }

  async #getIn(given, chosen) {
    const { chat } = this.app;
    try {
      await chat.register({ ...given, ...chosen, [this.#kind]: this.#code });
      this.#attempted = given.user;
    } catch (problem) {
      if (problem.passing) this.#attempted = given.user;
      else if (this.#attempted === given.user && (await chat.login(given).catch(() => null))) return;
      if (isDeadLink(problem)) this.#problem = problem;
      throw problem;
    }
    await chat.login(given);
  }

  view() {
    if (this.#code === null) return null;
    const title = isDeadLink(this.#problem) ? t("This link does not work") : this.title();
    return html`<div class="entrance form">${logo(this.app.store)}<h2>${title}</h2>${this.#content()}</div>`;
  }

  #content() {
    const [form, problem, { account }] = [this.#form, this.#problem, this.app.store];
    const other = html`<a class="button" href=${account ? "#/" : "#//account"}>
      ${account ? t("Continue as {user}", { user: account.User }) : t("I already have an account")}
    </a>`;
    if (problem) {
      const again = html`<button type="button" @click=${() => this.#check(this.#code)}>${t("Try again")}</button>`;
      return html`
        <p class="status-line bad" role="alert">${errorText(problem)}</p>
        ${isDeadLink(problem) ? other : again}`;
    }
    if (!this.#facts) return html`<p class="help" role="status">${t("Checking the link…")}</p>`;
    // People come back by the link that they were sent.
    if (this.#kind === "invite" && account && !this.#wantsAnother && !form.busy) {
      return html`
        <p class="help">${tx("You are logged in as {user}.", { user: html`<bdi>${account.User}</bdi>` })}</p>
        <a class="button yes" href="#/">${t("Continue as {user}", { user: account.User })}</a>
        <button type="button" @click=${() => this.#showForm()}>${t("Create another account")}</button>`;
    }
    const [provider] = slots.loginProviders.items;
    const viaProvider = this.#kind === "invite" && !this.#facts.External && provider?.button(this.#signOn, { invite: this.#code });
    if (viaProvider && provider.isOnly) return viaProvider;
    return html`
      ${viaProvider && [viaProvider, OR]}
      <p class="help">${this.intro(this.#facts, this.#promotes && account.User)}</p>
      ${form.view((values) => this.#submit(values), html`
        ${(this.#promotes ? [TEAM] : this.fields).map((field) => form.field(field))}
        ${this.choices?.(this.#facts)}
        ${form.submitButton(this.action)}
        ${form.status()}
      `)}
      ${this.#promotes && html`<button type="button" @click=${() => this.#showForm()}>${t("Create another account")}</button>`}
      ${this.#kind === "invite" && other}`;
  }
}

export class SetupPage extends LinkPage {
  fields = [TEAM, OWN_NAME, NEW_PASSWORD, REPEAT_PASSWORD];
  action = t("Create team");

  constructor(app, draw) {
    super(app, draw, "setup");
  }

  title() {
    return t("Set up your team");
  }

  intro(facts, user) {
    return user
      ? tx("Your account {user} becomes the administrator. Then you get a link to invite the others.", { user: html`<bdi>${user}</bdi>` })
      : t("You become the administrator. Then you get a link to invite the others.");
  }

  choices() {
    const { nodeAuth } = this.app.store;
    const closed = closedChoice({ id: "setup-closed", closed: true, nodeAuth });
    return [closed, ...slots.setupQuestions.items.map((question) => question.view())];
  }

  chosen({ closed }) {
    return { closed: Boolean(closed) };
  }

  async arrived({ team, ...answers }) {
    const { store, session, chat, notice, invite } = this.app;
    // Else the first room could have no topic, and would leave the list. If this fails, its first message creates it.
    const { room } = store;
    const created = store.rooms.has(room) || session.createRoom(room).catch(() => {});
    try {
      store.setTeam(await chat.renameTeam(team));
    } catch (problem) {
      notice(sentences(t("The team's name was not saved."), errorText(problem), t("You can set it under Team in the main menu.")));
    }
    for (const question of slots.setupQuestions.items) await question.save(answers);
    await created;
    await startNewTeamIn(this.app, room);
    invite({ withDefaults: true });
  }
}

export class InvitePage extends LinkPage {
  fields = [OWN_NAME, NEW_PASSWORD, REPEAT_PASSWORD];
  action = tc("a team", "Join");

  constructor(app, draw) {
    super(app, draw, "invite");
  }

  title() {
    return tx("Join {team}", { team: html`<bdi>${teamName(this.app.store)}</bdi>` });
  }

  intro({ InvitedBy, External, Until }) {
    return sentences(invitedText(InvitedBy, External, Until && accessEndText(Until)), t("Choose a name and a password."));
  }
}

function invitedText(user, isExternal, date) {
  if (!isExternal) return user ? t("{user} invited you.", { user }) : t("An administrator invited you.");
  if (!date) return user ? t("{user} invited you to some of the team's rooms.", { user }) : t("An administrator invited you to some of the team's rooms.");
  return user
    ? t("{user} invited you to some of the team's rooms, until {date}.", { user, date })
    : t("An administrator invited you to some of the team's rooms, until {date}.", { date });
}
