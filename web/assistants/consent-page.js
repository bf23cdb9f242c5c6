// Asks whether an assistant may use this account, and sends the browser back to it with the answer.

import { logOut } from "../frame/log-out.js";
import { logo, teamName } from "../team/brand.js";
import { isolated, sentences, t, tx } from "../text/i18n.js";
import { Form } from "../ui/form.js";
import { lifetimeField } from "../ui/lifetime-field.js";
import { html } from "../ui/render.js";
import { ClickDelay } from "./click-delay.js";
import { RoomChoice } from "./room-choice.js";

const TIMEOUT_MS = 20_000;

export class ConsentPage {
  #app;
  #delay;
  #form;
  #rooms;
  #request;
  /** The request that is shown. Only it is answered, whatever the address says by then. */
  #shown = "";
  /** @type {import("../protocol.js").AskingAssistant | null} */
  #assistant = null;

  /** @param {import("../app.js").App} app @param {() => void} draw @param {() => string} request */
  constructor(app, draw, request) {
    this.#app = app;
    this.#request = request;
    this.#delay = new ClickDelay(draw);
    this.#form = new Form("connect", draw);
    this.#rooms = new RoomChoice(app, draw);
    app.store.on("team", draw);
    addEventListener("hashchange", () => app.store.shown === "connect" && request() !== this.#shown && this.enter());
  }

  /** Asks the page's own host, because no other gets the login's cookie. @param {string} path @param {object} [more] */
  async #post(path, more) {
    const options = { method: "POST", body: JSON.stringify({ Request: this.#shown, ...more }) };
    const response = await this.#app.chat.request(path, {}, options, TIMEOUT_MS, new URL("./", document.baseURI));
    return /** @type {Response} */ (response).json();
  }

  enter() {
    this.leave();
    this.#shown = this.#request();
    this.#form.run(async (/** @type {() => boolean} */ isCurrent) => {
      const assistant = await this.#post("me/assistants/check");
      if (!isCurrent()) return;
      this.#assistant = assistant;
      this.#delay.restart();
    });
  }

  leave() {
    this.#assistant = null;
    this.#rooms.reset();
    this.#form.reset();
  }

  /** @param {{ writes?: string, expires: string }} values */
  async #allow({ writes, expires }) {
    // An early click begins the delay anew, so that a series of clicks that was meant for another page never gets through.
    if (!this.#delay.isOver) return this.#delay.restart();
    const rooms = this.#rooms.chosen;
    if (rooms?.length === 0) return this.#form.setStatus(t("Choose at least one room."), true);
    await this.#form.run(async () => {
      location.replace((await this.#post("me/assistants", { Rooms: rooms, ReadOnly: !writes, ExpiresIn: expires })).URL);
    }, t("Returning to the assistant…"));
  }

  view() {
    const [{ store }, form] = [this.#app, this.#form];
    if (store.shown !== "connect") return null;
    const failure = form.bad && html`<p class="help">${t("No access was granted. If the problem persists, start again from your assistant.")}</p>
      <button type="button" @click=${() => this.enter()}>${t("Try again")}</button>`;
    return html`<div class="entrance form">
      ${logo(store)}
      <h2>${t("Connect an assistant to {team}?", { team: teamName(store) })}</h2>
      ${this.#assistant ? this.#question(this.#assistant) : [form.status(), failure]}
    </div>`;
  }

  /** @param {import("../protocol.js").AskingAssistant} assistant */
  #question({ Name, Host, Local, DenyURL }) {
    const form = this.#form;
    const b = (/** @type {unknown} */ content) => html`<strong>${content}</strong>`;
    const [user, name] = [this.#app.store.account.User, html`<bdi id="connect-name">${Name}</bdi>`];
    const who = Local
      ? tx("<b>A program on this computer ({host})</b> wants to read the chat as {user}.", { b, host: Host, user: b(isolated(user)) })
      : tx("<b>{host}</b> wants to read the chat as {user}.", { b, host: Host, user: b(isolated(user)) });
    const advice = Local ? t("Allow access only if you just started this yourself.") : t("Allow access only if you just started this yourself, and trust that site.");
    return html`
      <p id="connect-who">${who}</p>
      <p class="help">${/* Translators: "It" is an AI assistant. */ tx("It calls itself “{name}”, but anybody can choose a name.", { name })}${" "}
        ${sentences(advice, t("What the assistant reads may be sent to its AI provider."))}</p>
      ${form.view((/** @type {any} */ values) => this.#allow(values), html`
        <div class="form" @change=${() => form.bad && form.setStatus("")}>${this.#rooms.view()}</div>
        <label class="form-check"><input name="writes" type="checkbox" />${/* Translators: "It" is an AI assistant. */ t("It may also post, react and make changes as me")}</label>
        ${lifetimeField(form)}
        ${form.status()}
        <button class="yes" type="submit" aria-disabled=${form.busy || !this.#delay.isOver}>${t("Allow")}</button>
        <button type="button" @click=${() => location.replace(DenyURL)}>${t("Deny")}</button>`)}
      <p class="help">${t("You can revoke the assistant's access under Settings › Account.")}</p>
      <button type="button" @click=${() => form.run(() => logOut(this.#app))}>${t("Log out to use another account")}</button>`;
  }
}
