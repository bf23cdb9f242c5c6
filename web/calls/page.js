// For administrators: built-in calls with their servers, and the meeting service for link calls.

import { isRefusal } from "../state/rights.js";
import { t, tx } from "../text/i18n.js";
import { refusalView } from "../ui/controls.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";
import { builtInChoice } from "./choice.js";
import { ServerCheck } from "./server-check.js";

/** @typedef {import("../protocol.js").Answers["GET"]["team/calls"]} Settings */

const MEETING_URL = {
  name: "url",
  label: t("Meeting URL"),
  hint: t("For example, {example}. Each call replaces {variable} with a name that cannot be guessed. Leave this empty to use no service.", {
    example: "https://meet.example.org/{id}",
    variable: "{id}",
  }),
  codes: /^call_url/,
};
const SERVERS = {
  name: "servers",
  label: t("STUN and TURN servers"),
  hint: t("One per line, such as {stun} and {turn}. Without them, calls work only within one network or VPN.", {
    stun: "stun:turn.example.org:3478",
    turn: "turn:turn.example.org:3478",
  }),
  codes: /^call_(servers|relay)/,
};
const SECRET = { name: "secret", label: t("Secret of the TURN server"), type: "password", autocomplete: "new-password", optional: true, codes: /^call_secret/ };
const LOGIN = { name: "login", label: t("Login at the TURN server"), hint: "", codes: null };
const USERNAME = { name: "username", label: t("User name"), hint: t("Whoever joins a call gets this login, and can use it until you change it."), codes: null };
// It has the secret's name, so that an error about either is shown at the one that is there.
const PASSWORD = { ...SECRET, label: t("Password"), codes: /^call_(secret|login)/ };

export class CallsPage {
  #chat;
  #form;
  #check;
  /** @type {boolean | null} Whether a fixed login is chosen. Null: as it is stored. */
  #isFixed = null;
  /** @type {Settings | null} */
  #settings = null;
  /** @type {any} */
  #refusal = null;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor({ chat }, draw) {
    this.#chat = chat;
    this.#form = new Form("calls", draw);
    this.#check = new ServerCheck(chat, draw);
  }

  enter() {
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const settings = await this.#chat.callService().catch((problem) => {
        if (!isRefusal(problem)) throw problem;
        if (isCurrent()) this.#refusal = problem;
      });
      if (isCurrent()) this.#settings = settings ?? null;
    });
  }

  leave() {
    this.#settings = this.#refusal = this.#isFixed = null;
    for (const part of [this.#form, this.#check]) part.reset();
  }

  /** The fields for a shared secret or a fixed login. Each has its own template, so a typed secret never becomes a password. @param {Settings} settings */
  #loginView({ HasSecret, Username = "" }) {
    const [form, isFixed] = [this.#form, this.#isFixed ?? Boolean(Username)];
    const isStored = HasSecret && isFixed === Boolean(Username);
    const choose = (/** @type {{ target: HTMLSelectElement }} */ { target }) => {
      this.#isFixed = target.value === "fixed";
      form.setStatus("");
    };
    const secretHint = isStored
      ? t("A secret is stored. Leave this empty to keep it.")
      : tx("The value of {option} in its configuration. It is never shown again.", { option: html`<code>static-auth-secret</code>` });
    return html`
      ${form.labelled(LOGIN, (/** @type {any} */ { id }) => html`<select id=${id} @change=${choose}>
        <option value="shared" .selected=${!isFixed}>${t("Shared secret, as with coturn")}</option>
        <option value="fixed" .selected=${isFixed}>${t("User name and password")}</option>
      </select>`)}
      ${isFixed ? html`
        ${form.labelled(USERNAME, (/** @type {any} */ { id, invalid, noteID }) => html`
          <input id=${id} name="username" dir="ltr" autocomplete="off" autocapitalize="none" spellcheck="false"
            .value=${Username} aria-invalid=${invalid} aria-describedby=${noteID} />`)}
        ${form.field({ ...PASSWORD, hint: isStored && t("A password is stored. Leave this empty to keep it.") })}`
      : form.field({ ...SECRET, hint: secretHint })}`;
  }

  /** @param {Settings} settings @param {Record<string, string>} values */
  async #save({ URL, BuiltIn = false, Servers = [], RelayOnly = false, Username = "" }, { calls, servers, username, secret, relay, url }) {
    const urls = servers.split(/\s+/).filter(Boolean);
    // What is unchanged is left out, so it does not undo what another administrator has set meanwhile.
    const change = {
      builtIn: Boolean(calls) === BuiltIn ? undefined : !BuiltIn,
      servers: String(urls) === String(Servers) ? undefined : urls,
      [username === undefined ? "secret" : "password"]: secret.trim() || undefined,
      username: (username ?? "") === Username ? undefined : (username ?? ""),
      relayOnly: Boolean(relay) === RelayOnly ? undefined : !RelayOnly,
      url: url.trim() === URL ? undefined : url,
    };
    const hasChange = Object.values(change).some((value) => value !== undefined);
    const isSaved = await this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const saved = await (hasChange ? this.#chat.setCalls(change) : this.#chat.callService());
      if (isCurrent()) this.#settings = saved;
    }, calls || url.trim() ? t("Saved. Every room now has a call button.") : t("Saved. Calls in the chat are off."));
    if (!isSaved) return;
    const field = document.getElementById("calls-secret");
    if (field instanceof HTMLInputElement) field.value = "";
    this.#check.reset();
  }

  /** @param {Settings} settings */
  #builtInView(settings) {
    const { BuiltIn = false, Servers = [], RelayOnly = false } = settings;
    return html`
      <h2>${t("Calls in the chat")}</h2>
      ${builtInChoice("calls-on", BuiltIn)}
      ${this.#form.labelled(SERVERS, (/** @type {any} */ { id, invalid, noteID }) => html`
        <textarea id=${id} name="servers" dir="ltr" rows="3" autocapitalize="none" spellcheck="false"
          .value=${Servers.join("\n")} aria-invalid=${invalid} aria-describedby=${noteID}></textarea>`)}
      ${this.#loginView(settings)}
      <div class="form-field">
        <label class="form-check">
          <input id="calls-relay" name="relay" type="checkbox" ?checked=${RelayOnly} aria-describedby="calls-relay-note" />${t("Relay only")}
        </label>
        <small id="calls-relay-note">${t("All calls go through the TURN server. Otherwise, the people in a call learn each other’s network addresses.")}</small>
      </div>`;
  }

  /** @param {Settings} settings */
  #serviceView({ URL, BuiltIn }) {
    return html`
      <section>
        <h2>${t("Meeting service")}</h2>
        <p class="help">${t("A call posts a link to a new meeting, and rings in a direct room. " +
          "Video and audio go through the service, which must open a meeting for any new name, as Jitsi Meet does.")}</p>
        ${BuiltIn && html`<p class="help">${t("Beside calls in the chat, a room’s menu offers it as “Post a meeting link”.")}</p>`}
      </section>
      ${this.#form.labelled(MEETING_URL, (/** @type {any} */ { id, invalid, noteID }) => html`
        <input id=${id} name="url" inputmode="url" autocomplete="off" autocapitalize="none" spellcheck="false"
          .value=${URL} aria-invalid=${invalid} aria-describedby=${noteID} />`)}`;
  }

  view() {
    const [form, settings] = [this.#form, this.#settings];
    if (this.#refusal) return refusalView("calls", this.#refusal);
    if (!settings) return form.status();
    // One button for all fields, so that no change stays unsaved beside a saved one.
    return html`
      ${form.view((/** @type {Record<string, string>} */ values) => this.#save(settings, values), html`
        ${this.#builtInView(settings)}${this.#serviceView(settings)}
        <div class="buttons">${form.submitButton(t("Save"))}</div>
        ${form.status()}`)}
      ${Boolean(settings.Servers?.length) && this.#check.view(Boolean(settings.Username))}`;
  }
}
