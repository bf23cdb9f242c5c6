// A room's webhooks: the list with the last deliveries, adding and removing. Administrators also get the allow list.

import { roomLabel } from "../state/room-settings.js";
import { errorText } from "../text/words.js";
import { copyField } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";
import { Dialog } from "./dialog.js";
import { FormDialog } from "./form-dialog.js";

const REFRESH_MS = 2000; // no frame announces a delivery
const LABEL = { name: "label", label: "Name", maxlength: 100, codes: /^label/ };
const TARGET = { name: "target", label: "Send to", type: "url", hint: "A program's URL.", codes: /^(target|address)/ };
const WORD = {
  name: "word",
  label: "First word",
  hint: "Only messages that begin with it are sent. Leave empty for all messages.",
  optional: true,
  codes: /^word/,
};
const ALLOWED = {
  name: "allowed",
  label: "One per line",
  hint: "Such as https://bot.example.org. If a name leads to an internal network, add that too: 10.0.0.0/24.",
  codes: /^allowed/,
};
const TROUBLE = {
  suspended: "Paused: the account that added it is disabled.",
  off: "Webhooks are off, as they are after a restore. An administrator can turn them on.",
  not_allowed: "Paused: this receiver is no longer allowed.",
  stopped: "Stopped.",
};

export class RoomHooks {
  #room = "";
  #isOwner = false;
  #hooks = null;
  #policy = null; // for administrators
  #problem = null; // why the last refresh failed
  #made = null; // the new hook, while its secret is shown
  #app;
  #api;
  #turn = 0;
  #timer = 0;
  #form = new Form("hooks", () => this.#dialog.draw());
  #dialog = new Dialog({ name: "hooks", view: () => this.#view(), closed: () => clearTimeout(this.#timer) });
  #result = new Dialog({
    name: "hook-made",
    aboutID: "hook-made-about",
    view: () => this.#madeView(),
    closed: () => (this.#made = null),
  });
  #incoming = this.#adding("incoming", (form) => form.field({ ...LABEL, hint: "The author of its messages." }));
  #outgoing = this.#adding("outgoing", (form) => html`${form.field(LABEL)}${form.field(TARGET)}${form.field(WORD)}`);
  #allowing = new FormDialog({
    name: "hook-allow",
    title: "Allowed receivers",
    yes: "Save",
    fields: (form) => form.labelled(ALLOWED, ({ id, invalid, noteID }) => html`
      <textarea id=${id} name="allowed" rows="5" spellcheck="false" autocapitalize="none" autofocus
        aria-invalid=${invalid} aria-describedby=${noteID} .defaultValue=${this.#policy?.Allowed.join("\n")}></textarea>
    `),
    send: ({ allowed }) => this.#api.setPolicy({ allowed: allowed.split(/\s+/).filter(Boolean) }),
    done: () => this.#load(),
    failed: (problem) => this.#form.fail(problem),
  });

  constructor(app) {
    const { store, chat } = (this.#app = app);
    this.#api = chat.hooks;
    // The next person at this browser must not see a secret.
    let owner = store.account?.ID;
    const follow = () => {
      if (store.account?.ID === owner && store.shown === "room" && store.room === this.#room) return;
      owner = store.account?.ID;
      for (const each of [this.#incoming, this.#outgoing, this.#allowing]) each.discard();
      for (const each of [this.#result, this.#dialog]) each.close();
    };
    for (const topic of ["room", "page", "account"]) store.on(topic, follow);
  }

  show(room, isOwner) {
    this.#room = room;
    this.#isOwner = isOwner;
    this.#hooks = this.#policy = this.#problem = null;
    this.#form.reset();
    this.#dialog.show();
    this.#load();
  }

  async #load() {
    if (!this.#dialog.open) return;
    clearTimeout(this.#timer);
    const turn = ++this.#turn;
    const isAdmin = this.#app.store.account?.Role === "admin";
    const asked = Promise.all([this.#api.list(this.#room), isAdmin ? this.#api.policy() : null]);
    const found = await asked.catch((problem) => [this.#hooks, this.#policy, problem]);
    if (turn !== this.#turn || !this.#dialog.open) return;
    [this.#hooks, this.#policy, this.#problem] = found;
    this.#dialog.draw();
    this.#timer = setTimeout(() => this.#load(), REFRESH_MS);
  }

  #adding(direction, fields) {
    return new FormDialog({
      name: `hook-${direction}`,
      title: `Add an ${direction} webhook`,
      yes: "Add webhook",
      fields,
      send: ({ label, target, word }) =>
        this.#api.create({ room: this.#room, label: label.trim(), target, word: word?.trim() }),
      done: (_, made) => {
        this.#made = made;
        this.#result.show("#hook-copy");
        this.#load();
      },
      failed: (problem) => this.#form.fail(problem),
    });
  }

  async #change(call, done, question, options) {
    if (this.#form.busy || (question && !(await this.#app.ask(question, options)))) return;
    await this.#form.run(call, done);
    this.#load();
  }

  #view() {
    const section = (direction, title, about, adding, hooks) => html`<section>
      <div class="section-head">
        <div><h3>${title}</h3><p class="help">${about}</p></div>
        <button type="button" @click=${() => adding.show()}>Add ${direction}</button>
      </div>
      <ul class="entries hooks" ?hidden=${!hooks.length}>${keyed(hooks, ({ ID }) => ID, (hook) => this.#row(hook))}</ul>
    </section>`;
    const those = (isOutgoing) => (this.#hooks ?? []).filter((hook) => "Target" in hook === isOutgoing);
    return html`
      ${this.#dialog.heading(html`Webhooks of <bdi>${roomLabel(this.#app.store, this.#room)}</bdi>`)}
      <p class="status-line bad" role="status">${this.#problem && errorText(this.#problem)}</p>
      ${this.#form.status()}
      ${section("incoming", "Incoming", "Programs that can post to Slack can post here.", this.#incoming, those(false))}
      ${section("outgoing", "Outgoing", "Send this room's new messages to a program.", this.#outgoing, those(true))}
      ${this.#policy && this.#policyView(this.#policy)}
    `;
  }

  #row({ ID, Label, CreatedBy, CreatedAt, Status, Target, Word, WaitsFor, Deliveries = [] }) {
    const name = Label || "Unnamed";
    const hook = { room: this.#room, id: ID };
    const mayChange = Boolean(this.#isOwner || this.#policy || CreatedBy === this.#app.store.account?.User);
    const error = ["active", "stopped"].includes(Status) && Deliveries[0]?.Error;
    const options = { explain: "It stops working at once. Messages stay.", yes: "Remove", danger: true };
    const remove = () => this.#change(() => this.#api.remove(hook), `${name} is removed.`, `Remove ${name}?`, options);
    const retry = () => this.#change(() => this.#api.retry(hook), `${name} tries again.`);
    const button = (label, run) =>
      html`<button type="button" aria-label="${label} ${name}" @click=${run}>${label}</button>`;
    return html`<li>
      <div>
        <bdi>${name}</bdi>
        ${Target && html`<small>${Word ? `Messages that begin with ${Word}` : "All messages"} go to ${Target}</small>`}
        <small>Added by ${CreatedBy ?? "the operator"}, ${momentText(new Date(CreatedAt))}</small>
        <small><span class="form-error">${TROUBLE[Status]} ${error}</span></small>
        ${WaitsFor && Status === "active" && html`<small>Waits for the end of a bot's answer.</small>`}
        ${Deliveries.length > 0 && html`<details>
          <summary>Last deliveries</summary>
          ${keyed(Deliveries, ({ MessageID }) => MessageID, deliveryView)}
        </details>`}
      </div>
      ${mayChange && html`<div class="buttons">${error && button("Retry", retry)}${button("Remove", remove)}</div>`}
    </li>`;
  }

  #policyView({ Allowed, Enabled }) {
    const next = Enabled ? "off" : "on";
    const restored = Enabled ? "" : " Incoming webhooks that a restore turned off will work again too.";
    const explain = `Messages that are posted while they are off are never sent.${restored}`;
    const options = { explain, yes: `Turn ${next}` };
    const call = () => this.#api.setPolicy({ enabled: !Enabled });
    const question = `Turn ${next} the outgoing webhooks of all rooms?`;
    const turn = () => this.#change(call, `Outgoing webhooks are ${next}.`, question, options);
    return html`<section class="section-head">
      <div>
        <h3>Allowed receivers, for all rooms</h3>
        <p class="help">${Allowed.join(", ") || "None yet. Outgoing webhooks can send only to those you allow."}</p>
      </div>
      <div class="buttons">
        <button type="button" @click=${() => this.#allowing.show()}>Edit list</button>
        <button type="button" @click=${turn}>Turn ${next}</button>
      </div>
    </section>`;
  }

  #madeView() {
    const { URL: url, Secret } = this.#made;
    const use = url
      ? "Paste it where a program asks for a Slack webhook URL. Anyone who has it can post in this room."
      : "The program can verify each request with it and a Standard Webhooks library.";
    return html`
      ${this.#result.heading(url ? "Your webhook's URL" : "Your webhook's signing secret")}
      <div class="form">
        <p class="help" id="hook-made-about">Copy it now: it is shown only once. ${use}</p>
        ${copyField("hook", url ? "URL" : "Secret", url ?? Secret)}
      </div>
    `;
  }
}

const deliveryView = ({ MessageID, TriedAt, Attempts, Error: error }) => html`<small>
  ${momentText(new Date(TriedAt))} · message ${MessageID} ·
  ${Attempts > 1 && `${Attempts} attempts · `}${error ?? "Delivered."}
</small>`;
