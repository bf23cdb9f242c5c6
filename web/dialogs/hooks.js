// A room's webhooks: the list with the last deliveries, adding and removing. Administrators also get the allow list.

import { roomLabel } from "../state/room-settings.js";
import { listText, sentences, t, tc, tn, tx } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { copyField } from "../ui/controls.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html, keyed } from "../ui/render.js";
import { Dialog } from "./dialog.js";
import { FormDialog } from "./form-dialog.js";
import { requestsView } from "./hook-requests.js";
import { offersUrgency, urgencyField, urgencyView } from "./hook-urgency.js";

const REFRESH_MS = 2000; // no frame announces a delivery
const LABEL = { name: "label", label: tc("of a room, group or other thing", "Name"), maxlength: 100, codes: /^label/ };
const TARGET = { name: "target", label: t("Send to"), type: "url", hint: t("A program's URL."), codes: /^(target|address)/ };
const WORD = {
  name: "word",
  label: t("First word"),
  hint: t("Only messages that begin with this word are sent. Leave empty for all messages."),
  optional: true,
  codes: /^word/,
};
const ALLOWED = {
  name: "allowed",
  label: t("One per line"),
  hint: t("Such as {url}. If a host name resolves to an internal network, add that network too: {network}.",
    { url: "https://bot.example.org", network: "10.0.0.0/24" }),
  codes: /^allowed/,
};
const TROUBLE = {
  suspended: t("Paused: the account that added this webhook is disabled, has not confirmed it since a password reset, or has to sign on again."),
  off: t("Webhooks are off, as they are after a restore. An administrator can turn them on."),
  not_allowed: t("Paused: this receiver is no longer allowed."),
  stopped: tc("state of a hook", "Stopped."),
};

export class RoomHooks {
  #room = "";
  #isOwner = false;
  #hooks = null;
  #policy = null; // for administrators
  #problem = null; // why the last refresh failed
  #made = null; // the new hook, while its secret is shown
  #app;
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
  #incoming = this.#adding("incoming", (form) => html`${form.field({ ...LABEL, hint: t("Shown as the author of the webhook's messages.") })}${urgencyField(form)}`);
  #changed = null; // the hook whose group is being chosen
  #urgency = new FormDialog({
    name: "hook-urgency",
    title: t("Critical alerts"),
    yes: t("Save"),
    fields: (form) => urgencyField(form, this.#changed.UrgentFor),
    send: ({ urgentFor }) => this.#app.chat.setHookUrgency({ room: this.#room, id: this.#changed.ID, urgentFor }),
    done: () => this.#load(),
    failed: (problem) => this.#form.fail(problem),
  });
  #outgoing = this.#adding("outgoing", (form) => html`${form.field(LABEL)}${form.field(TARGET)}${form.field(WORD)}`);
  #allowing = new FormDialog({
    name: "hook-allow",
    title: /* Translators: The addresses to which webhooks may send. */ t("Allowed receivers"),
    yes: t("Save"),
    fields: (form) => form.labelled(ALLOWED, ({ id, invalid, noteID }) => html`
      <textarea id=${id} name="allowed" rows="5" dir="ltr" spellcheck="false" autocapitalize="none" autofocus
        aria-invalid=${invalid} aria-describedby=${noteID} .defaultValue=${this.#policy?.Allowed.join("\n")}></textarea>
    `),
    send: ({ allowed }) => this.#app.chat.setHookPolicy({ allowed: allowed.split(/\s+/).filter(Boolean) }),
    done: () => this.#load(),
    failed: (problem) => this.#form.fail(problem),
  });

  constructor(app) {
    const { store } = (this.#app = app);
    // The next person at this browser must not see a secret.
    let owner = store.account?.ID;
    const follow = () => {
      if (store.account?.ID === owner && store.shown === "room" && store.room === this.#room) return;
      owner = store.account?.ID;
      for (const each of [this.#incoming, this.#outgoing, this.#allowing, this.#urgency]) each.discard();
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
    const asked = Promise.all([this.#app.chat.listHooks(this.#room), isAdmin ? this.#app.chat.hookPolicy() : null]);
    const found = await asked.catch((problem) => [this.#hooks, this.#policy, problem]);
    if (turn !== this.#turn || !this.#dialog.open) return;
    [this.#hooks, this.#policy, this.#problem] = found;
    this.#dialog.draw();
    this.#timer = setTimeout(() => this.#load(), REFRESH_MS);
  }

  #adding(direction, fields) {
    return new FormDialog({
      name: `hook-${direction}`,
      title: direction === "incoming" ? t("Add an incoming webhook") : t("Add an outgoing webhook"),
      yes: t("Add webhook"),
      fields,
      send: ({ label, target, word, urgentFor }) =>
        this.#app.chat.createHook({ room: this.#room, label: label.trim(), target, word: word?.trim(), urgentFor: urgentFor || undefined }),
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
    const section = (add, title, about, adding, hooks) => html`<section>
      <div class="section-head">
        <div><h3>${title}</h3><p class="help">${about}</p></div>
        <button type="button" @click=${() => adding.show()}>${add}</button>
      </div>
      <ul class="entries hooks" ?hidden=${!hooks.length}>${keyed(hooks, ({ ID }) => ID, (hook) => this.#row(hook))}</ul>
    </section>`;
    const those = (isOutgoing) => (this.#hooks ?? []).filter((hook) => "Target" in hook === isOutgoing);
    return html`
      ${this.#dialog.heading(t("Webhooks for {room}", { room: roomLabel(this.#app.store, this.#room) }))}
      <p class="status-line bad" role="status">${this.#problem && errorText(this.#problem)}</p>
      ${this.#form.status()}
      ${section(tc("webhooks", "Add incoming"), tc("webhooks", "Incoming"), t("GitHub, GitLab, Alertmanager and programs that can post to Slack or Discord can post here."), this.#incoming, those(false))}
      ${section(tc("webhooks", "Add outgoing"), tc("webhooks", "Outgoing"), t("Send this room's new messages to a program."), this.#outgoing, those(true))}
      ${this.#policy && this.#policyView(this.#policy)}
    `;
  }

  #row({ ID, Label, CreatedBy, CreatedAt, Status, Target, Word, WaitsFor, Deliveries = [], Requests, UrgentFor }) {
    const name = Label || tc("webhooks", "Unnamed");
    const hook = { room: this.#room, id: ID };
    const mayChange = Boolean(this.#isOwner || this.#policy || CreatedBy === this.#app.store.account?.User);
    const error = ["active", "stopped"].includes(Status) && Deliveries[0]?.Error;
    const options = { explain: t("The webhook stops working at once. Messages stay."), yes: t("Remove"), danger: true };
    const remove = () => this.#change(() => this.#app.chat.deleteHook(hook), t("{webhook} was removed.", { webhook: name }), t("Remove {name}?", { name }), options);
    const retry = () => this.#change(() => this.#app.chat.retryHook(hook), t("Retrying {webhook}.", { webhook: name }));
    const button = (label, spoken, run) =>
      html`<button type="button" aria-label=${spoken} @click=${run}>${label}</button>`;
    const chooseGroup = () => {
      this.#changed = { ID, UrgentFor };
      this.#urgency.show();
    };
    const time = momentText(new Date(CreatedAt));
    return html`<li>
      <div>
        <bdi>${name}</bdi>
        ${Target && html`<small>${Word
          ? t("Messages that begin with {word} go to {url}", { word: Word, url: Target })
          : t("All messages go to {url}", { url: Target })}</small>`}
        ${urgencyView(UrgentFor)}
        <small>${CreatedBy ? t("Added by {user}, {time}", { user: CreatedBy, time }) : t("Added by the operator, {time}", { time })}</small>
        <small><span class="form-error">${TROUBLE[Status]} ${error && failureView(error)}</span></small>
        ${WaitsFor && Status === "active" && html`<small>${t("Waiting for a bot to finish its answer.")}</small>`}
        ${Deliveries.length > 0 && html`<details>
          <summary>${t("Last deliveries")}</summary>
          ${keyed(Deliveries, ({ MessageID }) => MessageID, deliveryView)}
        </details>`}
        ${Requests && requestsView(Requests)}
      </div>
      ${mayChange && html`<div class="buttons">
        ${!Target && offersUrgency(UrgentFor) && button(t("Critical alerts"), t("Critical alerts of {webhook}", { webhook: name }), chooseGroup)}
        ${error && button(t("Retry"), t("Retry {webhook}", { webhook: name }), retry)}${button(t("Remove"), t("Remove {name}", { name }), remove)}
      </div>`}
    </li>`;
  }

  #policyView({ Allowed, Enabled }) {
    const [yes, question, done] = Enabled
      ? [t("Turn off"), t("Turn off the outgoing webhooks of all rooms?"), t("Outgoing webhooks are off.")]
      : [t("Turn on"), t("Turn on the outgoing webhooks of all rooms?"), t("Outgoing webhooks are on.")];
    const restored = Enabled ? "" : t("Incoming webhooks that a restore turned off will work again too.");
    const explain = sentences(t("Messages posted while outgoing webhooks are off are never sent."), restored);
    const options = { explain, yes };
    const call = () => this.#app.chat.setHookPolicy({ enabled: !Enabled });
    const turn = () => this.#change(call, done, question, options);
    return html`<section class="section-head">
      <div>
        <h3>${t("Allowed receivers, for all rooms")}</h3>
        <p class="help">${listText(Allowed) || t("None yet. Outgoing webhooks can send only to those you allow.")}</p>
      </div>
      <div class="buttons">
        <button type="button" @click=${() => this.#allowing.show()}>${t("Edit list")}</button>
        <button type="button" @click=${turn}>${yes}</button>
      </div>
    </section>`;
  }

  #madeView() {
    const { URL: url, Secret } = this.#made;
    const use = url
      ? t("Copy the URL now: it is shown only once. Paste it where a program asks for a webhook URL. Anyone who has it can post in this room.")
      : t("Copy the secret now: it is shown only once. The program can verify each request with it and a Standard Webhooks library.");
    return html`
      ${this.#result.heading(url ? t("Your webhook's URL") : t("Your webhook's signing secret"))}
      <div class="form">
        <p class="help" id="hook-made-about">${use}</p>
        ${copyField("hook", url ? t("URL") : /* Translators: A noun: the key that signs requests. */ t("Secret"), url ?? Secret)}
      </div>
    `;
  }
}

const failureView = (error) => tx("Delivery failed: {reason}", { reason: html`<span lang="en" dir="ltr">${error}</span>` });

const deliveryView = ({ MessageID, TriedAt, Attempts, Error: error }) => html`<small>
  ${momentText(new Date(TriedAt))} · ${t("message {id}", { id: MessageID })} ·
  ${Attempts > 1 && `${tn("{count} attempt", "{count} attempts", Attempts)} · `}${error ? failureView(error) : t("Delivered.")}
</small>`;
