// The members of a private room. Owners and administrators add and remove people, and change their roles.

import { findPeople, roomMembers } from "../state/lookups.js";
import { people, shownName } from "../state/people.js";
import { roomLabel } from "../state/room-settings.js";
import { t, tn } from "../text/i18n.js";
import { byName, resolveName } from "../text/names.js";
import { avatar } from "../ui/avatar.js";
import { checkbox, rowMenu, searchField } from "../ui/controls.js";
import { hasMouse } from "../ui/element.js";
import { Form, NAME } from "../ui/form.js";
import { PersonField } from "../ui/person-field.js";
import { nameView, statusView } from "../ui/person-name.js";
import { html, keyed } from "../ui/render.js";
import { Dialog } from "./dialog.js";

// `role` is the person's role afterwards.
const actions = (user, room) => ({
  promote: {
    label: t("Make owner"),
    question: t("Make {user} an owner of {room}?", { user, room }),
    explain: t("Owners can add and remove people, delete messages, and delete the room."),
    done: t("{user} is now an owner.", { user }),
    role: "owner",
  },
  demote: {
    label: t("Make member"),
    question: t("Make {user} a regular member of {room}?", { user, room }),
    explain: t("Members can read and write, but cannot manage the room."),
    done: t("{user} is now a member.", { user }),
    role: "member",
  },
  remove: {
    label: t("Remove from room"),
    question: t("Remove {user} from {room}?", { user, room }),
    explain: /* Translators: "They" is one person. */ t("They will no longer see the room or its messages."),
    done: t("{user} was removed.", { user }),
  },
  leave: {
    label: t("Leave room"),
    question: t("Leave {room}?", { room }),
    explain: t("You will no longer see the room or its messages, unless an owner adds you again."),
    done: t("You left the room."),
  },
});

export class Members {
  #app;
  #room = "";
  #administers = false;
  #page = ""; // on which it was opened
  #members = [];
  #query = "";
  #turn = 0;
  #dialog = new Dialog({ name: "members", view: () => this.#view() });
  #draw = () => this.#dialog.draw();
  #list = new Form("room-members", this.#draw);
  #adding = new Form("let-in", this.#draw);
  #person = new PersonField((text) => this.#suggest(text), this.#draw);

  constructor(app) {
    this.#app = app;
    for (const topic of ["room", "rooms", "page", "account"]) app.store.on(topic, () => this.#follow());
    app.store.on("rights", (room) => this.#dialog.open && room === this.#room && this.#load());
  }

  // `administers`: the server lets this person manage the room without being in it.
  show(room, administers = false) {
    this.#room = room;
    this.#administers = administers;
    this.#page = this.#app.store.shown;
    this.#members = [];
    this.#query = "";
    this.#list.reset();
    this.#adding.reset();
    this.#person.set("");
    // On a phone, a field would open the keyboard over the list.
    this.#dialog.show(hasMouse() ? "input" : "button");
    this.#load();
  }

  get #role() {
    return this.#app.store.rooms.get(this.#room)?.role ?? "";
  }

  get #manages() {
    return this.#role === "owner" || this.#administers || this.#app.store.account?.Role === "admin";
  }

  #follow() {
    const { shown, room } = this.#app.store;
    if (shown === this.#page && (shown !== "room" || room === this.#room) && (this.#role || this.#manages)) this.#draw();
    else this.#dialog.close();
  }

  async #load() {
    const { store, chat } = this.#app;
    const turn = ++this.#turn;
    try {
      const members = await roomMembers(chat, this.#room);
      if (turn !== this.#turn) return;
      this.#members = members;
      const role = members.find(({ User }) => User === store.account?.User)?.Role ?? "";
      if (role !== this.#role) {
        store.noteRoom(this.#room).role = role;
        store.changed("rooms");
      }
      this.#draw();
    } catch (problem) {
      if (turn !== this.#turn) return;
      this.#members = [];
      this.#list.fail(problem);
    }
  }

  async #suggest(text) {
    const found = await findPeople(this.#app.chat, text);
    const present = new Set(this.#members.map(({ User }) => User));
    return found.map(({ User }) => User).filter((name) => !present.has(name));
  }

  async #add({ owner }) {
    const name = this.#person.take(this.#adding);
    this.#list.setStatus("");
    if (!name) return false;
    const present = resolveName(this.#members.map(({ User }) => User), name);
    if (present) return this.#adding.reject({ user: t("{user} is already in this room.", { user: shownName(present) }) });
    const add = () => this.#app.chat.addMember({ room: this.#room, user: name, owner: owner ? true : undefined });
    if (!(await this.#adding.run(add))) return false;
    this.#query = "";
    this.#person.set("");
    this.#list.setStatus(t("{user} was added.", { user: shownName(name) }));
    this.#load();
    return true;
  }

  async #change(user, { label, question, explain, done, role }) {
    const { ask, chat, store } = this.#app;
    const room = this.#room;
    if (!(await ask(question, { explain, yes: label, danger: !role }))) return;
    const member = { room, user, owner: role === "owner" };
    const isDone = await this.#list.run(() => (role ? chat.addMember(member) : chat.removeMember(member)), done);
    if (isDone && !role && user === store.account?.User) store.changed("left", room);
    if (this.#dialog.open) this.#load();
  }

  #row({ User, Role }) {
    const isOwn = User === this.#app.store.account?.User;
    const items = () => {
      const { promote, demote, remove, leave } = actions(shownName(User), roomLabel(this.#app.store, this.#room));
      const offered = this.#manages ? [Role === "owner" ? demote : promote, isOwn ? leave : remove] : [leave];
      return offered.map((each) => ({ label: each.label, danger: !each.role, run: () => this.#change(User, each) }));
    };
    return html`<li>
      <span class="who">${avatar(User)}<span class="name">${nameView(User)}</span>${statusView(people.get(User))}
        ${isOwn && html`<small>${t("you")}</small>`}</span>
      ${Role === "owner" && html`<span class="tag role">${t("Owner")}</span>`}
      ${(isOwn || this.#manages) && rowMenu(shownName(User), this.#list.busy, items)}
    </li>`;
  }

  #addView() {
    if (!this.#manages) return html`<p class="help" id="let-in-note">${t("Only owners can add and remove people.")}</p>`;
    const form = this.#adding;
    return form.view((values) => this.#add(values), html`
      ${form.labelled({ ...NAME, label: t("Add a person") }, (field) => html`
        <div class="form-pair">${this.#person.view(field)}${form.submitButton(t("Add"))}</div>
      `)}
      ${checkbox("owner", t("Add as an owner"))}
      ${form.status()}
    `);
  }

  #view() {
    const shown = this.#members
      .filter(({ User }) => people.rank(User, this.#query) < Infinity)
      .sort((a, b) => byName(shownName(a.User), shownName(b.User)));
    const search = (text) => {
      this.#query = text;
      this.#draw();
    };
    return html`
      ${this.#dialog.heading(t("Members of {room}", { room: roomLabel(this.#app.store, this.#room) }))}
      ${this.#addView()}
      <section>
        <div class="section-head">
          <h3>${this.#members.length ? tn("{count} member", "{count} members", this.#members.length) : t("Members")}</h3>
          ${searchField("find-member", t("Find a member"), this.#query, search)}
        </div>
        ${this.#list.status()}
        <ul class="entries" id="room-members">${keyed(shown, ({ User }) => User, (member) => this.#row(member))}</ul>
        <p class="help" role="status">${this.#query && !shown.length && t("No member matches “{query}”.", { query: this.#query })}</p>
      </section>
    `;
  }
}
