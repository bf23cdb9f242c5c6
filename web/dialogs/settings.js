// A room's settings: its title and topic, who can see it and write in it, how long it keeps messages, and its end.
// A person sees only the buttons that they may use (`rights.js`).

import { sentences, t, tc, tn, tx } from "../text/i18n.js";
import { isExternal } from "../ui/external.js";
import { retentionCalls } from "../state/lookups.js";
import { aboutText, loadRoomAccess, rights } from "../state/rights.js";
import { mayCurate, ownsRoom, roomLabel } from "../state/room-settings.js";
import { defaultAgeText, ROOM_LIMITS } from "../text/policy.js";
import { retentionText } from "../text/retention.js";
import { ROOM_SWITCHES } from "../text/switches.js";
import { sizeText } from "../text/units.js";
import { errorText } from "../text/words.js";
import { Form } from "../ui/form.js";
import { onDemand } from "../ui/on-demand.js";
import { PolicyForm } from "../ui/policy-form.js";
import { html } from "../ui/render.js";
import { snackbar } from "../ui/snackbar.js";
import { switchView } from "../ui/switches.js";
import { Dialog } from "./dialog.js";
import { formerTitlesView } from "./former-titles.js";
import { othersIn, stayingFields, ticked } from "./staying.js";

const REFRESH_MS = 3000; // no frame announces that retention has emptied a room

const WITH_EXTERNALS = t("The whole team, and the external people who were added to this room.");

export class RoomSettings {
  room = "";
  known = null; // the answer of `loadRoomAccess`
  problem = null; // why the last refresh failed
  #app;
  #forms = new Map(); // room → Form: a request goes on when the dialog closes
  #turn = 0;
  #timer = 0;
  #showsLimits = false;
  #draw = () => this.dialog.draw();

  constructor(app, Host = Dialog) {
    const { store, chat, ask } = (this.#app = app);
    const closed = () => {
      clearTimeout(this.#timer);
      this.policy.show(null);
    };
    this.dialog = new Host({ name: "settings", aboutID: "settings-about", view: () => this.#view(), closed });
    this.policy = new PolicyForm({
      id: "room-retention",
      limits: ROOM_LIMITS,
      api: retentionCalls(chat, () => this.room),
      subject: () => this.room,
      aboutDefault: t("Only the limits for all rooms will apply here. Messages beyond them are deleted permanently."),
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

  get #label() {
    return roomLabel(this.#app.store, this.room);
  }

  get about() {
    if (this.known) return aboutText(rights(this.#app.store, this.known), this.known.facts);
    return this.problem ? t("The settings could not be loaded.") : t("Loading…");
  }

  show(room) {
    this.dialog.close();
    Object.assign(this, { room, known: null, problem: null });
    this.#showsLimits = false;
    for (const [name, form] of this.#forms) if (!form.busy) this.#forms.delete(name);
    if (!this.form) this.#forms.set(room, new Form("settings", this.#draw));
    this.dialog.show();
    this.#load();
  }

  async #load() {
    if (!this.dialog.open) return;
    clearTimeout(this.#timer);
    const turn = ++this.#turn;
    const found = await loadRoomAccess(this.#app.chat, this.room).then(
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
    const answer = !form.busy && (await this.#app.ask(question, options));
    if (answer && !(await form.run(() => call(answer), done))) this.#load();
  }

  async makePrivate() {
    const { room } = this;
    const { session, chat } = this.#app;
    let others = [];
    if (this.known.facts && !(await this.form.run(async () => (others = await othersIn(this.#app, room))))) return;
    if (room !== this.room || !this.dialog.open) return;
    const texts = {
      question: t("Make {room} private?", { room: this.#label }),
      explain: sentences(
        others.length
          ? t("Only its members will see the room. Whoever you leave out loses their webhooks and saved messages there.")
          : t("Only you and the people you add will see the room and its messages."),
        this.known.facts?.Messages && t("A room with messages cannot be made public again."),
      ),
      more: others.length ? stayingFields(others) : null,
      yes: t("Make private"),
      done: t("{room} is now private.", { room: this.#label }),
    };
    await this.#change(texts, async (values) => {
      session.roleChanged(room, (await chat.setPrivate(room, true, { keep: ticked(others, values) })).Role);
    });
  }

  makePublic() {
    const { room } = this;
    const texts = {
      question: t("Make {room} public?", { room: this.#label }),
      explain: t("Everyone will be able to find the room, read it and write in it. Its list of members is deleted."),
      yes: t("Make public"),
      danger: true,
      done: t("{room} is now public.", { room }),
    };
    return this.#change(texts, async () => {
      await this.#app.chat.setPrivate(room, false);
      this.#app.session.roomOpened(room);
    });
  }

  #set(change, done) {
    return this.form.run(() => this.#app.chat.setRoomSettings(this.room, change), done);
  }

  archive() {
    const texts = {
      question: t("Archive {room}?", { room: this.#label }),
      explain: t("The room disappears from everyone's sidebar, and nobody can write in it. Its messages can still be read and found."),
      yes: tc("verb", "Archive"),
      done: t("The room is archived."),
    };
    const { room } = this;
    return this.#change(texts, () => this.#app.chat.setRoomSettings(room, { Archived: true }));
  }

  delete() {
    const { room, known: { facts } } = this;
    const loss = facts?.Messages
      ? tn("This deletes the room, its settings and {count} message ({size}) for everyone.",
        "This deletes the room, its settings and {count} messages ({size}) for everyone.", facts.Messages, { size: sizeText(facts.Bytes) })
      : t("This deletes the room, its settings and any messages in it for everyone.");
    const undo = /* Translators: "It" is the room. */ t("An administrator can restore it for seven days. Until then, its name cannot be used again.");
    const explain = sentences(loss, undo);
    return this.#change({ question: t("Delete {room}?", { room: this.#label }), explain, yes: t("Delete room"), danger: true }, async () => {
      await this.#app.chat.trashRoom(room);
      if (room === this.room) this.dialog.close();
      this.#app.session.roleChanged(room, null);
      this.#app.store.changed("left", room);
      snackbar(t("That room was deleted."));
    });
  }

  #view() {
    return html`
      ${this.dialog.heading(t("Settings for {room}", { room: this.#label }))}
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
    const showHooks = () => this.#app.hooks.show(this.room, ownsRoom(this.#app.store, this.room));
    const isOutside = (may.isPrivate && !may.role) || isExternal(this.#app.store.account);
    const membersOnly = isOutside ? t("Only members can add webhooks.") : "";
    const noHooks = this.#app.store.account ? membersOnly : t("Webhooks need an account.");
    const listed = this.#app.store.rooms.get(this.room);
    const { account } = this.#app.store;
    const audience = may.isPrivate ? /* Translators: Who can see the room. */ t("Only its members.") : listed?.external ? WITH_EXTERNALS : t("Everyone who can use this chat.");
    const manages = !may.keep;
    const curates = manages || ownsRoom(this.#app.store, this.room);
    // A guest is told what stands in the way, since a login or another address may remove it.
    const explains = manages || !account;
    const section = (title, id, text, buttons) => html`<section class="section-head">
      <div><h3>${title}</h3>${why(`settings-${id}`, text)}</div>${buttons}
    </section>`;
    const privacy = may.isPrivate
      ? manages && button("open", t("Make public"), may.open, () => this.makePublic(), "settings-privacy-why")
      : !may.makePrivate && button("private", t("Make private"), "", () => this.makePrivate(), "settings-privacy-why");
    const { title, topic, archived } = listed ?? {};
    const limits = retentionText(listed?.retention);
    const maySwitch = { owners: curates, administrators: manages && (!account || account.Role === "admin") };
    const saver = ({ name, changedBy = "owners" }) => (maySwitch[changedBy] ? (isOn) => this.#set({ [name]: isOn }, t("Saved.")) : null);
    const toggleLimits = () => {
      this.#showsLimits = !this.#showsLimits;
      this.#draw();
    };
    const toggleArchive = () => (archived ? this.#set({ Archived: false }, t("The room is open again.")) : this.archive());
    return html`<div id="settings-facts">
      ${may.needsLogin && html`<p class="help" id="settings-login">${tx("<link>Log in</link> to change more settings.",
        { link: (content) => html`<a href="#//account">${content}</a>` })}</p>`}
      ${listed && (curates || title) && section(tc("of a room", "Title"), "name", title
        ? /* Translators: "Its" is the room's. */ t("{title}. Its name, {name}, always leads here.", { title, name: this.room })
        : t("No title. The room is shown as {name}.", { name: this.room }),
        curates && button("name", title ? t("Edit title") : t("Add a title"), "", () => this.#app.editTitle(this.room)))}
      ${formerTitlesView(this.#app, this.room, manages && ((texts, send) => this.#change(texts, send)))}
      ${listed && account && section(t("Topic"), "topic", html`<bdi>${topic || t("What this room is about.")}</bdi>`,
        mayCurate(this.#app.store, this.room) && button("topic", topic ? t("Edit topic") : t("Add a topic"), "", () => this.#app.editTopic(this.room)))}
      ${section(t("Who can see this room"), "privacy", (explains && (may.makePrivate || may.open)) || audience, html`
        <div class="buttons">
          ${may.isPrivate && !may.members && button("members", t("Members"), "", showMembers)}${privacy}
        </div>`)}
      ${listed && account && !may.isPrivate && section(t("Owners"), "owners", t("They change these settings, post announcements and add external people."),
        button("owners", curates ? t("Choose owners") : t("Show owners"), "", () => this.#app.showJoined()))}
      ${listed && !archived && ROOM_SWITCHES.map((entry) => html`<section>
        <h3>${entry.title}</h3>${switchView(entry, listed.settings, saver(entry))}
      </section>`)}
      ${(explains || limits) && html`<section>
        <div class="section-head">
          <div>
            <h3>${t("Message history")}</h3>
            ${limits && html`<p class="help" id="room-retention-limits">${limits}</p>`}
            ${explains && why("room-retention", may.keep || (!limits && t("Limit how long or how many messages are kept.")))}
          </div>
          ${keep && html`<button id="settings-limits" type="button" aria-expanded=${this.#showsLimits}
            @click=${toggleLimits}>${this.#showsLimits ? t("Hide limits") : t("Edit limits")}</button>`}
        </div>
        ${keep && this.#showsLimits && [html`<p class="help" id="room-retention-cluster">${defaultAgeText(keep)}</p>`, this.policy.view()]}
      </section>`}
      ${section(t("Programs"), "hooks", noHooks || t("Connect alerts, builds and bots to this room."),
        !noHooks && button("hooks", t("Webhooks"), "", showHooks, "settings-hooks-why"))}
      ${listed && (curates || archived) && section(tc("heading: archiving a room", "Archive"), "archive",
        archived ? t("This room is archived. Nobody can write in it.") : t("Close the room, and keep its messages."),
        curates && button("archive", archived ? t("Unarchive room") : t("Archive room"), "", toggleArchive))}
      ${listed && curates && section(t("Merge"), "merge", t("Bring its people and webhooks to another room, and archive it."),
        button("merge", t("Merge into…"), "", () => onDemand(this.#app, () => import("./merge.js"))(({ showMerge }) => showMerge(this.#app, this.room))))}
      ${explains && section(t("Delete this room"), "remove", may.keep || /* Translators: "It" is the room. */ t("An administrator can restore it for seven days."),
        manages && button("remove", t("Delete room"), "", () => this.delete(), "settings-remove-why"))}
      ${!explains && html`<section><p class="help" id="settings-more">
        ${!curates ? t("Owners and administrators can change more settings.") : t("Administrators can change more settings.")}</p></section>`}
    </div>`;
  }
}
