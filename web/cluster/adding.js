// Adds or replaces a server by a join token: the command to run on it.

import { t, tx } from "../text/i18n.js";
import { momentText } from "../ui/element.js";
import { Form } from "../ui/form.js";
import { html } from "../ui/render.js";

export class AddingSection {
  #app;
  #draw;
  #form;
  /** @type {import("../protocol.js").NewJoinToken | null} */
  #made = null;
  #resets = 0;

  /** @param {import("../app.js").App} app @param {() => void} draw */
  constructor(app, draw) {
    this.#app = app;
    this.#draw = draw;
    this.#form = new Form("adding", draw);
  }

  reset() {
    this.#resets += 1;
    this.#made = null;
    this.#form.reset();
  }

  /** @param {number} [replace] The server whose place the new one takes. */
  async #invite(replace) {
    const resets = this.#resets;
    await this.#form.run(async () => {
      const made = await this.#app.chat.createJoinToken({ replace });
      if (resets === this.#resets) this.#made = made;
    }, "");
    this.#draw();
  }

  /** @param {number} id A server that is down. */
  #offer(id) {
    return html`<p class="help">${t("Server {id} is down, and adding another does not make up for it. If it is lost, replace it instead.", { id })}</p>
      <p><button type="button" @click=${() => this.#invite(id)}>${t("Replace server {id}", { id })}</button></p>`;
  }

  /** @param {import("./health.js").Health} health */
  view(health) {
    const down = health.Problems.filter(({ Code }) => Code === "member_down").map(({ Node }) => Number(Node));
    const made = this.#made;
    return html`<section id="adding">
      <h2>${t("Add a server")}</h2>
      <p class="help">${t("Install raft-chat on the new server, and run one command there. It copies all messages, and then becomes a voting server.")}</p>
      ${down.map((id) => this.#offer(id))}
      ${this.#form.status()}
      ${made && html`
        ${made.LocalOnly && html`<p class="help">${tx(
          "This cluster listens only on its own machine. Before another server can join, run {command} on this one, with its name and " +
            "its private address, such as {address}. That needs ports 80 and 443. Then restart it, and create a new join command.",
          { command: html`<code>raft-chat service install --domain NAME --cluster ADDRESS</code>`, address: "http://10.0.0.1:12379" },
        )}</p>`}
        <pre>raft-chat service install --join-token ${made.Token}</pre>
        ${made.Replaces > 0 && html`<p class="help">
          ${t("The new server takes the place of server {id}, unless that one is back up by then.", { id: made.Replaces })}${" "}
          ${!made.DnsSteps?.length && t("If the new server has a different address, correct your DNS records or your proxy afterwards.")}</p>`}
        ${!made.Replaces && made.Node > 0 && html`<p class="help">${t("The new server becomes server {id}, unless another joins first.", { id: made.Node })}</p>`}
        <p class="help">${t("The command works once, until {time}. Keep it secret: whoever uses it first gets all messages.",
          { time: momentText(new Date(made.ExpiresAt)) })}</p>
        ${made.DnsSteps?.length > 0 && html`<p class="help">${t("At your DNS provider:")}</p>
          <ul id="dns-steps" lang="en" dir="ltr">${made.DnsSteps.map((step) => html`<li>${step}</li>`)}</ul>
          <p class="help">${tx("Afterwards, run {command} on any server to check the records.", { command: html`<code>raft-chat dns</code>` })}</p>`}`}
      <button type="button" id="invite-server" @click=${() => this.#invite()}>
        ${made ? t("Create another join command") : t("Create a join command")}
      </button>
    </section>`;
  }
}
