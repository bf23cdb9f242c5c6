// For a bot's author: whether it is connected, what waits for it, and its refused calls.

import { Dialog } from "../dialogs/dialog.js";
import { showGrants } from "../people/grants.js";
import { sentences, t, tc, tn } from "../text/i18n.js";
import { errorText } from "../text/words.js";
import { fullText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

/** @typedef {import("../protocol.js").BotStatus} BotStatus */

const PAUSE_MS = 4000;
const LISTED_MAX = 30; // further bots are asked for only in their dialog
const COUNTED_MAX = 1000; // by the server

const waitingText = (/** @type {number} */ count) => (count >= COUNTED_MAX
  ? tn("{count} or more event waiting", "{count} or more events waiting", count)
  : tn("{count} event waiting", "{count} events waiting", count));

/** @type {Record<string, string>} */
const HTTP_STATES = {
  active: tc("state of a bot", "Answers by HTTP"),
  untried: /* Translators: It has had no HTTP request. */ tc("state of a bot", "Not called yet"),
  unverified: t("URL not verified"),
  failing: t("Requests fail"),
  not_allowed: t("URL not allowed"),
  off: t("Outgoing webhooks are off"),
  no_secret: t("Needs new tokens"),
};

const httpStateText = (/** @type {string} */ state) => HTTP_STATES[state] ?? tc("state of a bot", "Not called by HTTP");

/** @param {BotStatus} status */
const socketsOf = ({ Sockets }) => Object.values(Sockets).reduce((sum, count) => sum + count, 0);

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
  #app;
  #draw;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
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
      status.SuspendedFor !== undefined ? tc("state of a bot", "Suspended")
        : !isByHTTP(status) && (status.Connected ? tc("state of a bot", "Connected") : tc("state of a bot", "Not connected")),
      socketsOf(status) > 1 && /* Translators: Open WebSocket connections. */ tn("{count} socket", "{count} sockets", socketsOf(status)),
      status.HTTP && httpStateText(status.HTTP.State),
      status.Waiting > 0 && waitingText(status.Waiting),
      status.Refused.length > 0 && /* Translators: API calls. */ tn("{count} refused call", "{count} refused calls", status.Refused.length),
    ];
    return html`<button class="bot-summary ${status.Connected && "is-connected"}" type="button" aria-haspopup="dialog"
      @click=${() => this.show(name)}>${parts.filter(Boolean).join(" · ")}</button>`;
  }

  /** @param {string} name */
  async #load(name) {
    const round = this.#rounds;
    const status = await this.#app.chat.botStatus(name).catch(errorText);
    if (round !== this.#rounds) return;
    this.#known.set(name, status);
    this.#dialog.draw();
    this.#draw();
  }

  /** @param {string[]} origins */
  async #allow(origins) {
    const name = this.#chosen;
    await this.#form.run(() => this.#app.chat.setHookPolicy({ allow: origins }));
    await this.#load(name);
  }

  /** @param {import("../protocol.js").BotHttpStatus} http */
  #httpView({ State, Detail, NotAllowed }) {
    return html`<p id="bot-http">${t("The bot's program has a request URL.")}${" "}
        <b>${httpStateText(State)}</b><br /><span lang="en" dir="ltr">${Detail}</span></p>
      ${State === "off" && html`<p class="help">${t("Turn on outgoing webhooks under Webhooks, in any room's settings.")}</p>`}
      ${State === "not_allowed" && html`<div class="section-head">
        <p class="help">${t("If you allow this address, members can send outgoing webhooks there too.")}</p>
        <button class="yes" id="bot-allow" type="button" @click=${() => this.#allow(NotAllowed)}>${t("Allow")}</button>
      </div>${this.#form.status()}`}`;
  }

  /** @param {string} maker Empty for a deleted one, whose grants are listed with every administrator's own. */
  #suspendedView(maker) {
    return html`<div class="section-head">
      <p>${t("This bot is suspended until you confirm it, because whoever set it up has left or had their password reset.")}</p>
      <button class="yes" id="bot-review" type="button" aria-haspopup="dialog"
        @click=${() => this.#form.run(() => showGrants(this.#app, maker || undefined))}>${t("Review")}</button>
    </div>${this.#form.status()}`;
  }

  /** @returns {unknown} */
  #view() {
    const status = this.#known.get(this.#chosen) ?? t("Loading…");
    const heading = this.#dialog.heading(t("Status of {bot}", { bot: this.#chosen }));
    if (typeof status === "string") return html`${heading}<p class="help" role="status">${status}</p>`;
    const { Connected, Waiting, Unacknowledged, Refused, Warnings = [], HTTP, SuspendedFor } = status;
    return html`${heading}
      ${SuspendedFor !== undefined ? this.#suspendedView(SuspendedFor) : !isByHTTP(status) && html`<p>${Connected
        ? t("The bot's program is connected.")
        : t("The bot's program has no socket open, so it gets no events, commands or clicks now.")}</p>`}
      ${HTTP && this.#httpView(HTTP)}
      ${Warnings.map((text) => html`<p lang="en" dir="ltr">${text}</p>`)}
      <p>${waitingText(Waiting)} · ${t("Events are kept for a day.")}</p>
      ${Unacknowledged > 0 && html`<p class="help">${sentences(
        tn("The bot has not acknowledged {count} event that it received.", "The bot has not acknowledged {count} events that it received.", Unacknowledged),
        isByHTTP(status) ? "" : t("Bolt for Python acknowledges only events for which the program has a listener."),
      )}</p>`}
      <section>
        <h3>${/* Translators: API calls. */ t("Refused calls")}</h3>
        <ul class="entries" id="bot-refused">${Refused.map(({ At, Call, Error, Detail }) => html`<li><div>
          <span lang="en" dir="ltr"><code>${Call}</code>: <b>${Error}</b></span>
          <small lang="en" dir="ltr">${Detail}</small><small>${fullText(new Date(At))}</small>
        </div></li>`)}</ul>
        ${!Refused.length && html`<p class="help">${/* Translators: No refused API calls. */ t("None since this server started.")}</p>`}
      </section>`;
  }
}
