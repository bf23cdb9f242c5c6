// The administrators' page of bots: create them, see how they do, change their settings, replace their tokens, and end them.

import { Dialog } from "../dialogs/dialog.js";
import { FormDialog } from "../dialogs/form-dialog.js";
import { isRefusal } from "../state/rights.js";
import { isolated, t, tc } from "../text/i18n.js";
import { cleanName } from "../text/names.js";
import { avatar } from "../ui/avatar.js";
import { refusalView, rowMenu } from "../ui/controls.js";
import { copy } from "../ui/copy.js";
import { Form } from "../ui/form.js";
import { icon } from "../ui/icons.js";
import { html, keyed } from "../ui/render.js";
import { BotStatuses } from "./status.js";
import { subscriptionsDialog } from "./subscriptions.js";
import { ownAddress, urlField, urlsDialog } from "./urls.js";

/** @typedef {import("../protocol.js").Bot} Bot */
/** @typedef {Bot & Partial<import("../protocol.js").BotWithTokens>} BotWithSecrets */
/** @typedef {Record<string, string>} Values */
/** @typedef {import("../app.js").App} App */

const NAME = { name: "name", label: t("Name"), maxlength: 255, codes: /^(user_|name_|account_)/ };
const COMMANDS = {
  name: "commands",
  label: t("Slash commands"),
  hint: t("Optional, such as {examples}. The program must handle them.", { examples: "/deploy /rollback" }),
  codes: /^command/,
};
const REQUEST_URL = {
  name: "url",
  label: t("Request URL"),
  hint: t("Optional, for a program that is called by HTTP instead of using Socket Mode."),
  codes: /^target/,
};
const MANIFEST = {
  name: "manifest",
  label: t("Manifest of a Slack app"),
  hint: t("Optional. Paste its manifest.json to set its commands, shortcuts, home, assistant and request URLs."),
  codes: /^(manifest|shortcuts)/,
};
const OPTIONS = /** @type {const} */ ([
  ["invitedOnly", "InvitedOnly", /* Translators: "It" is the bot. */ t("It hears only the rooms that it joins or is added to")],
  ["home", /* untranslated */ "Home", /* Translators: "It" is the bot. */ t("It has a home page")],
  ["assistant", /* untranslated */ "Assistant", /* Translators: "It" is the bot. */ t("It is an assistant, which answers direct messages in threads")],
  ["readsEmails", "ReadsEmails", /* Translators: "It" is the bot. */ t("It may read everybody's e-mail address")],
]);

/** @param {Values} values */
function manifestMistake({ manifest }) {
  try {
    return manifest.trim() && JSON.parse(manifest) && null;
  } catch {
    return { manifest: t("This is not JSON. Copy the manifest in JSON format from the app's settings in Slack.") };
  }
}

const manifestIn = (/** @type {string} */ text) => (text.trim() ? JSON.parse(text) : undefined);

/** @param {Form} form */
const manifestField = (form) => form.labelled(MANIFEST, (/** @type {any} */ { id, invalid, noteID }) => html`
  <textarea id=${id} name="manifest" rows="3" spellcheck="false" dir="ltr" aria-invalid=${invalid} aria-describedby=${noteID}></textarea>`);

const commandsIn = (/** @type {string} */ text) =>
  text.toLowerCase().split(/[\s,]+/).filter(Boolean).map((name) => (name.startsWith("/") ? name : `/${name}`));

/** @param {Form} form @param {string[]} commands */
const commandsField = (form, commands) => form.labelled(COMMANDS, (/** @type {any} */ { id, invalid, noteID }) => html`
  <input id=${id} name="commands" dir="ltr" autocomplete="off" autocapitalize="none" spellcheck="false" .value=${commands.join(" ")}
    aria-invalid=${invalid} aria-describedby=${noteID} />`);

/** @param {BotWithSecrets} bot */
function variablesOf({ Token, AppToken, SigningSecret, Address }) {
  const api = Token && `${Address || ownAddress()}/slack/api/`;
  const all = { SLACK_BOT_TOKEN: Token, SLACK_APP_TOKEN: AppToken, SLACK_SIGNING_SECRET: SigningSecret, SLACK_API_URL: api };
  return Object.entries(all).map(([name, value]) => (value ? `${name}=${value}\n` : "")).join("");
}

export class BotsPage {
  #app;
  #draw;
  #form;
  #creating;
  #changing;
  #configuring;
  #addressing;
  #subscribing;
  #tokens;
  #statuses;
  /** @type {Bot[] | null} */
  #bots = null;
  /** @type {Bot | null} Whose settings are being changed. */
  #chosen = null;
  /** @type {BotWithSecrets | null} */
  #made = null;
  /** @type {unknown} */
  #refusal = null;
  #loads = 0;

  /** @param {App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("bots", draw);
    const failed = (/** @type {unknown} */ problem) => this.#form.fail(problem);
    const closed = () => void (this.#made = null);
    this.#tokens = new Dialog({ name: "bot-tokens", aboutID: "bot-tokens-about", view: () => this.#tokensView(), closed });
    this.#creating = new FormDialog({
      name: "create-bot",
      title: t("Create a bot"),
      yes: t("Create bot"),
      fields: (/** @type {Form} */ form) => [form.field(NAME), commandsField(form, []), urlField(form, REQUEST_URL), manifestField(form)],
      check: /** @type {any} */ (manifestMistake),
      send: (/** @type {Values} */ { name, commands, url, manifest }) =>
        app.chat.createBot({
          name: cleanName(name),
          commands: commands.trim() ? commandsIn(commands) : undefined,
          manifest: manifestIn(manifest),
          requestURLs: url.trim() ? { Events: url.trim(), Interactivity: url.trim() } : undefined,
          address: url.trim() || manifest.trim() ? ownAddress() : undefined,
          invitedOnly: true,
        }),
      done: (/** @type {Values} */ _, /** @type {BotWithSecrets} */ made) => this.#showTokens(made),
      failed,
    });
    this.#changing = new FormDialog({
      name: "bot-commands",
      title: t("Change slash commands"),
      yes: t("Save"),
      fields: (/** @type {Form} */ form) => commandsField(form, this.#chosen?.Commands ?? []),
      send: (/** @type {Values} */ { commands }) =>
        app.chat.setBot({ name: this.#chosen?.Name ?? "", commands: commandsIn(commands) }),
      done: () => this.enter(),
      failed,
    });
    const box = (/** @type {typeof OPTIONS[number]} */ [name, field, label]) =>
      html`<label class="form-check"><input name=${name} type="checkbox" .checked=${Boolean(this.#chosen?.[field])} />${label}</label>`;
    const done = (/** @type {unknown} */ _, /** @type {Bot} */ bot) => (bot.SigningSecret || bot.Warning ? this.#showTokens(bot) : this.enter());
    this.#addressing = urlsDialog(app.chat, () => this.#chosen, { done, failed });
    this.#subscribing = subscriptionsDialog(app.chat, () => this.#chosen, { done, failed });
    this.#configuring = new FormDialog({
      name: "bot-options",
      title: t("Change options"),
      yes: t("Save"),
      fields: (/** @type {Form} */ form) => [OPTIONS.map(box), manifestField(form)],
      check: /** @type {any} */ (manifestMistake),
      send: (/** @type {Values} */ values) => {
        // What is left as it was gives way to the manifest.
        const changed = OPTIONS.filter(([name, field]) => name in values !== Boolean(this.#chosen?.[field]));
        const options = Object.fromEntries(changed.map(([name]) => [name, name in values]));
        return app.chat.setBot({ name: this.#chosen?.Name ?? "", manifest: manifestIn(values.manifest), ...options });
      },
      done,
      failed,
    });
    this.#statuses = new BotStatuses(app, draw);
  }

  async enter() {
    const load = ++this.#loads;
    try {
      const bots = await this.#app.chat.bots();
      if (load !== this.#loads) return;
      this.#bots = bots;
      this.#statuses.follow(bots.filter(({ Disabled, HasTokens }) => HasTokens && !Disabled).map(({ Name }) => Name));
    } catch (problem) {
      if (load !== this.#loads) return;
      if (isRefusal(Object(problem))) this.#refusal = problem;
      else this.#form.fail(problem);
    }
    this.#draw();
  }

  // Also called when the account changes: the next person at this browser must not see a token.
  leave() {
    this.#loads += 1;
    this.#bots = this.#refusal = null;
    this.#creating.discard();
    this.#changing.discard();
    this.#configuring.discard();
    this.#addressing.discard();
    this.#subscribing.discard();
    this.#statuses.stop();
    this.#tokens.close();
    this.#form.reset();
  }

  /** @param {BotWithSecrets} made */
  #showTokens(made) {
    this.#made = made;
    this.#tokens.show(variablesOf(made) ? "#bot-tokens-copy" : undefined);
    this.enter();
  }

  /** @param {Bot} bot */
  #menu(bot) {
    const { chat, ask } = this.#app;
    const { Name: name, Disabled, HasTokens } = bot;
    const run = async (/** @type {() => Promise<unknown>} */ call, /** @type {string} */ done) => {
      if (await this.#form.run(call, done)) this.enter();
    };
    const change = (/** @type {FormDialog} */ dialog) => () => {
      this.#chosen = bot;
      dialog.show();
    };
    const renew = async () => {
      const options = { explain: t("The program stops until it has the new tokens."), yes: t("Replace tokens"), danger: true };
      if (HasTokens && !(await ask(t("Replace the tokens of {bot}?", { bot: name }), options))) return;
      await this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
        const made = await chat.renewBotTokens(name);
        if (isCurrent()) this.#showTokens(made);
      });
    };
    const toggle = () =>
      run(() => chat.setBot({ name, disabled: !Disabled }), Disabled ? t("{bot} is enabled.", { bot: name }) : t("{bot} is disabled.", { bot: name }));
    const remove = async () => {
      const explain = t("This cannot be undone. The bot's messages stay, but private rooms with no other member are deleted.");
      if (!(await ask(t("Delete {bot}?", { bot: name }), { explain, yes: t("Delete bot"), danger: true }))) return;
      await run(() => chat.deleteBot(name), t("{bot} was deleted.", { bot: name }));
    };
    return [
      { label: t("Show status"), run: () => this.#statuses.show(name) },
      { label: t("Change slash commands"), run: change(this.#changing) },
      { label: t("Change options"), run: change(this.#configuring) },
      { label: t("Change request URLs"), run: change(this.#addressing) },
      { label: t("Change events"), run: change(this.#subscribing) },
      { label: t("Create new tokens"), run: renew },
      { label: Disabled ? t("Enable") : t("Disable"), run: toggle },
      { label: t("Delete bot"), danger: true, run: remove },
    ];
  }

  /** @param {Bot} bot */
  #row(bot) {
    const { Name, Commands, Disabled, HasTokens } = bot;
    const obstacle = Disabled ? tc("state of a bot", "Disabled") : !HasTokens && t("Needs new tokens");
    return html`<li>
      <div class="who">
        ${avatar(Name)}
        <div><bdi>${Name}</bdi><small>${isolated(Commands.join(" ")) || t("No slash commands")}</small>${!obstacle && this.#statuses.summary(Name)}</div>
      </div>
      ${obstacle && html`<span class="tag bad">${obstacle}</span>`}
      ${rowMenu(Name, this.#form.busy, () => this.#menu(bot))}
    </li>`;
  }

  #tokensView() {
    if (!this.#made) return null;
    const variables = variablesOf(this.#made);
    const { Name, Token, Warning } = this.#made;
    if (!variables) return html`${this.#tokens.heading(t("The other options were saved"))}<p id="bot-tokens-about" lang="en" dir="ltr">${Warning}</p>`;
    const about = Token
      ? t("Copy the tokens now: they are shown only once, and do not expire. A program written with Slack's Bolt needs these variables, " +
        "and at least Bolt 1.31 for Python or 5.2 for JavaScript. The first token also works with this chat's own API.")
      : t("Copy the secret now: it is shown only once. The program needs this variable in addition to its tokens.");
    return html`
      ${this.#tokens.heading(Token ? t("Tokens for {bot}", { bot: Name }) : t("Signing secret for {bot}", { bot: Name }))}
      <div class="form">
        <p class="help" id="bot-tokens-about">${about}</p>
        ${Warning && html`<p role="alert" lang="en" dir="ltr">${Warning}</p>`}
        <textarea id="bot-tokens-value" aria-label=${/* Translators: Environment variables. */ t("Variables")} rows=${Token ? 8 : 2} data-secret readonly spellcheck="false" dir="ltr"
          .value=${variables}></textarea>
        <div class="buttons trailing">
          <button class="yes" id="bot-tokens-copy" type="button"
            @click=${(/** @type {Event} */ event) => copy(variables, event.currentTarget)}>${t("Copy")}</button>
        </div>
      </div>`;
  }

  view() {
    if (this.#refusal) return refusalView("bots", this.#refusal);
    if (!this.#bots) return this.#form.status();
    return html`
      <div class="section-head">
        <div>
          <h2>${t("The team's bots")}</h2>
          <p class="help">${t("A new bot is in no room. Add it to one as you would add a person, or write to it directly.")}</p>
        </div>
        <button class="yes" id="to-create-bot" type="button" aria-haspopup="dialog"
          @click=${() => this.#creating.show()}>${icon("plus")}${t("Create bot")}</button>
      </div>
      ${this.#form.status()}
      <ul class="entries sessions" id="bot-list">
        ${keyed(this.#bots, (/** @type {Bot} */ { ID }) => ID, (/** @type {Bot} */ bot) => this.#row(bot))}
      </ul>
      ${!this.#bots.length && html`<p class="help">${t("There are no bots yet.")}</p>`}`;
  }
}
