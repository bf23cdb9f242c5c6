// A room's settings: its topic, who can see it, how long it keeps messages, and deleting it.
// What a person may not do is disabled, with the reason from `rights.js`.

import { aboutText, loadRoomAccess, rights } from "../state/rights.js";
import { defaultAgeText, lossText, ROOM_LIMITS } from "../text/policy.js";
import { errorText } from "../text/words.js";
import { Form } from "../ui/form.js";
import { PolicyForm } from "../ui/policy-form.js";
import { html } from "../ui/render.js";
import { Dialog } from "./dialog.js";

const REFRESH_MS = 3000; // no frame announces that retention has emptied a room

export class RoomSettings {
  room = "";
  known = null; // the answer of `loadRoomAccess`
  problem = null; // why the last refresh failed
  #app;
  #forms = new Map(); // room → Form: a request goes on when the dialog closes
  #turn = 0;
  #timer = 0;
  #draw = () => this.dialog.draw();

  constructor(app, Host = Dialog) {
    const { store, rooms, ask } = (this.#app = app);
    const closed = () => {
      clearTimeout(this.#timer);
      this.policy.show(null);
    };
    this.dialog = new Host({ name: "settings", aboutID: "settings-about", view: () => this.#view(), closed });
    this.policy = new PolicyForm({
      id: "room-retention",
      limits: ROOM_LIMITS,
      api: {
        policy: () => rooms.policy(this.room),
        tryPolicy: (policy) => rooms.tryPolicy(this.room, policy),
        setPolicy: (policy) => rooms.setPolicy(this.room, policy),
        removePolicy: () => rooms.removePolicy(this.room),
      },
      subject: () => this.room,
      aboutDefault: "Only the limits for all rooms will apply here. Messages beyond them are deleted permanently.",
      ask,
      draw: this.#draw,
      saved: () => this.#load(),
    });
    const follow = () => (store.shown !== "room" || store.room !== this.room) && this.dialog.close();
    for (const topic of ["room", "page", "account"]) store.on(topic, follow);
    store.on("rights", (room) => room === this.room && this.#load());
    store.on("account", () => this.#load());
    store.on("rooms", () => this.dialog.open && this.#draw());
  }

  get form() {
    return this.#forms.get(this.room);
  }

  get about() {
    if (this.known) return aboutText(rights(this.#app.store, this.known), this.known.facts);
    return this.problem ? "The settings could not be loaded." : "Loading…";
  }

  show(room) {
    this.dialog.close();
    Object.assign(this, { room, known: null, problem: null });
    for (const [name, form] of this.#forms) if (!form.busy) this.#forms.delete(name);
    if (!this.form) this.#forms.set(room, new Form("settings", this.#draw));
    this.dialog.show();
    this.#load();
  }

  async #load() {
    if (!this.dialog.open) return;
    clearTimeout(this.#timer);
    const turn = ++this.#turn;
    const found = await loadRoomAccess(this.#app.rooms, this.room).then(
      (known) => ({ known, problem: null }),
      (problem) => ({ problem }),
    );
    if (turn !== this.#turn || !this.dialog.open) return;
    Object.assign(this, found);
    // A refresh must not overwrite what is being typed.
    if (Boolean(this.known?.keep) !== this.policy.loaded) this.policy.show(this.known?.keep);
    this.#draw();
    this.#timer = setTimeout(() => this.#load(), REFRESH_MS);
  }

  async #change({ question, done, ...options }, call) {
    const { form } = this;
    if (form.busy || !(await this.#app.ask(question, options))) return;
    if (!(await form.run(call, done))) this.#load();
  }

  makePrivate() {
    const { room } = this;
    const { session, privateRooms } = this.#app;
    const texts = {
      question: `Make ${room} private?`,
      explain: "Only you and the people you add will see the room and its messages.",
      yes: "Make private",
      done: `${room} is now private.`,
    };
    return this.#change(texts, async () => {
      session.roleChanged(room, (await privateRooms.make(room)).Role);
    });
  }

  makePublic() {
    const { room } = this;
    const texts = {
      question: `Make ${room} public?`,
      explain: "Everyone will be able to find the room, read it and write in it. Its list of members is deleted.",
      yes: "Make public",
      danger: true,
      done: `${room} is now public.`,
    };
    return this.#change(texts, async () => {
      await this.#app.privateRooms.open(room);
      this.#app.session.roomOpened(room);
    });
  }

  delete() {
    const { room, known: { facts } } = this;
    const loss = facts?.Messages ? lossText(facts) : "any messages in it";
    const name = facts?.Private
      ? "Its name stays reserved until someone creates the private room again, or an administrator makes it public."
      : "Its name can be used again.";
    const explain = `This permanently deletes the room, its settings and ${loss} for everyone. ${name}`;
    return this.#change({ question: `Delete ${room}?`, explain, yes: "Delete room", danger: true }, async () => {
      await this.#app.rooms.remove(room);
      if (room === this.room) this.dialog.close();
      this.#app.session.roomRemoved(room);
    });
  }

  #view() {
    return html`
      ${this.dialog.heading(html`Settings for <bdi>${this.room}</bdi>`)}
      <p class="help" id="settings-about">${this.about}</p>
      <p class="status-line bad" role="status">${this.problem && errorText(this.problem)}</p>
      ${this.form.status()}
      ${this.known && this.#sections(rights(this.#app.store, this.known))}
    `;
  }

  #sections(may) {
    const { busy } = this.form;
    const { keep } = this.known;
    const why = (id, text) => html`<p class="help" id="${id}-why">${text}</p>`;
    const button = (name, label, refusal, run, whyID = null) => html`
      <button id="settings-${name}" type="button" ?disabled=${refusal} aria-disabled=${busy || null}
        aria-describedby=${whyID} @click=${() => busy || run()}>${label}</button>
    `;
    const showMembers = () => this.#app.members.show(this.room, !may.role && Boolean(keep));
    const showHooks = () => this.#app.hooks.show(this.room, may.role === "owner");
    const membersOnly = may.isPrivate && !may.role ? "Only members can add webhooks." : "";
    const noHooks = this.#app.store.account ? membersOnly : "Webhooks need an account.";
    const listed = this.#app.store.rooms.get(this.room);
    const audience = may.isPrivate ? "Only its members." : "Everyone who can use this chat.";
    return html`<div id="settings-facts">
      ${may.needsLogin && html`<p class="help" id="settings-login"><a href="#//account">Log in</a> to change more.</p>`}
      ${listed && this.#app.store.account && html`<section class="section-head">
        <div><h3>Topic</h3>${why("settings-topic", html`<bdi>${listed.topic || "What this room is about."}</bdi>`)}</div>
        ${button("topic", listed.topic ? "Edit topic" : "Add a topic", "", () => this.#app.editTopic(this.room))}
      </section>`}
      <section class="section-head">
        <div><h3>Who can see this room</h3>${why("settings-privacy", may.makePrivate || may.open || audience)}</div>
        <div class="buttons">
          ${may.isPrivate && button("members", "Members", may.members, showMembers)}
          ${may.isPrivate
            ? button("open", "Make public", may.open, () => this.makePublic(), "settings-privacy-why")
            : button("private", "Make private", may.makePrivate, () => this.makePrivate(), "settings-privacy-why")}
        </div>
      </section>
      <section>
        <h3>Message history</h3>
        ${why("room-retention", may.keep || "When a limit is reached, the oldest messages are deleted.")}
        <p class="help" id="room-retention-cluster">${keep && defaultAgeText(keep)}</p>
        ${keep && this.policy.view()}
      </section>
      <section class="section-head">
        <div><h3>Programs</h3>${why("settings-hooks", noHooks || "Connect alerts, builds and bots to this room.")}</div>
        ${button("hooks", "Webhooks", noHooks, showHooks, "settings-hooks-why")}
      </section>
      <section class="section-head">
        <div><h3>Delete this room</h3>${why("settings-remove", may.keep || "Its messages cannot be restored.")}</div>
        ${button("remove", "Delete room", may.keep, () => this.delete(), "settings-remove-why")}
      </section>
    </div>`;
  }
}
