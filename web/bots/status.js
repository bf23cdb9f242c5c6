// For a bot's author: whether it is connected, what waits for it, and its refused calls.

import { Dialog } from "../dialogs/dialog.js";
import { errorText } from "../text/words.js";
import { fullText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").BotStatus} BotStatus */

const PAUSE_MS = 4000;
const LISTED_MAX = 30; // further bots are asked for only in their dialog
const COUNTED_MAX = 1000; // by the server

const counted = (/** @type {number} */ count, /** @type {string} */ one, /** @type {string} */ many) =>
  `${count.toLocaleString()}${count >= COUNTED_MAX ? " or more" : ""} ${count === 1 ? one : many}`;

/** @type {Record<string, string>} */
const HTTP_STATES = {
  active: "Answers by HTTP",
  untried: "Not called yet",
  unverified: "URL not verified",
  failing: "Requests fail",
  not_allowed: "URL not allowed",
  off: "Outgoing webhooks are off",
  no_secret: "Needs new tokens",
};

/** An older server counts none. @param {BotStatus} status */
const socketsOf = ({ Sockets }) => Object.values(Sockets ?? {}).reduce((sum, count) => sum + count, 0);

/** Whether its request URLs are the only way to it. @param {BotStatus} status */
const isByHTTP = (status) => Boolean(status.HTTP) && !socketsOf(status);

export class BotStatuses {
  /** @type {Map<string, BotStatus | string>} A string says why it is not known. */
  #known = new Map();
  #chosen = "";
  #rounds = 0;
  #dialog = new Dialog({ name: "bot-status", aboutID: null, view: () => this.#view(), closed: () => void (this.#chosen = "") });
  /** @type {Form} */
  #form = new Form("bot-status", () => this.#dialog.draw());
  #chat;
  #draw;

  /** @param {import("../app.js").Chat} chat @param {() => void} draw */
  constructor(chat, draw) {
    this.#chat = chat;
    this.#draw = draw;
  }

  /** Until `stop` or the next call. @param {string[]} names */
  async follow(names) {
    for (const round = ++this.#rounds; round === this.#rounds; await new Promise((go) => setTimeout(go, PAUSE_MS))) {
      for (const name of new Set([this.#chosen, ...names.slice(0, LISTED_MAX)])) {
        if (name && round === this.#rounds && !document.hidden) await this.#load(name);
      }
    }
  }

  stop() {
    this.#rounds += 1;
    this.#known.clear();
    this.#dialog.close();
  }

  /** @param {string} name */
  show(name) {
    this.#chosen = name;
    this.#form.reset();
    this.#dialog.show();
    this.#load(name);
  }

  /** For the bot's row. @param {string} name */
  summary(name) {
    const status = this.#known.get(name);
    if (typeof status !== "object") return null;
    const parts = [
      !isByHTTP(status) && (status.Connected ? "Connected" : "Not connected"),
      socketsOf(status) > 1 && `${socketsOf(status)} sockets`,
      status.HTTP && (HTTP_STATES[status.HTTP.State] ?? "Not called by HTTP"),
      status.Waiting > 0 && counted(status.Waiting, "event waits", "events wait"),
      status.Refused.length > 0 && counted(status.Refused.length, "refused call", "refused calls"),
    ];
    return html`<button class="bot-summary ${status.Connected && "is-connected"}" type="button" aria-haspopup="dialog"
      @click=${() => this.show(name)}>${parts.filter(Boolean).join(" · ")}</button>`;
  }

  /** @param {string} name */
  async #load(name) {
    const round = this.#rounds;
    const status = await this.#chat.botStatus(name).catch(errorText);
    if (round !== this.#rounds) return;
    this.#known.set(name, status);
    this.#dialog.draw();
    this.#draw();
  }

  /** @param {string[]} origins */
  async #allow(origins) {
    const { hooks } = this.#chat;
    const name = this.#chosen;
    await this.#form.run(async () => hooks.setPolicy({ allowed: [...(await hooks.policy()).Allowed, ...origins], enabled: undefined }));
    await this.#load(name);
  }

  /** @param {import("../protocol.js").BotHttpStatus} http */
  #httpView({ State, Detail, NotAllowed }) {
    return html`<p id="bot-http">Its program has a request URL. ${Detail}</p>
      ${State === "off" && html`<p class="help">Turn them on under Webhooks, in any room's settings.</p>`}
      ${State === "not_allowed" && html`<div class="section-head">
        <p class="help">Members can then send outgoing webhooks there too.</p>
        <button class="yes" id="bot-allow" type="button" @click=${() => this.#allow(NotAllowed)}>Allow</button>
      </div>${this.#form.status()}`}`;
  }

  /** @returns {unknown} */
  #view() {
    const status = this.#known.get(this.#chosen) ?? "Loading…";
    const heading = this.#dialog.heading(html`Status of <bdi>${this.#chosen}</bdi>`);
    if (typeof status === "string") return html`${heading}<p class="help" role="status">${status}</p>`;
    const { Connected, Waiting, Unacknowledged, Refused, Warnings = [], HTTP } = status;
    return html`${heading}
      ${!isByHTTP(status) && html`<p>${Connected ? "Its program is connected." : "Its program has no socket open, so it gets no events, commands or clicks now."}</p>`}
      ${HTTP && this.#httpView(HTTP)}
      ${Warnings.map((text) => html`<p>${text}</p>`)}
      <p>${counted(Waiting, "event waits", "events wait")} for it. An event is kept for a day.</p>
      ${Unacknowledged > 0 && html`<p class="help">It has not acknowledged ${counted(Unacknowledged, "event", "events")} that it got.
        Bolt for Python acknowledges only those for which the program has a listener.</p>`}
      <section>
        <h3>Refused calls</h3>
        <ul class="entries" id="bot-refused">${Refused.map(({ At, Call, Error, Detail }) => html`<li><div>
          <code>${Call}</code>: <b>${Error}</b>
          <small>${Detail}</small><small>${fullText(new Date(At))}</small>
        </div></li>`)}</ul>
        ${!Refused.length && html`<p class="help">None since this server started.</p>`}
      </section>`;
  }
}
